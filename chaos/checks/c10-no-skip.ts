import { getOrInsert } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import { Highest, placeName } from './replica-log.ts';

/**
 * Each receive returns messages in queue order, and a consumer group skips no acknowledged message. Redeliveries are allowed,
 * because leases expire.
 */
export const noSkip: HistoryCheck = {
  id: 'C10',
  title: 'a group receives in order and skips nothing',
  run(facts) {
    const list = new ViolationList();
    const groups = new Map<string, { highest: Highest; seen: Set<string> }>();
    // The highest offsets in the current receive, which is a single history event.
    let receive = { event: -1, last: new Highest() };
    for (const { group, value, at, event } of facts.receipts) {
      if (event !== receive.event) receive = { event, last: new Highest() };
      if (at.offset <= receive.last.of(at.queue))
        list.add(`${group} received ${value} at ${placeName(at)} after a later one`, [event]);
      receive.last.raise(at);
      const known = getOrInsert(groups, group, () => ({ highest: new Highest(), seen: new Set() }));
      known.highest.raise(at);
      known.seen.add(value);
    }
    for (const [group, { highest, seen }] of groups) {
      for (const { value, at, event, op } of facts.acknowledged()) {
        if (at.offset < highest.of(at.queue) && !seen.has(value) && facts.isWanted(group, op))
          list.add(`${group} skipped ${value} at ${placeName(at)}`, [event]);
      }
    }
    return list.result({ groups: groups.size, received: facts.receipts.length });
  },
};
