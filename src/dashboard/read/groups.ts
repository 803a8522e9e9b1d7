import type { ConsumerGroupList, ConsumerGroupPicture } from '../model.ts';
import type { Visit } from '../visit.ts';
import { countDeadLetters, deadLettersOf } from './dead-letter-counts.ts';
import { requireBrokers } from './topics.ts';
import { sumOf, type TrafficByTopic } from './traffic.ts';

type Figures = Omit<ConsumerGroupPicture, 'deadLetters'>;
type GroupListSources = Pick<Visit, 'link' | 'view' | 'memory' | 'visitor'>;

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
  const lagTimes = new Map(summaries.map(({ group, lagMs }) => [group, lagMs] as const));
  const sums = sumByGroup(topics, lagTimes);
  if (silent.length === 0) {
    const lags = new Map(Array.from(sums, ([group, { lag = 0 }]) => [group, lag]));
    memory.lags.note(user, lags, performance.now());
    for (const { group, topics: consumed } of summaries)
      if (consumed === 0 && !sums.has(group)) sums.set(group, withoutTopics(group));
  }
  const before = silent.length === 0 ? [] : [...(memory.lags.of(user)?.value.keys() ?? [])];
  for (const group of [...before, ...counts.byGroup.keys()])
    if (!sums.has(group)) sums.set(group, withUnknownFigures(group));
  const known = { ...counts, isComplete: counts.isComplete && silent.length === 0 };
  const groups = Array.from(sums, ([group, figures]) => ({
    ...figures,
    deadLetters: deadLettersOf(known, group),
  }));
  return { groups, silent };
}

function sumByGroup(
  topics: TrafficByTopic,
  lagTimes: ReadonlyMap<string, number | undefined>,
): Map<string, Figures> {
  const sums = new Map<string, Figures>();
  for (const { inRate, groups } of topics.values())
    for (const { group, lag, outRate } of groups) {
      const lagGrowth = inRate === undefined || outRate === undefined ? undefined : inRate - outRate;
      const part = { group, lag, lagMs: lagTimes.get(group), outRate, lagGrowth, topics: 1 };
      const sum = sums.get(group);
      sums.set(group, sum === undefined ? part : added(sum, part));
    }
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
