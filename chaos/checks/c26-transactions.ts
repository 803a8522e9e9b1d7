import { ViolationList, type HistoryCheck } from './check.ts';
import type { Ending, Facts } from './facts.ts';

/** A transaction ends once. Its message is in a queue once if it was committed, and never otherwise. */
export const transactions: HistoryCheck = {
  id: 'C26',
  title: 'transactions end once, and only committed ones are delivered',
  run(facts) {
    const list = new ViolationList();
    const counts = { committed: 0, rolledBack: 0, unknown: 0, open: 0 };
    for (const op of facts.sends) {
      if (!op.half) continue;
      for (const value of op.values) counts[judge(facts, value, list)]++;
    }
    for (const { value, time, group, event } of facts.receipts) {
      if (facts.sendOf.get(value)?.half !== true) continue;
      const commits = facts.endingsOf(value).filter(mayCommit);
      if (!commits.some(({ invokedAt }) => invokedAt < time))
        list.add(`${group} received ${value} before its transaction was committed`, [event]);
    }
    return list.result(counts);
  },
};

function mayCommit({ kind, outcome }: Ending): boolean {
  return kind === 'commit' && outcome !== 'fail';
}

function judge(
  facts: Facts,
  value: string,
  list: ViolationList,
): 'committed' | 'rolledBack' | 'unknown' | 'open' {
  const endings = facts.endingsOf(value);
  const events = endings.map(({ event }) => event);
  const confirmed = new Set(endings.filter(({ outcome }) => outcome === 'ok').map(({ kind }) => kind));
  if (confirmed.size > 1) list.add(`${value} was committed and rolled back`, events);
  const isForbidden = confirmed.has('rollback') || !endings.some(mayCommit);
  for (const replica of facts.replicasFor(value)) {
    const times = facts.timesOn(replica, value);
    if (times > 1 || (times === 0 && confirmed.has('commit')) || (times === 1 && isForbidden))
      list.add(`${value} is stored ${times} times on ${replica.node}`, events);
  }
  if (confirmed.has('commit')) return 'committed';
  if (confirmed.has('rollback')) return 'rolledBack';
  return endings.some(({ outcome }) => outcome === 'info') ? 'unknown' : 'open';
}
