import { hasLeader } from '../../model/cluster.ts';
import { expireSubscription, listConsumers, offsetsExpired } from '../../gateway/operations/offsets.ts';
import { isSubscriptionGroup } from '../../model/generated-groups.ts';
import type { GroupTopic } from '../../model/groups.ts';
import { callLimits, type ReconcilerContext } from './context.ts';
import type { ExpiryVerdict, ConsumersByTopic } from '../../store/leader/host.ts';

const confirmTimeoutMs = 5000;
/** Retention waits for this call, even while the disk is filling up. */
const listTimeoutMs = 1000;

/** Before the leader expires idle offsets, asks the other broker groups, which may know of a consumer. */
export async function confirmExpiry(context: ReconcilerContext, offsets: GroupTopic): Promise<ExpiryVerdict> {
  const limits = callLimits(context, confirmTimeoutMs);
  const { backend } = context;
  const expired = await backend.call(offsetsExpired, offsets, limits);
  if (expired.kind !== 'done' || !expired.value) return 'unconfirmed';
  if (!isSubscriptionGroup(offsets.topic, offsets.group)) return 'expired';
  const ended = await backend.call(expireSubscription, offsets, limits);
  if (ended.kind !== 'done') return 'unconfirmed';
  return ended.value ? 'expired' : 'active';
}

/** Lists the consumer groups that another broker group knows. Returns undefined if it does not respond. */
export async function fetchConsumers(
  context: ReconcilerContext,
  brokerGroup: string,
  topics: readonly string[],
): Promise<ConsumersByTopic | undefined> {
  const { backend } = context;
  if (!backend.view.groups.some((group) => group.name === brokerGroup && hasLeader(group))) return undefined;
  const outcome = await backend.call(
    listConsumers,
    { brokerGroup, topics },
    callLimits(context, listTimeoutMs),
  );
  return outcome.kind === 'done' ? outcome.value : undefined;
}
