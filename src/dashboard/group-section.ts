import { readDeadLetters } from '../client/admin/dead-letters.ts';
import { asFlotillaError } from '../errors/flotilla-error.ts';
import type { Download } from './download.ts';
import { groupActions } from './group-actions.ts';
import { deadLettersPage, deadLettersPath } from './pages/dead-letters-page.ts';
import { groupPage } from './pages/group-page.ts';
import { groupSettingsPage } from './pages/group-settings-page.ts';
import { groupsFile, groupsPage, sortedGroups } from './pages/groups-page.ts';
import { groupCharts } from './pages/history.ts';
import type { Page } from './pages/layout.ts';
import { groupPath } from './pages/names.ts';
import { redriveOnePage, redrivenPage, redrivePage } from './pages/redrive-page.ts';
import { resetPage } from './pages/reset-page.ts';
import { readGroup } from './read/group.ts';
import { changeSettings, planSettings } from './read/group-settings.ts';
import { readGroups, withConsumers } from './read/groups.ts';
import { readHistory } from './read/history.ts';
import { listQuery, paged } from './read/listing.ts';
import { planRedriveOne, redrive } from './read/redrive.ts';
import { applyReset, planReset } from './read/reset.ts';
import { textOf, type Section, type Visit } from './visit.ts';

const deadLettersPerPage = 50;

async function showGroups(visit: Visit): Promise<Page | Download> {
  const { groups: all, silent } = await readGroups(visit);
  const query = listQuery(visit.query, '-lag');
  const rows = await sortedGroups(all, query);
  if (visit.query.get('as') === 'csv')
    return groupsFile(await withConsumers(visit.link, rows, silent), silent);
  const page = paged(rows, query.page);
  return groupsPage({ ...page, rows: await withConsumers(visit.link, page.rows, silent) }, silent, query);
}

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
async function showPreview(visit: Visit, group: string, action: string): Promise<Page | undefined> {
  const { query, link } = visit;
  if (action === 'change') return groupSettingsPage(await planSettings(link, group, query));
  if (action === 'reset') {
    const order = { group, topic: textOf(query, 'topic'), to: textOf(query, 'to') };
    return resetPage(order, await planReset(link, order).catch(asFlotillaError));
  }
  if (action !== 'redrive') return groupActions.get(action)?.preview(visit, group);
  if (!query.has('position'))
    return redrivePage(group, await redrive(link, { group, dryRun: true }).catch(asFlotillaError));
  const letter = { group, position: textOf(query, 'position') };
  return redriveOnePage(letter, await planRedriveOne(link, letter).catch(asFlotillaError));
}

async function applyRedrive(
  { query, link }: Visit,
  group: string,
  allGroups: boolean,
): Promise<string | Page> {
  if (query.has('position')) {
    await link.admin.redriveOne({ group, position: textOf(query, 'position'), allGroups });
    return deadLettersPath(group);
  }
  const result = await redrive(link, { group, allGroups });
  const isPartial = result.skipped > 0 || result.missing.length > 0 || result.isCutShort;
  return isPartial ? redrivenPage(group, result) : groupPath(group);
}

/** Handles the pages under `/groups`. */
export const groups: Section = {
  async show(visit) {
    const { path, visitor } = visit;
    const [name, action, ...rest] = path;
    if (rest.length > 0) return undefined;
    if (name === undefined) return showGroups(visit);
    if (action === undefined) return showGroup(visit, name);
    if (action === 'dead-letters') return showDeadLetters(visit, name);
    return visitor.mayChange ? showPreview(visit, name, action) : undefined;
  },

  waitsForCluster: ({ path: [, action] }) => action !== undefined && action !== 'dead-letters',

  async change(visit, form) {
    const [group, action, ...rest] = visit.path;
    if (group === undefined || action === undefined || rest.length > 0) return undefined;
    if (action === 'redrive') return applyRedrive(visit, group, form.has('allGroups'));
    if (action === 'reset') await applyReset(visit.link, group, form);
    else if (action === 'change') await changeSettings(visit.link, group, form);
    else return groupActions.get(action)?.apply(visit, group, form);
    return groupPath(group);
  },
};
