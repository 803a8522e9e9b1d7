import type { AckEntry } from '../../api.ts';
import { parseHandle, type ReceiptHandle } from '../../consumers/handle.ts';

/** Consecutive messages that were leased together. `handle` belongs to the first message, and is undefined if it is malformed. */
export interface AckRun {
  readonly handle: ReceiptHandle | undefined;
  /** The index of the first message among all messages of the request. */
  readonly position: number;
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
    else runs.push((last = { handle, position: endOf(last), count }));
  }
  return runs;
}

/** Returns the initial result of a request, in which every message is invalid. */
export function invalidResults(runs: readonly AckRun[]): ('ok' | 'invalid')[] {
  const results: ('ok' | 'invalid')[] = [];
  results.length = endOf(runs.at(-1));
  return results.fill('invalid');
}

function endOf(run: AckRun | undefined): number {
  return run === undefined ? 0 : run.position + run.count;
}

/** Whether `next` is the receipt handle of the message that follows the run in the same lease. */
export function continues({ handle, count }: Pick<AckRun, 'handle' | 'count'>, next: ReceiptHandle): boolean {
  return (
    handle !== undefined &&
    handle.offset + count === next.offset &&
    handle.queueId === next.queueId &&
    handle.generation === next.generation &&
    handle.deadlineMs === next.deadlineMs &&
    handle.brokerGroup === next.brokerGroup
  );
}
