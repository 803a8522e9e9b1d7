import { ViolationList, type HistoryCheck } from './check.ts';

/** A reader that returns after the log has moved on receives everything that was acknowledged in its absence. */
export const backlogKept: HistoryCheck = {
  id: 'C41',
  title: 'an absent reader receives its whole backlog',
  run({ aging }) {
    const list = new ViolationList();
    const sends = aging.filter(({ f }) => f === 'backlog-send');
    const read = new Set(aging.filter(({ f }) => f === 'backlog-read').map(({ g, v }) => `${g} ${v?.[0]}`));
    for (const { g, v, i } of sends)
      if (!read.has(`${g} ${v?.[0]}`)) list.add(`${g} never received ${v?.[0]}`, [i]);
    return list.result({ readers: new Set(sends.map(({ g }) => g)).size, messages: sends.length });
  },
};
