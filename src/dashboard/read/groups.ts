import type { ConsumerGroupList, ConsumerGroupPicture } from '../model.ts';
import type { Visit } from '../visit.ts';
import { requireBrokers } from './topics.ts';
import { sumOf } from './traffic.ts';

type GroupListSources = Pick<Visit, 'link' | 'view' | 'memory' | 'visitor'>;

/**
 * Lists all consumer groups. Each consumer group's lag and rates are summed over the broker groups whose leader responds. If a
 * leader does not respond, consumer groups that the visitor saw earlier stay in the list, and their figures are shown as unknown.
 */
export async function readGroups(sources: GroupListSources): Promise<ConsumerGroupList> {
  const { link, view, memory, visitor } = sources;
  const { user = '' } = visitor;
  requireBrokers(view.groups);
  const times = link.cluster.listGroups(() => undefined).catch(() => []);
  const { topics, silent } = await link.traffic.ofAll(view.groups.map(({ name }) => name));
  const lagTimes = new Map((await times).map(({ group, lagMs }) => [group, lagMs] as const));
  const sums = new Map<string, ConsumerGroupPicture>();
  for (const { inRate, groups } of topics.values())
    for (const { group, lag, outRate } of groups) {
      const lagGrowth = inRate === undefined || outRate === undefined ? undefined : inRate - outRate;
      const part = { group, lag, lagMs: lagTimes.get(group), outRate, lagGrowth, topics: 1 };
      const sum = sums.get(group);
      sums.set(group, sum === undefined ? part : added(sum, part));
    }
  const reported = [...sums.values()];
  if (silent.length === 0) {
    const lags = new Map(reported.map(({ group, lag = 0 }) => [group, lag]));
    memory.lags.note(user, lags, performance.now());
    return { groups: reported, silent };
  }
  const before = [...(memory.lags.of(user)?.value.keys() ?? [])].filter((group) => !sums.has(group));
  return { groups: [...reported, ...before.map(withUnknownFigures)], silent };
}

function added(a: ConsumerGroupPicture, b: ConsumerGroupPicture): ConsumerGroupPicture {
  return {
    group: a.group,
    topics: sumOf([a.topics, b.topics]),
    lag: sumOf([a.lag, b.lag]),
    lagMs: a.lagMs,
    outRate: sumOf([a.outRate, b.outRate]),
    lagGrowth: sumOf([a.lagGrowth, b.lagGrowth]),
  };
}

function withUnknownFigures(group: string): ConsumerGroupPicture {
  const unknown = undefined;
  return { group, lag: unknown, lagMs: unknown, lagGrowth: unknown, outRate: unknown, topics: unknown };
}
