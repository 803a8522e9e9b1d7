import { getOrInsert } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import type { Facts } from './facts.ts';

/** After the faults, every consumer group receives every acknowledged message that matches its filter at least once. */
export const tailReachable: HistoryCheck = {
  id: 'C14',
  title: 'every acknowledged message is received',
  run(facts) {
    const list = new ViolationList();
    const groups = receivedByGroup(facts);
    let redeliveries = facts.receipts.length;
    for (const [group, received] of groups) {
      redeliveries -= received.size;
      for (const op of facts.sends) {
        if (op.outcome !== 'ok' || !facts.isWanted(group, op)) continue;
        const unseen = op.values.filter((value) => !received.has(value) && facts.isKept(value));
        for (const value of unseen) list.add(`${group} never received ${value}`, op.events);
      }
    }
    return list.result({
      groups: groups.size,
      received: facts.receipts.length - redeliveries,
      repeats: redeliveries,
    });
  },
};

function receivedByGroup(facts: Facts): Map<string, Set<string>> {
  const groups = new Map<string, Set<string>>();
  for (const group of facts.consumption.wanted.keys()) groups.set(group, new Set());
  for (const { group, value } of facts.receipts) getOrInsert(groups, group, () => new Set()).add(value);
  return groups;
}
