import { clockSlackNs, ViolationList, type HistoryCheck } from './check.ts';
import { deliveryKey, type Settlement, type Receipt } from './consumption.ts';
import type { RecordedFault, Facts } from './facts.ts';

/** The cause of a redelivery. All causes except `returned` and `untold` require an expired lease. */
type Cause =
  /** The consumer gave the message back (nack). */
  | 'returned'
  /** The consumer neither acknowledged the message nor gave it back. */
  | 'unanswered'
  /** The acknowledgement failed, and there was a fault between the two deliveries. */
  | 'unacknowledgedAtFault'
  | 'unacknowledged'
  /** The history does not record the lease duration. */
  | 'untold';

/**
 * A message is not redelivered to a consumer group after a successful acknowledgement, or while one of the group's consumers
 * holds its lease. Other redeliveries are allowed and are counted by cause.
 */
export const explainedRedeliveries: HistoryCheck = {
  id: 'C21',
  title: 'every redelivery has a cause',
  run(facts) {
    const list = new ViolationList();
    const counts = {
      repeats: 0,
      returned: 0,
      unanswered: 0,
      unacknowledgedAtFault: 0,
      unacknowledged: 0,
      untold: 0,
    };
    const settlements = facts.consumption.settlementsByDelivery();
    const last = new Map<string, Receipt>();
    for (const seen of facts.receipts) {
      const key = deliveryKey(seen);
      const before = last.get(key);
      last.set(key, seen);
      if (before === undefined) continue;
      counts.repeats++;
      const cause = judge(
        { before, seen, settlements: settlements.get(key) ?? [], faults: facts.faults },
        list,
      );
      if (cause !== undefined) counts[cause]++;
    }
    return list.result(counts);
  },
};

function judge(
  redelivery: {
    readonly before: Receipt;
    readonly seen: Receipt;
    readonly settlements: readonly Settlement[];
    readonly faults: Facts['faults'];
  },
  list: ViolationList,
): Cause | undefined {
  const { before, seen, settlements, faults } = redelivery;
  const settled = settlements.find(({ kind, effect, endedAt }) => {
    return kind === 'ack' && effect === 'sure' && endedAt < seen.requestedAt;
  });
  if (settled !== undefined) {
    list.add(`${seen.group} received ${seen.value} again after it had acknowledged it`, [
      settled.event,
      seen.event,
    ]);
    return undefined;
  }
  const between = settlements.filter(
    ({ invokedAt }) => invokedAt >= before.requestedAt && invokedAt < seen.time,
  );
  if (between.some(({ kind, effect }) => kind === 'return' && effect !== 'none')) return 'returned';
  if (before.hidden === undefined) return 'untold';
  if (seen.time - before.requestedAt < before.hidden - clockSlackNs) {
    list.add(`${seen.group} received ${seen.value} again while one of its consumers held it`, [
      before.event,
      seen.event,
    ]);
    return undefined;
  }
  if (!between.some(({ kind }) => kind === 'ack')) return 'unanswered';
  return faults.some((fault) => overlaps(fault, before, seen)) ? 'unacknowledgedAtFault' : 'unacknowledged';
}

function overlaps(fault: RecordedFault, before: Receipt, seen: Receipt): boolean {
  return fault.startedAt < seen.time && fault.endedAt > before.requestedAt;
}
