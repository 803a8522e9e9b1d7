import { ViolationList, type HistoryCheck } from './check.ts';
import { placeName } from './replica-log.ts';

/** A recalled message is not in any replica's queues and is never delivered. */
export const withdrawn: HistoryCheck = {
  id: 'C23',
  title: 'recalled messages never appear',
  run(facts) {
    const list = new ViolationList();
    const counts = { gone: 0, kept: 0, unknown: 0 };
    for (const [value, { outcome, event }] of facts.withdrawals) {
      counts[outcome]++;
      if (outcome !== 'gone') continue;
      for (const replica of facts.replicas.values()) {
        const [at] = replica.positionsOf(value);
        if (at !== undefined)
          list.add(`${value} was recalled, yet ${replica.node} stores it at ${placeName(at)}`, [event]);
      }
    }
    for (const { group, value, event } of facts.receipts) {
      const withdrawal = facts.withdrawals.get(value);
      if (withdrawal?.outcome === 'gone')
        list.add(`${value} was recalled, yet ${group} received it`, [withdrawal.event, event]);
    }
    return list.result(counts);
  },
};
