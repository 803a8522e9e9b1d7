import { ViolationList, type HistoryCheck } from './check.ts';

/** A send that is retried with the same message ids is stored once, even across leader changes and restarts. */
export const dedupWindow: HistoryCheck = {
  id: 'C20',
  title: 'retried sends store their messages once',
  run(facts) {
    const list = new ViolationList();
    let retried = 0;
    for (const op of facts.sends) {
      if (op.attempts < 2) continue;
      retried++;
      for (const replica of facts.replicas.values()) {
        const twice = op.values.filter((value) => replica.positionsOf(value).length > 1);
        for (const value of twice)
          list.add(
            `${value}, sent ${op.attempts} times, is stored more than once on ${replica.node}`,
            op.events,
          );
      }
      for (const value of op.values) {
        const groups = facts.brokerGroupsWith(value);
        if (groups.length > 1)
          list.add(`${value}, sent ${op.attempts} times, is stored in ${groups.join(' and ')}`, op.events);
      }
    }
    return list.result({ repeated: retried });
  },
};
