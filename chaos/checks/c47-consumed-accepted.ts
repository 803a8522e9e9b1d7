import { ViolationList, type HistoryCheck } from './check.ts';

/** Only a topic with a backlog may be refused for lack of disk space. */
export const consumedAccepted: HistoryCheck = {
  id: 'C47',
  title: 'a consumed topic is never refused for lack of space',
  run({ aging }) {
    const list = new ViolationList();
    const sends = aging.filter(({ f }) => f === 'large-send');
    const refusals = sends.filter(({ err }) => err?.startsWith('DISK_FULL') === true);
    for (const { kind, err, i } of refusals)
      if (kind === 'consumed') list.add(`a send to the consumed topic failed with ${err}`, [i]);
    return list.result({ sends: sends.length, refusals: refusals.length });
  },
};
