import { ViolationList, type HistoryCheck } from './check.ts';
import { goesBack } from './monotone.ts';

/** A queue's first retained offset never decreases, and is the same on all replicas at the end of the run. */
export const floor: HistoryCheck = {
  id: 'C16',
  title: 'the floor of a queue never decreases and matches on all replicas',
  run(facts) {
    const list = new ViolationList();
    const reads = facts.bounds.map((read) => ({ ...read, of: `q${read.queue}`, value: read.floor }));
    for (const { before, after } of goesBack(reads)) {
      const text = `the floor of ${after.of} went from ${before.value} back to ${after.value}`;
      list.add(text, [before.event, after.event]);
    }
    const highest = new Map<number, { floor: number; event: number }>();
    for (const { queue, floor: reported, event } of facts.bounds)
      if (reported > (highest.get(queue)?.floor ?? -1)) highest.set(queue, { floor: reported, event });
    for (const replica of facts.replicas.values()) {
      for (const [queue, log] of replica.queues) {
        const reported = highest.get(queue);
        if (reported !== undefined && log.floor < reported.floor)
          list.add(
            `q${queue} of ${replica.node} begins at ${log.floor}, but an earlier read returned floor ${reported.floor}`,
            [reported.event, ...log.events],
          );
        if (log.floor !== facts.floorOf(queue))
          list.add(
            `q${queue} of ${replica.node} begins at ${log.floor}, elsewhere at ${facts.floorOf(queue)}`,
            log.events,
          );
      }
    }
    return list.result({ reads: reads.length });
  },
};
