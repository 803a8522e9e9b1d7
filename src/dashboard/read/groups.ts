import type { GroupSummary } from '../../model/groups.ts';
import { deadLetterKey } from '../../model/resource-key.ts';
import type { ConsumerGroupList, ConsumerGroupPicture } from '../model.ts';
import type { Visit } from '../visit.ts';
import type { ClusterLink } from './cluster-link.ts';
import { countDeadLetters, deadLettersOf } from './dead-letter-counts.ts';
import { hasConsumers } from './diagnosis.ts';
import { requireBrokers } from './topics.ts';
import { sumOf, type TrafficByTopic } from './traffic.ts';
import { forEachRow, mapRows } from './rows.ts';

type Figures = Omit<ConsumerGroupPicture, 'deadLetters' | 'topicNames' | 'isPaused'>;
type GroupListSources = Pick<Visit, 'link' | 'view' | 'memory' | 'visitor'>;

/** The number of consumer groups that `withConsumers` describes at once. */
const describedMax = 50;

/**
 * Lists all consumer groups. Each consumer group's lag and rates are summed over the broker groups whose leader responds. If a
 * leader does not respond, consumer groups that the visitor saw earlier stay in the list, and their figures are shown as unknown.
 */
export async function readGroups(sources: GroupListSources): Promise<ConsumerGroupList> {
  const { link, view, memory, visitor } = sources;
  const { user = '' } = visitor;
  requireBrokers(view.groups);
  const [summaries, counts, { topics, silent }] = await Promise.all([
    link.cluster.listGroups(() => undefined).catch(() => []),
    countDeadLetters(link),
    link.traffic(view.groups),
  ]);
  const byName = new Map<string, GroupSummary>();
  await forEachRow(summaries, (summary) => byName.set(summary.group, summary));
  const sums = await sumByGroup(topics, byName);
  if (silent.length === 0) {
    const lags = new Map<string, number>();
    await forEachRow(sums.values(), ({ group, lag = 0 }) => lags.set(group, lag));
    memory.lags.note(user, lags, performance.now());
    await forEachRow(summaries, ({ group, configured, topics: consumed }) => {
      if (consumed > 0 || sums.has(group)) return;
      // A deleted consumer group keeps its progress on its dead-letter topic, so the brokers still list it.
      if (configured || counts.byGroup.has(group) || !topics.has(deadLetterKey(group)))
        sums.set(group, withoutTopics(group));
    });
  }
  const before = silent.length === 0 ? [] : [...(memory.lags.of(user)?.value.keys() ?? [])];
  await forEachRow([...before, ...counts.byGroup.keys()], (group) => {
    if (!sums.has(group)) sums.set(group, withUnknownFigures(group));
  });
  const known = { ...counts, isComplete: counts.isComplete && silent.length === 0 };
  const topicNames = await topicsByGroup(topics);
  const groups = await mapRows(sums, ([group, figures]) => ({
    deadLetters: deadLettersOf(known, group),
    topicNames: topicNames.get(group) ?? [],
    isPaused: byName.get(group)?.paused === true,
    ...figures,
  }));
  return { groups, silent };
}

/** Adds `hasConsumers`, which takes one request for each row. It stays unknown if a leader does not respond. */
export async function withConsumers(
  link: ClusterLink,
  rows: readonly ConsumerGroupPicture[],
  silent: readonly string[],
): Promise<readonly ConsumerGroupPicture[]> {
  if (silent.length > 0) return rows;
  const found: (boolean | undefined)[] = [];
  while (found.length < rows.length) {
    const batch = rows.slice(found.length, found.length + describedMax);
    const results = await Promise.all(
      batch.map(({ group }) => link.cluster.describeGroup(group).then(hasConsumers, () => undefined)),
    );
    if (results.every((result) => result === undefined)) break;
    found.push(...results);
  }
  return mapRows(rows.entries(), ([at, row]) => ({ ...row, hasConsumers: found[at] }));
}

export async function topicsByGroup(topics: TrafficByTopic): Promise<ReadonlyMap<string, readonly string[]>> {
  const byGroup = new Map<string, string[]>();
  await forEachRow(topics, ([topic, { groups }]) => {
    for (const { group } of groups) {
      const names = byGroup.get(group);
      if (names === undefined) byGroup.set(group, [topic]);
      else names.push(topic);
    }
  });
  return byGroup;
}

async function sumByGroup(
  topics: TrafficByTopic,
  summaries: ReadonlyMap<string, GroupSummary>,
): Promise<Map<string, Figures>> {
  const sums = new Map<string, Figures>();
  await forEachRow(topics.values(), ({ inRate, groups }) => {
    for (const { group, lag, outRate } of groups) {
      const lagGrowth = inRate === undefined || outRate === undefined ? undefined : inRate - outRate;
      const part = { group, lag, lagMs: summaries.get(group)?.lagMs, outRate, lagGrowth, topics: 1 };
      const sum = sums.get(group);
      sums.set(group, sum === undefined ? part : added(sum, part));
    }
  });
  return sums;
}

function added(a: Figures, b: Figures): Figures {
  return {
    group: a.group,
    topics: sumOf([a.topics, b.topics]),
    lag: sumOf([a.lag, b.lag]),
    lagMs: a.lagMs,
    outRate: sumOf([a.outRate, b.outRate]),
    lagGrowth: sumOf([a.lagGrowth, b.lagGrowth]),
  };
}

/** Returns the figures of a consumer group that has settings but has not consumed yet. */
function withoutTopics(group: string): Figures {
  return { group, lag: 0, lagMs: 0, lagGrowth: 0, outRate: 0, topics: 0 };
}

function withUnknownFigures(group: string): Figures {
  const unknown = undefined;
  return { group, lag: unknown, lagMs: unknown, lagGrowth: unknown, outRate: unknown, topics: unknown };
}
