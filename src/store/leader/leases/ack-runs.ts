import type { AckEntry } from '../../api.ts';
import { parseHandle, type ReceiptHandle } from '../../consumers/handle.ts';

/** Consecutive messages that were leased together. `handle` belongs to the first message, and is undefined if it is malformed. */
interface AckRun {
  readonly handle: ReceiptHandle | undefined;
  count: number;
}

/**
 * Parses the entries of an ack request, and merges adjacent entries for consecutive messages of one lease. RocketMQ clients send
 * one entry per message, and the leader would otherwise look up the consumer group's progress for each of them.
 */
export function runsOf(entries: readonly AckEntry[]): AckRun[] {
  const runs: AckRun[] = [];
  let last: AckRun | undefined;
  for (const { handle: text, count = 1 } of entries) {
    const handle = parseHandle(text);
    if (last !== undefined && handle !== undefined && continues(last, handle)) last.count += count;
    else runs.push((last = { handle, count }));
  }
  return runs;
}

function continues({ handle, count }: AckRun, next: ReceiptHandle): boolean {
  return (
    handle !== undefined &&
    handle.offset + count === next.offset &&
    handle.queueId === next.queueId &&
    handle.generation === next.generation &&
    handle.deadlineMs === next.deadlineMs &&
    handle.brokerGroup === next.brokerGroup
  );
}
