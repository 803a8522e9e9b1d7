import { readDeadLetters } from '../client/admin/dead-letters.ts';
import { asFlotillaError } from '../errors/flotilla-error.ts';
import { deadLettersPage, deadLettersPath } from './pages/dead-letters-page.ts';
import { groupPage } from './pages/group-page.ts';
import { groupSettingsPage } from './pages/group-settings-page.ts';
import { groupsFile, groupsPage } from './pages/groups-page.ts';
import { groupCharts } from './pages/history.ts';
import type { Page } from './pages/layout.ts';
import { redriveOnePage, redrivenPage, redrivePage } from './pages/redrive-page.ts';
import { resetPage } from './pages/reset-page.ts';
import { readGroup } from './read/group.ts';
import { changeSettings, planSettings } from './read/group-settings.ts';
import { readGroups } from './read/groups.ts';
import { readHistory } from './read/history.ts';
import { listQuery } from './read/listing.ts';
import { planRedriveOne, redrive } from './read/redrive.ts';
import { applyReset, planReset } from './read/reset.ts';
import { textOf, type Section, type Visit } from './visit.ts';

const deadLettersPerPage = 50;

async function showGroup(visit: Visit, name: string): Promise<Page> {
  const [group, history] = await Promise.all([readGroup(visit, name), readHistory(visit, { group: name })]);
  return groupPage(group, visit.visitor.mayChange, groupCharts(history, name));
}

async function showDeadLetters({ query, link, visitor }: Visit, group: string): Promise<Page> {
  const order = query.get('order') === 'oldest' ? 'oldest' : 'newest';
  const request = { group, order, after: textOf(query, 'after'), max: deadLettersPerPage } as const;
  const found = await readDeadLetters(link.cluster, request).catch(asFlotillaError);
  return deadLettersPage(request, found, visitor.mayChange);
}

/** Shows the preview of a change to a consumer group. */
async function showPreview({ query, link }: Visit, group: string, action: string): Promise<Page | undefined> {
  if (action === 'change') return groupSettingsPage(await planSettings(link, group, query));
  if (action === 'reset') {
    const order = { group, topic: textOf(query, 'topic'), to: textOf(query, 'to') };
    return resetPage(order, await planReset(link, order).catch(asFlotillaError));
  }
  if (action !== 'redrive') return undefined;
  if (!query.has('position'))
    return redrivePage(group, await redrive(link, group, true).catch(asFlotillaError));
  const letter = { group, position: textOf(query, 'position') };
  return redriveOnePage(letter, await planRedriveOne(link, letter).catch(asFlotillaError));
}

/** Handles the pages under `/groups`. */
export const groups: Section = {
  async show(visit) {
    const { path, query, visitor } = visit;
    const [name, action, ...rest] = path;
    if (rest.length > 0) return undefined;
    if (name === undefined) {
      const shown = query.get('as') === 'csv' ? groupsFile : groupsPage;
      return shown(await readGroups(visit), listQuery(query, '-lag'));
    }
    if (action === undefined) return showGroup(visit, name);
    if (action === 'dead-letters') return showDeadLetters(visit, name);
    return visitor.mayChange ? showPreview(visit, name, action) : undefined;
  },

  waitsForCluster: ({ path: [, action] }) => action !== undefined && action !== 'dead-letters',

  async change({ path: [group, action, ...rest], query, link }, form) {
    if (group === undefined || rest.length > 0) return undefined;
    if (action === 'redrive' && query.has('position')) {
      await link.admin.redriveOne({ group, position: textOf(query, 'position') });
      return deadLettersPath(group);
    }
    if (action === 'redrive') {
      const result = await redrive(link, group, false);
      if (result.skipped > 0 || result.missing.length > 0 || result.isCutShort)
        return redrivenPage(group, result);
    } else if (action === 'reset') await applyReset(link, group, form);
    else if (action === 'change') await changeSettings(link, group, form);
    else return undefined;
    return `/groups/${encodeURIComponent(group)}`;
  },
};
