import { decodeHead } from '../../../src/commitlog/archive/objects.ts';
import { assert, toError } from '../../../src/errors/flotilla-error.ts';
import { encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import type { Store } from '../../../src/store/store.ts';
import { decodeRecord } from '../../live/drain/stored-message.ts';
import type { SimBucket } from '../platform/sim-bucket.ts';
import { wallMsAt } from '../platform/sim-clock.ts';
import type { Archived, History } from './bucket-watch.ts';
import { logUpTo } from './ledger.ts';
import { replay, type RetainedQueue } from './replay.ts';

/** The archive at one moment of a run. */
export interface Snapshot extends Archived {
  readonly bucket: SimBucket;
  readonly takenMs: number;
}

/** Returns the first and the last time that the snapshot must be able to restore, if all clocks were right. */
export function promisedTimes(snapshot: Snapshot, restoreWindowMs: number): readonly [number, number] {
  const { bucket, prefix, history, head, firstMs, takenMs } = snapshot;
  const stored = bucket.read(`${prefix}head`);
  const completeMs = stored === undefined ? 0 : decodeHead(prefix, stored).completeMs;
  const lastMs = logUpTo(history.last)[head.last.index - 1]?.batch.storeTimestampMs ?? 0;
  return [Math.max(firstMs, takenMs - restoreWindowMs), Math.max(completeMs, lastMs - 1)];
}

/** Checks that a restore has yielded a prefix of the source's log, which ends at the requested time or includes the head. */
export function checkPrefix(
  { history, head }: Snapshot,
  restored: { readonly history: History; readonly lastIndex: number; readonly atMs: number | undefined },
): void {
  const { lastIndex, atMs } = restored;
  const log = logUpTo(history.last);
  const [last, next] = [log[lastIndex - 1], log[lastIndex]];
  assert(
    last !== undefined && last === logUpTo(restored.history.last)[lastIndex - 1],
    `the restored entry ${lastIndex} is not in the log of ${history.name} (C42)`,
  );
  if (atMs === undefined)
    return assert(
      lastIndex >= head.last.index,
      `a restore ends at entry ${lastIndex}, but the head reported entry ${head.last.index} (C43)`,
    );
  const time = new Date(atMs).toISOString();
  assert(
    last.batch.storeTimestampMs <= atMs,
    `a restore to ${time} has entry ${lastIndex}, which is ${last.batch.storeTimestampMs - atMs} ms later (C42)`,
  );
  if (next === undefined || next.batch.storeTimestampMs > atMs) return;
  // An entry that was committed after its timestamp may not have been uploaded yet.
  const isPromised = lastIndex < head.last.index || wallMsAt(next.appliedUs) < atMs;
  assert(!isPromised, `a restore to ${time} lacks the earlier entry ${lastIndex + 1} (C42)`);
}

/** Checks that the store has the state that a replay of the history's whole log yields, and serves every retained message. */
export async function checkContent(store: Store, history: History): Promise<void> {
  const { image, queues } = replay(
    logUpTo(history.last).slice(0, store.appliedIndex),
    store.limits.dedupWindow,
  );
  assert(
    image.equals(Buffer.concat(encodeImage(store.state))),
    `${history.name} has a different state at entry ${store.appliedIndex} than its log yields (C42)`,
  );
  for (const queue of queues) await checkQueue(store, queue, history);
}

async function checkQueue(store: Store, queue: RetainedQueue, { name }: History): Promise<void> {
  const { topic, queueId, messages } = queue;
  const records: Buffer[] = [];
  for (const { queueOffset, value } of messages) {
    const what = `offset ${queueOffset} of ${topic}/${queueId}`;
    if (records.length === 0) {
      const read = await store.readQueue(topic, queueId, queueOffset, 256).catch(toError);
      if (read instanceof Error) throw new Error(`${name} cannot read ${what}: ${read.message} (C42)`);
      records.push(...read);
    }
    const record = records.shift();
    const found = record && decodeRecord(record);
    assert(
      found?.queueOffset === queueOffset && found.value === value,
      `${name} lacks ${value} at ${what} (C42)`,
    );
  }
}
