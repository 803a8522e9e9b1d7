import { ViolationList, type HistoryCheck } from './check.ts';

/** A send with an unknown outcome is stored either completely and once, or not at all. */
export const unknownResolution: HistoryCheck = {
  id: 'C17',
  title: 'sends of unknown outcome are stored once or not at all',
  run(facts) {
    const list = new ViolationList();
    const counts = { unknown: 0, stored: 0, absent: 0 };
    for (const op of facts.sends) {
      if (op.outcome !== 'info') continue;
      counts.unknown++;
      for (const replica of facts.replicas.values()) {
        const times = op.values.map((value) => facts.timesOn(replica, value));
        if (times.some((count) => count > 1)) {
          list.add(`${op.values[0]}: stored more than once on ${replica.node}`, op.events);
        }
        // Decommissioning migrates delayed and half messages one by one, so they may end up in different broker groups.
        const hasMigrated = (value: string): boolean =>
          op.waits && facts.brokerGroupsWith(value).some((group) => group !== replica.brokerGroup);
        const isMissing = (value: string, at: number): boolean => times[at] === 0 && !hasMigrated(value);
        // A value that retention deleted was stored only in the broker group of its queue.
        const wasStored = (value: string, at: number): boolean =>
          replica.positionsOf(value).length > 0 ||
          (times[at] === 1 && facts.replicasFor(value).includes(replica));
        if (op.values.some(wasStored) && op.values.some(isMissing)) {
          list.add(`${op.values[0]}: stored in part on ${replica.node}`, op.events);
        }
      }
      for (const value of op.values) {
        const groups = facts.brokerGroupsWith(value);
        if (groups.length > 1) list.add(`${value}: stored in ${groups.join(' and ')}`, op.events);
      }
      if (op.values.some((value) => facts.positionOf(value) !== undefined)) counts.stored++;
      else counts.absent++;
    }
    return list.result(counts);
  },
};
