import { recordKind } from '../../../commitlog/format/layout.ts';
import { forEachRecord } from '../../../commitlog/format/record.ts';
import { endOffsetOf } from '../../../commitlog/queue-files/file-format.ts';
import type { ConsumeQueues } from '../../../commitlog/queues/consume-queues.ts';
import { UnitRun } from '../../../commitlog/queues/unit-run.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { messageRecord, messageView } from '../../../model/message/message-record.ts';
import { toIndex } from '../../../raft/core/types.ts';
import type { BatchInfo } from '../../../raft/driver/raft-log.ts';
import { repairFile, type ScrubContext } from './context.ts';

const stepBytes = 512 * 1024;
/** The rate limit counts each read of a ConsumeQueue as this size. */
const unitReadBytes = 4096;

/**
 * Compares the ConsumeQueues with the log, because their positions have no checksums, and rewrites the units that differ. The
 * reads also find damage in the active segment, which the log's own scrubber omits.
 */
export async function scrubConsumeQueues(context: ScrubContext, queues: ConsumeQueues): Promise<void> {
  const { log, store, pace } = context;
  // The units of the entries in the checkpoint are on disk. A seed replaces the state and the ConsumeQueues.
  const { state, persistedIndex } = store;
  for (let next = log.floor.index + 1; next <= persistedIndex && store.state === state;) {
    const entries = await store.log.read(toIndex(next), persistedIndex, stepBytes).catch((error: unknown) => {
      // The log repairs itself, and the next pass checks this entry.
      if (FlotillaError.is(error, 'DATA_CORRUPT')) return [];
      throw error;
    });
    for (const run of runsOf(entries)) if (store.state === state) await scrubRun(context, queues, run);
    await pace(entries.reduce((sum, { bytes }) => sum + bytes, 0) || stepBytes);
    next = Math.max(entries.at(-1)?.index ?? next, log.floor.index) + 1;
  }
}

async function scrubRun(context: ScrubContext, queues: ConsumeQueues, run: UnitRun): Promise<void> {
  const { log, store, pace } = context;
  const topic = store.state.topics.get(run.topic);
  if (topic === undefined || run.to > topic.maxOffset(run.queueId)) return;
  const first = Math.max(run.from, topic.firstOffset(run.queueId));
  for await (const damage of queues.compare(run, first)) {
    if (await isSuperseded(context, run, damage.stored)) continue;
    // Deleting the topic, moving the floor or a seed may have removed the file in the meantime.
    const isNeeded = !log.floorMoving && run.position >= Math.max(log.floor.end, store.state.floor.position);
    if (isNeeded && store.state.topics.get(run.topic) === topic)
      await repairFile(context, damage.path, damage.repair);
  }
  await pace(unitReadBytes);
}

/** Whether a unit differs only because a later record has reused its offset, as when a topic's move starts again. */
async function isSuperseded(
  { log }: ScrubContext,
  run: UnitRun,
  unit: { readonly offset: number; readonly position: number; readonly bytes: number },
): Promise<boolean> {
  if (unit.position <= run.lastPosition || unit.position >= log.stats.endPosition) return false;
  const record = await log.loadRecord(unit.position, unit.bytes).catch((error: unknown) => {
    if (!FlotillaError.is(error, 'INVALID_ARGUMENT')) throw error;
  });
  return (
    record !== undefined &&
    record.length > messageRecord.fixedBytes &&
    messageView.topic(record, 0) === run.topic &&
    messageView.queueId(record, 0) === run.queueId &&
    messageView.queueOffset(record, 0) <= unit.offset &&
    unit.offset < endOffsetOf(record, 0)
  );
}

/** Returns each queue's last run of consecutive messages in the entries. Earlier runs belong to a deleted topic. */
function runsOf(entries: readonly BatchInfo[]): Iterable<UnitRun> {
  const runs = new Map<string, UnitRun>();
  for (const entry of entries)
    forEachRecord(entry, (data, at, bytes, kind) => {
      if (kind !== recordKind.message && kind !== recordKind.pack) return;
      const key = `${messageView.queueId(data, at)}/${messageView.topic(data, at)}`;
      const [run, record] = [runs.get(key), data.subarray(at, at + bytes)];
      if (run?.to === messageView.queueOffset(data, at)) run.add(entry.offset + at, record);
      else runs.set(key, new UnitRun(entry.offset + at, record));
    });
  return runs.values();
}
