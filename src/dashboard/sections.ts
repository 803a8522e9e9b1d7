import { asFlotillaError } from '../errors/flotilla-error.ts';
import { clients, showConfig } from './inventory-sections.ts';
import { messages } from './message-section.ts';
import { clusterPage } from './pages/cluster-page.ts';
import type { Download } from './pages/download.ts';
import { groupPage } from './pages/group-page.ts';
import { groupsFile, groupsPage } from './pages/groups-page.ts';
import { clusterCharts, diskChart, groupCharts, topicCharts } from './pages/history.ts';
import type { Page } from './pages/layout.ts';
import { nodePage } from './pages/node-page.ts';
import { redrivePage } from './pages/redrive-page.ts';
import { resetPage } from './pages/reset-page.ts';
import { changePage, createPage, deletePage } from './pages/topic-forms.ts';
import { topicPage, topicsFile, topicsPage } from './pages/topics-page.ts';
import { redrive } from './read/redrive.ts';
import { applyReset, planReset } from './read/reset.ts';
import { takeCpuProfile } from './read/cpu-profile.ts';
import { readCluster } from './read/cluster.ts';
import { readGroup } from './read/group.ts';
import { readGroups } from './read/groups.ts';
import { readHistory } from './read/history.ts';
import { listQuery } from './read/listing.ts';
import { readNode } from './read/node.ts';
import { changeTopic, createTopic, deleteTopic, planNewTopic, planTopic } from './read/topic-changes.ts';
import { readTopic, readTopics } from './read/topics.ts';
import { textOf, type Section, type Visit } from './visit.ts';
import { audit } from './audit-section.ts';

const cluster: Section = {
  async show(visit) {
    const { path, visitor, ...sources } = visit;
    if (path[0] === 'config') return showConfig(visit);
    if (path.length > 0) return undefined;
    const [picture, history] = await Promise.all([
      readCluster({ ...sources, ...visitor }),
      readHistory(sources),
    ]);
    return clusterPage(picture, clusterCharts(history));
  },
};

/** Shows the topic list, or the preview of a new topic. */
async function showTopics({ query, link, visitor: { mayChange } }: Visit): Promise<Page | Download> {
  const created = query.get('create')?.trim() ?? '';
  if (created !== '' && mayChange) return createPage(await planNewTopic(link, created, query));
  const list = await readTopics(link);
  const wanted = listQuery(query, 'name');
  return query.get('as') === 'csv' ? topicsFile(list, wanted) : topicsPage(list, wanted, mayChange);
}

const topics: Section = {
  async show(visit) {
    const { path, query, link, visitor } = visit;
    const [name, action, ...rest] = path;
    if (rest.length > 0) return undefined;
    if (name === undefined) return showTopics(visit);
    const { mayChange } = visitor;
    if (action === undefined) {
      const [topic, history] = await Promise.all([
        readTopic(link, name),
        readHistory(visit, { topic: name }),
      ]);
      return topicPage(topic, mayChange, topicCharts(history, name));
    }
    if (action === 'change' && mayChange) return changePage(await planTopic(link, name, query));
    return action === 'delete' && mayChange ? deletePage(await readTopic(link, name)) : undefined;
  },

  async change({ path: [name, action, ...rest], link }, form) {
    if (rest.length > 0) return undefined;
    if (name === undefined) return `/topics/${encodeURIComponent(await createTopic(link, form))}`;
    if (action === 'delete') {
      await deleteTopic(link, name, form);
      return '/topics';
    }
    if (action !== 'change') return undefined;
    await changeTopic(link, name, form);
    return `/topics/${encodeURIComponent(name)}`;
  },
};

async function showGroup(visit: Visit, name: string): Promise<Page> {
  const [group, history] = await Promise.all([readGroup(visit, name), readHistory(visit, { group: name })]);
  return groupPage(group, visit.visitor.mayChange, groupCharts(history, name));
}

const groups: Section = {
  async show(visit) {
    const { path, query, link, visitor } = visit;
    const [name, action, ...rest] = path;
    if (rest.length > 0) return undefined;
    if (name === undefined) {
      const shown = query.get('as') === 'csv' ? groupsFile : groupsPage;
      return shown(await readGroups(visit), listQuery(query, '-lag'));
    }
    const { mayChange } = visitor;
    if (action === undefined) return showGroup(visit, name);
    if (!mayChange) return undefined;
    if (action === 'redrive')
      return redrivePage(name, await redrive(link, name, true).catch(asFlotillaError));
    if (action !== 'reset') return undefined;
    const order = { group: name, topic: textOf(query, 'topic'), to: textOf(query, 'to') };
    return resetPage(order, await planReset(link, order).catch(asFlotillaError));
  },

  async change({ path: [name, action, ...rest], link }, form) {
    if (name === undefined || rest.length > 0) return undefined;
    if (action === 'redrive') await redrive(link, name, false);
    else if (action === 'reset') await applyReset(link, name, form);
    else return undefined;
    return `/groups/${encodeURIComponent(name)}`;
  },
};

const node: Section = {
  async show({ path, process, visitor, ...sources }) {
    if (path.length > 0) return undefined;
    const [picture, history] = await Promise.all([readNode(process, visitor), readHistory(sources)]);
    return nodePage(picture, visitor.isAdministrator && visitor.mayChange, diskChart(history, process.name));
  },

  async change({ path: [action, ...rest], process, visitor }, form) {
    return action === 'profile' && rest.length === 0 ? takeCpuProfile(process, visitor, form) : undefined;
  },
};

/** The handlers of the dashboard's pages, keyed by the first segment of the URL path. */
export const sections: ReadonlyMap<string, Section> = new Map(
  Object.entries({ cluster, topics, groups, clients, messages, audit, node }),
);
