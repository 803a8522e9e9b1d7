import { getOrInsert } from '../history/get-or-insert.ts';
import { ViolationList, type HistoryCheck } from './check.ts';
import type { Facts } from './facts.ts';
import type { Position } from './replica-log.ts';
import type { SendOp } from './send-op.ts';

/**
 * Messages from a process that awaits each send keep their order in each queue, and the messages of one send are contiguous.
 * Delayed messages are ignored.
 */
export const producerOrder: HistoryCheck = {
  id: 'C11',
  title: 'messages of one producer keep their order',
  run(facts) {
    const list = new ViolationList();
    const processes = new Map<string, Map<number, number>>();
    let compared = 0;
    for (const op of [...facts.sends].sort((a, b) => a.invokedAt - b.invokedAt)) {
      if (op.outcome !== 'ok' || op.waits) continue;
      const last = getOrInsert(processes, op.process, () => new Map<number, number>());
      compared++;
      for (const [queue, offsets] of placesByQueue(facts, op)) {
        judge({ op, queue, offsets, after: last.get(queue) ?? -1 }, list);
        last.set(queue, Math.max(last.get(queue) ?? -1, ...offsets));
      }
    }
    return list.result({ processes: processes.size, compared });
  },
};

function judge(
  part: { op: SendOp; queue: number; offsets: readonly number[]; after: number },
  list: ViolationList,
): void {
  const { op, queue, offsets, after } = part;
  const [first = 0] = offsets;
  if (first <= after) {
    list.add(`${op.process} q${queue}: offset ${first} was assigned after offset ${after}`, op.events);
  }
  const apart = offsets.findIndex((offset, index) => offset !== first + index);
  if (apart > 0) {
    list.add(
      `${op.process} q${queue}: another message is inside one send at offset ${offsets[apart]}`,
      op.events,
    );
  }
}

function placesByQueue(facts: Facts, op: SendOp): Map<number, number[]> {
  const queues = new Map<number, number[]>();
  op.at.forEach((reported, index) => {
    const at: Position | undefined =
      reported.queue >= 0 ? reported : facts.positionOf(op.values[index] ?? '');
    if (at === undefined) return;
    getOrInsert(queues, at.queue, () => []).push(at.offset);
  });
  return queues;
}
