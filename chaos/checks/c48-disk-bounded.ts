import { ViolationList, type HistoryCheck } from './check.ts';

/** Once no reader has a backlog, a broker stores at most `maxBytes` and two segments. */
export const diskBounded: HistoryCheck = {
  id: 'C48',
  title: 'messages that no reader needs leave the disk',
  run({ aging }) {
    const list = new ViolationList();
    const usages = aging.filter(({ f }) => f === 'disk-usage');
    for (const { node, r: { bytes = 0, limit = 0 } = {}, i } of usages)
      if (bytes > limit) list.add(`${node} stores ${bytes} bytes, but its limit is ${limit}`, [i]);
    return list.result({ brokers: usages.length });
  },
};
