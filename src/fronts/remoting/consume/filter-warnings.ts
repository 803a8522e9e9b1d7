import { writtenName } from '../../../gateway/api.ts';
import type { ClassicConsumer } from '../../../model/classic/clients.ts';
import { callLimits, type BrokerCall } from '../call.ts';

/** The minimum time between checks. Clients send several heartbeats while they start, and those must succeed. */
const intervalMs = 10_000;
/** How many of a client's filters one check covers. */
const filtersMax = 32;

interface Check {
  atMs: number;
  warning?: string | undefined;
}

const checks = new WeakMap<BrokerCall['session'], Check>();

/**
 * Returns a warning, once per connection, if an earlier heartbeat found that the client's filter skips the messages of other
 * consumers. The check runs in the background, so that it does not delay the heartbeat.
 */
export function filterWarning(call: BrokerCall, consumers: readonly ClassicConsumer[]): string | undefined {
  const nowMs = call.caller.clock.monotonicMs();
  const check = checks.get(call.session) ?? { atMs: -Infinity };
  if (nowMs < check.atMs + intervalMs) return undefined;
  checks.set(call.session, check);
  check.atMs = check.warning === undefined ? nowMs : Infinity;
  if (check.warning === undefined) void find(call, consumers, check);
  return check.warning;
}

async function find(
  { caller }: BrokerCall,
  consumers: readonly ClassicConsumer[],
  check: Check,
): Promise<void> {
  const filtered = consumers.flatMap(({ group, isBroadcasting, subscriptions }) =>
    subscriptions.flatMap(({ topic, filter }) =>
      isBroadcasting || ['*', ''].includes(filter.expression) ? [] : { group, topic },
    ),
  );
  const limits = callLimits(caller.clock);
  for (const { group, topic } of filtered.slice(0, filtersMax)) {
    const subscription = caller.subscribe(writtenName(topic), writtenName(group), '');
    if (subscription.kind === 'done') check.warning ??= await subscription.value.filterWarning(limits);
  }
}
