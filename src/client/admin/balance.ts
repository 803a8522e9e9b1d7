import type { ErrorCode } from '../../errors/codes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { isPermanent } from '../../errors/retry-policy.ts';
import { modeOf, type ClusterView } from '../../model/cluster.ts';
import { homeOf, inOrderFor, ownersOf } from '../../model/placement.ts';
import { slicesOf, type TopicConfig } from '../../model/topics.ts';
import { isPerBrokerGroup } from '../../model/resource-key.ts';
import { expect } from '../arguments/expect.ts';
import type { BalancedTopic, BalanceOptions } from './types/topics.ts';
import type { AdminClient, CallAdmin } from './admin-client.ts';
import { dryRunOptions } from './arguments.ts';
import { isFrontTopic } from '../../model/front-topics.ts';

type Step = Omit<BalancedTopic, 'refusal'>;
/** The planned move of one topic to other broker groups. `wanted` is the value to pass to `spreadTopic` as `brokerGroups`. */
type Plan = Step & { readonly wanted: readonly string[] };
/** The number of topics that are rebalanced concurrently. */
const atOnce = 8;

/**
 * Decides which topics a rebalance should move, and to which broker groups:
 * - A topic without a placement is stored in a single broker group. The plan spreads it across all open broker groups.
 * - If a topic is configured for a fixed number of broker groups, a hash of the topic name selects the broker groups. The plan
 * moves the topic if that selection has changed.
 */
export function planBalance({ groups }: Pick<ClusterView, 'groups'>): readonly Plan[] {
  const open = groups.filter((group) => modeOf(group) === 'open').map(({ name }) => name);
  const isAlone = open.length < 2;
  const steps = groups.flatMap(({ name, topics }) =>
    [...topics.values()].flatMap((topic): readonly Plan[] => {
      // Retry, dead-letter and expired-transaction topics never move, because each broker group creates them when it needs them.
      if (isAlone || isPerBrokerGroup(topic.name) || isFrontTopic(topic)) return [];
      if (topic.placement !== undefined) return evenedOut(topic, name, open);
      return [{ topic: topic.name, before: [name], after: open, wanted: ['all'] }];
    }),
  );
  return steps.toSorted((a, b) => (a.topic < b.topic ? -1 : 1));
}

/**
 * Plans the move of a topic that is configured for a fixed number of broker groups. As at topic creation, a hash of the topic
 * name selects the broker groups, so that topics are distributed evenly.
 * @param reporter the broker group that listed the topic. Several broker groups can list the same topic, so this function returns
 * a plan only if `reporter` is the topic's home.
 */
function evenedOut(topic: TopicConfig, reporter: string, open: readonly string[]): readonly Plan[] {
  const { name, placement } = topic;
  const [count = '', ...others] = placement?.goal ?? [];
  if (placement === undefined || others.length > 0 || !/^\d+$/.test(count) || homeOf(placement) !== reporter)
    return [];
  const before = ownersOf(placement).toSorted();
  const most = Math.min(Number(count), slicesOf(topic));
  const after = inOrderFor(name, open).slice(0, most).toSorted();
  return after.join() === before.join() ? [] : [{ topic: name, before, after, wanted: [count, ...after] }];
}

/**
 * Rebalances topics across broker groups, as planned by `planBalance`. If the cluster refuses to move a topic, that topic stays
 * where it is.
 * @param onTopic called with each topic's result
 */
export async function balance(
  client: AdminClient,
  { dryRun = false, onTopic }: BalanceOptions & { readonly onTopic?: (topic: BalancedTopic) => void },
): Promise<readonly BalancedTopic[]> {
  const steps = planBalance(await client.clusterStatus());
  const topics = new Map<Plan, BalancedTopic>();
  const remaining = steps.values();
  const work = async (): Promise<void> => {
    for (const plan of remaining) {
      const { wanted, ...step } = plan;
      const refusal = await refusalOf(client.spreadTopic(step.topic, wanted, dryRun, 'balance'));
      const topic = refusal === undefined ? step : { ...step, after: step.before, refusal };
      topics.set(plan, topic);
      onTopic?.(topic);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return steps.flatMap((plan) => topics.get(plan) ?? []);
}

/** Implements `admin.balance`. */
export function balancer(call: CallAdmin): (given?: BalanceOptions) => Promise<readonly BalancedTopic[]> {
  return async (given = {}) => {
    expect('options', given, dryRunOptions);
    const { dryRun, ...limits } = given;
    return call(limits, (client) => balance(client, { dryRun }));
  };
}

/** Returns the topics that were not moved because of a temporary error, so that a later rebalance may still move them. */
export function waiting(topics: readonly BalancedTopic[]): readonly BalancedTopic[] {
  return topics.filter(({ refusal }) => refusal !== undefined && !isPermanent(refusal.code));
}

const concernsAll: ReadonlySet<ErrorCode> = new Set(['UNREACHABLE', 'UNAUTHORIZED', 'CLOSED']);

/**
 * Waits for the request that moves one topic. If the cluster refuses the move, returns the error code and message. Rethrows
 * errors that would affect all topics, such as UNREACHABLE.
 */
async function refusalOf(change: Promise<unknown>): Promise<BalancedTopic['refusal']> {
  try {
    await change;
    return undefined;
  } catch (error) {
    if (FlotillaError.is(error) && !concernsAll.has(error.code))
      return { code: error.code, message: error.message };
    throw error;
  }
}
