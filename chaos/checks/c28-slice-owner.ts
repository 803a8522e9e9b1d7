import { ViolationList, type HistoryCheck } from './check.ts';

/** So much later than the harness may a gateway hear that a broker group is back. */
const hearsayNs = 10e9;

/**
 * From the entry on that gives a slice of a topic away, a broker group takes no message of it until it gets the slice back. While a
 * group is away, others take its messages: sends of that time are excused.
 */
export const sliceOwner: HistoryCheck = {
  id: 'C28',
  title: 'broker groups take messages of their own slices only',
  run(facts) {
    const list = new ViolationList();
    let sends = 0;
    for (const { node, slices, event } of facts.segments) {
      sends += slices.judged;
      for (const value of slices.strays) {
        const send = facts.sendOf.get(value);
        // Part of a send whose first message was there before: that one decides.
        if (send === undefined || send.values[0] !== value) continue;
        if (facts.outages.some(({ from, to }) => send.endedAt > from && send.invokedAt < to + hearsayNs))
          continue;
        list.add(`${node} stored ${value}, whose slice another broker group owned`, [...send.events, event]);
      }
    }
    return list.result({ sends });
  },
};
