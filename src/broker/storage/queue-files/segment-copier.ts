import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { BoundaryStates } from '../../../commitlog/floor/boundary-states.ts';
import { recordKind } from '../../../commitlog/format/layout.ts';
import { forEachRecord } from '../../../commitlog/format/record.ts';
import type { LogSink } from '../../../commitlog/log-sink.ts';
import { endOffsetOf } from '../../../commitlog/queue-files/file-format.ts';
import type { OffsetRange, QueueName } from '../../../commitlog/queue-files/queue-file.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { messageView } from '../../../model/message/message-record.ts';
import type { BatchInfo } from '../../../raft/driver/raft-log.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { unlessRefusedSync } from '../../../runtime/disk-error.ts';
import type { Pacer } from '../../../runtime/pacer.ts';
import { topicsOfImage } from '../../../store/checkpoint/state-image.ts';
import type { EntryReader, QueueIndex } from '../../../store/sources.ts';
import type { ReplicatedState } from '../../../store/state.ts';
import { bufferedBytesMax, FileOutput, type OutputDeps } from './file-output.ts';
import { SegmentScan } from './segment-scan.ts';
import { isStorageFailure, storageFailureLogger, trySync } from './storage-failures.ts';

const unitsStep = 16_384;
/** The limits for copying several segments at once. `freeShare` is a fraction of the volume's free space. */
const combined = { segments: 16, bytes: 1024 ** 3, freeShare: 1 / 4 };
/**
 * One scan of the log takes queues until it has reached both limits. If more queues shared the output's memory, each of them would
 * get many tiny files, which cost far more than another scan.
 */
const defaultScanLimits: ScanLimits = { queues: 4096, bytes: bufferedBytesMax * 0.75 };

interface ScanLimits {
  readonly queues: number;
  readonly bytes: number;
}

type Boundary = ReplicatedState['floor'];
export type QueueRange = QueueName & OffsetRange;
/** The offsets below `archivedTo` are also in the archive. */
type RetainedRange = QueueRange & { readonly archivedTo: number };
/** Ranges of queue offsets, by topic and queue id. */
export type RetainedRanges = ReadonlyMap<string, ReadonlyMap<number, RetainedRange>>;

interface SegmentCopierDeps extends OutputDeps {
  readonly clock: Clock;
  readonly log: Pick<CommitLog, 'floor' | 'bytesBetween' | 'entryNear' | 'read'>;
  /** The log without its skipped records, whose offsets later messages reuse. @default log */
  readonly entries?: EntryReader;
  readonly queues: Pick<QueueIndex, 'read' | 'minOffset'>;
  readonly boundaries: Pick<BoundaryStates, 'loadPaced'>;
  readonly archive?: { isInStore(range: QueueRange): Promise<boolean> };
  readonly logger: LogSink;
  readonly scanLimits?: ScanLimits;
}

/** Returns the retained offsets of every queue. */
export async function retainedRanges(
  { topics, archive }: ReplicatedState,
  pacer: Pacer,
): Promise<RetainedRanges> {
  const retained = new Map<string, Map<number, RetainedRange>>();
  for (const state of topics.all()) {
    if (pacer.isDue) await pacer.pause();
    if (state.deleted) continue;
    const topic = state.config.name;
    const ranges = state.storedQueueIds
      .map((queueId) => ({
        topic,
        queueId,
        from: state.firstOffset(queueId),
        archivedTo: archive.localFrom(state, queueId),
        to: state.maxOffset(queueId),
      }))
      .filter(({ from, to }) => from < to);
    if (ranges.length > 0) retained.set(topic, new Map(ranges.map((range) => [range.queueId, range])));
  }
  return retained;
}

/**
 * Copies the retained messages of the oldest segment to queue files (S29). The state snapshot at the segment's end determines which
 * offsets the files must hold. ConsumeQueues have no checksums, so they only suggest which parts of the segment to read. If an
 * offset is still missing afterwards, the copier reads the whole segment.
 */
export class SegmentCopier {
  readonly #deps: SegmentCopierDeps;
  readonly #onFailure: (error: unknown) => void;
  #stalled: readonly QueueRange[] = [];
  #hasFailed = false;

  constructor(deps: SegmentCopierDeps) {
    this.#deps = deps;
    this.#onFailure = storageFailureLogger(
      deps,
      'could not copy retained messages to queue files; the broker keeps their segment and retries',
    );
  }

  /**
   * The offsets that the last copy needed but could not read from the log. The other replicas may have deleted the segment, and
   * can then supply these offsets only as queue files.
   */
  get stalled(): readonly QueueRange[] {
    return this.#stalled;
  }

  /**
   * Chooses the boundary up to which to copy next. Each copy syncs one file per queue, so a replica that is behind catches up by
   * combining segments. It copies a single segment if space is short or the last copy failed.
   */
  nextStep(boundaries: readonly Boundary[]): Boundary | undefined {
    const { log, disk, dir } = this.#deps;
    const ahead = boundaries
      .filter(({ position }) => position > log.floor.end)
      .slice(0, this.#hasFailed ? 1 : combined.segments);
    const bytesMax = Math.min(
      combined.bytes,
      unlessRefusedSync(() => disk.space(dir).freeBytes, 0) * combined.freeShare,
    );
    return (
      ahead.findLast(({ position }) => log.bytesBetween(log.floor.end, position) <= bytesMax) ?? ahead[0]
    );
  }

  /** Resolves to true if the log below `boundary` may be deleted, and to false if the caller must retry later. */
  async copy(retained: RetainedRanges, boundary: Boundary, pacer: Pacer): Promise<boolean> {
    const { log, queueFiles } = this.#deps;
    const scan = new SegmentScan(log, boundary, this.#deps.entries);
    let gaps: QueueRange[] = [];
    try {
      const below = await this.#below(retained, boundary, pacer);
      gaps = await this.#gapsIn(await this.#withoutEvicted(below, pacer), pacer);
      await this.#copyLocated(gaps, scan, pacer);
      gaps = await this.#gapsIn(gaps, pacer);
      scan.selectAll();
      await this.#copy(gaps, scan, pacer);
    } catch (error) {
      this.#onFailure(error);
      this.#hasFailed = true;
      this.#stalled = FlotillaError.is(error, 'DATA_CORRUPT', 'STORAGE_FAILED') ? gaps : [];
      return false;
    }
    this.#stalled = [];
    this.#hasFailed = false;
    return trySync(queueFiles);
  }

  /** Cuts the ranges at the boundary. Without a readable snapshot they stay whole, which only makes the copy slower. */
  async #below(retained: RetainedRanges, { position }: Boundary, pacer: Pacer): Promise<RetainedRange[]> {
    const ranges: RetainedRange[] = [];
    if (retained.size === 0) return ranges;
    try {
      for (const topic of topicsOfImage(await this.#deps.boundaries.loadPaced(position, pacer))) {
        for (const range of retained.get(topic.config.name)?.values() ?? [])
          ranges.push({ ...range, to: topic.maxOffset(range.queueId) });
        if (pacer.isDue) await pacer.pause();
      }
      return ranges.filter(({ from, to }) => from < to);
    } catch (error) {
      if (!isStorageFailure(error)) throw error;
      return [...retained.values()].flatMap((queues) => [...queues.values()]);
    }
  }

  /**
   * Omits the archived offsets that have already left the log. After a failed copy, it also omits those that the store holds, because the
   * disk may be full, or the segment damaged.
   */
  async #withoutEvicted(ranges: readonly RetainedRange[], pacer: Pacer): Promise<QueueRange[]> {
    const { queues, archive } = this.#deps;
    const wanted: QueueRange[] = [];
    let isStoreUsable = this.#hasFailed;
    for (const { archivedTo, ...range } of ranges) {
      const to = Math.min(range.to, archivedTo);
      const logFrom = range.from < to ? queues.minOffset(range.topic, range.queueId) : 0;
      const from = Math.max(range.from, Math.min(to, logFrom));
      if (from < to) isStoreUsable &&= (await archive?.isInStore({ ...range, from, to })) === true;
      wanted.push({ ...range, from: isStoreUsable ? to : from });
      if (pacer.isDue) await pacer.pause();
    }
    return wanted;
  }

  async #gapsIn(ranges: readonly QueueRange[], pacer: Pacer): Promise<QueueRange[]> {
    const gaps: QueueRange[] = [];
    for (const { topic, queueId, from, to } of ranges) {
      for (const gap of this.#deps.queueFiles.missing(topic, queueId, from, to))
        gaps.push({ topic, queueId, ...gap });
      if (pacer.isDue) await pacer.pause();
    }
    return gaps;
  }

  async #copyLocated(gaps: readonly QueueRange[], scan: SegmentScan, pacer: Pacer): Promise<void> {
    const { scanLimits = defaultScanLimits } = this.#deps;
    const located: QueueRange[] = [];
    let bytes = 0;
    for (const gap of gaps) {
      bytes += await this.#locate(gap, scan, pacer);
      if (located.push(gap) < scanLimits.queues || bytes < scanLimits.bytes) continue;
      await this.#copy(located.splice(0), scan, pacer);
      scan.clearSelection();
      bytes = 0;
    }
    await this.#copy(located, scan, pacer);
  }

  /** Selects a gap's records for the scan, and returns their size. */
  async #locate({ topic, queueId, from, to }: QueueRange, scan: SegmentScan, pacer: Pacer): Promise<number> {
    const { queues } = this.#deps;
    let [bytes, position] = [0, -1];
    try {
      for (let offset = Math.max(from, queues.minOffset(topic, queueId)); offset < to;) {
        const units = await queues.read(topic, queueId, offset, Math.min(unitsStep, to - offset));
        if (units.count === 0) break;
        for (let i = 0; i < units.count; i++) {
          // The messages of a pack share one record.
          if (units.recordOffset(i) === position) continue;
          scan.select((position = units.recordOffset(i)));
          bytes += units.recordBytes(i);
        }
        offset += units.count;
        await pacer.pause();
      }
    } catch (error) {
      // The scan of the whole segment finds these records.
      if (!isStorageFailure(error)) throw error;
    }
    return bytes;
  }

  async #copy(gaps: readonly QueueRange[], scan: SegmentScan, pacer: Pacer): Promise<void> {
    if (gaps.length === 0) return;
    const wanted = new Map<string, Map<number, QueueRange[]>>();
    for (const gap of gaps) {
      const queues = wanted.get(gap.topic) ?? new Map<number, QueueRange[]>();
      wanted.set(gap.topic, queues.set(gap.queueId, [...(queues.get(gap.queueId) ?? []), gap]));
      if (pacer.isDue) await pacer.pause();
    }
    const output = new FileOutput(this.#deps, pacer);
    for await (const batches of scan.batches()) {
      for (const batch of batches) {
        copyWanted(batch, wanted, output);
        if (pacer.isDue) await pacer.pause();
      }
      await output.drain();
    }
    await output.finish();
  }
}

/** A pack is copied whole, even if only its last message is retained. */
function copyWanted(
  batch: BatchInfo,
  wanted: ReadonlyMap<string, ReadonlyMap<number, readonly QueueRange[]>>,
  output: FileOutput,
): void {
  forEachRecord(batch, (data, at, bytes, kind) => {
    if (kind !== recordKind.message && kind !== recordKind.pack) return;
    const gap = wanted
      .get(messageView.topic(data, at))
      ?.get(messageView.queueId(data, at))
      ?.find(({ from, to }) => messageView.queueOffset(data, at) < to && endOffsetOf(data, at) > from);
    if (gap !== undefined) output.add(gap, batch.offset + at, data.subarray(at, at + bytes));
  });
}
