import { toError } from '../../errors/flotilla-error.ts';
import { delay, type Clock } from '../../runtime/clock.ts';
import { withAsyncFile } from '../../runtime/disk.ts';
import { unlessRefused, unlessRefusedSync } from '../../runtime/disk-error.ts';
import { chainAt } from '../format/batch.ts';
import { encodeFooter } from '../format/footer.ts';
import { footerPosition, sealPosition, segmentBase } from '../format/geometry.ts';
import type { LogFacts } from '../read/log-facts.ts';
import { rangeAt, type LogRange } from '../read/log-range.ts';
import type { LogReads } from '../read/log-reads.ts';
import type { LogSink } from '../log-sink.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { SegmentFile } from '../read/scan.ts';
import { hasIntactIndex, saveSegmentIndex } from '../read/segment-index.ts';

/** Sets the size of the scrubber's read bursts. The scrubber pauses after it has read `bytesPerSecond * turnMs / 1000` bytes. */
const turnMs = 1000;
/** How long the scrubber waits after it has checked the whole log, before it starts again. */
const passPauseMs = 600_000;

interface LogScrubDeps extends DataDir {
  readonly clock: Clock;
  readonly logger: LogSink;
  readonly facts: LogFacts;
  readonly reads: LogReads;
  readonly commit: () => number;
  /** Verifies a range of entries and returns whether it is intact. If it is not, starts repairing the range. */
  readonly check: (range: LogRange) => Promise<boolean>;
  /** The read rate limit, which must be greater than zero. */
  readonly bytesPerSecond: number;
  /** Called when a write or sync fails, after which the log is unusable. */
  readonly onFailed: (error: Error) => void;
}

/**
 * The scrubber, which repeatedly reads all sealed segments at a limited rate. It finds damage early, while other replicas still
 * have intact copies.
 */
export class LogScrub {
  readonly #deps: LogScrubDeps;
  readonly #abort = new AbortController();
  readonly #running: Promise<void>;
  #scrubbedBytes = 0;
  #turnBytes = 0;

  constructor(deps: LogScrubDeps) {
    this.#deps = deps;
    this.#running = this.#passes().catch((error: unknown) => deps.onFailed(toError(error)));
  }

  /** The bytes checked since the scrubber started. */
  get scrubbedBytes(): number {
    return this.#scrubbedBytes;
  }

  async close(): Promise<void> {
    this.#abort.abort();
    await this.#running;
  }

  async #passes(): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      await this.#pass();
      await delay(this.#deps.clock, passPauseMs, signal);
    }
  }

  async #pass(): Promise<void> {
    const { facts, reads } = this.#deps;
    const { segmentBytes } = facts;
    let base = facts.floorEnd.end;
    while (base < segmentBase(reads.onDisk, segmentBytes) && !this.#abort.signal.aborted) {
      await this.#segment(base);
      base = Math.max(base + segmentBytes, facts.floorEnd.end);
    }
  }

  async #segment(base: number): Promise<void> {
    const { facts, check } = this.#deps;
    let whole = true;
    // Iterate over a copy, because the floor may move meanwhile.
    for (const place of Array.from(facts.sparse.within(base, base + facts.segmentBytes))) {
      const range = rangeAt(facts, place.position);
      if (range?.first.position !== place.position) continue;
      if (!(await check(range))) whole = false;
      await this.#pace(range.limit - place.position);
      if (this.#abort.signal.aborted) return;
    }
    if (!whole) return;
    await this.#seal(base);
    unlessRefusedSync(() => this.#repairIndex(base), undefined);
  }

  /** Rewrites a sealed segment's index file from memory if the file is damaged or missing. */
  #repairIndex(base: number): void {
    const { facts, reads, logger } = this.#deps;
    const isSealed = base >= facts.floorEnd.end && base + facts.segmentBytes < reads.onDisk;
    if (!isSealed || hasIntactIndex(this.#deps, base)) return;
    using segment = new SegmentFile(this.#deps, base);
    const footer = segment.footer(facts.segmentBytes);
    if (footer === undefined) return;
    saveSegmentIndex(this.#deps, base, footer, facts);
    logger.warn({ base }, 'rewrote the damaged or missing index file of a segment');
  }

  async #pace(bytes: number): Promise<void> {
    this.#scrubbedBytes += bytes;
    this.#turnBytes += bytes;
    const ms = (this.#turnBytes / this.#deps.bytesPerSecond) * 1000;
    if (ms < turnMs) return;
    this.#turnBytes = 0;
    await delay(this.#deps.clock, ms, this.#abort.signal);
  }

  /**
   * Rewrites the zero padding and the footer at the end of a sealed segment if they are damaged. This repair needs no other
   * replica, because the padding and footer can be derived from the segment's own batches.
   */
  async #seal(base: number): Promise<void> {
    const { disk, dir, logger } = this.#deps;
    const correct = await unlessRefused(this.#wrongEnd(base));
    if (correct === undefined) return;
    const file = await unlessRefused(disk.openAsync(paths.segment(dir, base), 'write'));
    if (file === undefined) return;
    try {
      await file.write(correct.bytes, correct.position - base);
      await file.sync();
    } finally {
      await file.close();
    }
    logger.warn({ base }, 'rewrote the damaged end of a sealed segment');
  }

  /**
   * Whether no truncation can change the segment that ends with `range`. The first entry of the next segment must be committed
   * too, because a smaller entry that replaced it would be written into this segment's padding.
   */
  #isFinal({ next }: LogRange): boolean {
    const { commit, reads } = this.#deps;
    return next !== undefined && next.index <= commit() && next.position < reads.onDisk;
  }

  /**
   * Checks the zero padding and the footer at the end of a sealed segment. If they are wrong, returns the correct bytes and their
   * CommitLog position. Returns undefined if they are correct, may still change, or cannot be derived.
   */
  async #wrongEnd(base: number): Promise<{ position: number; bytes: Buffer } | undefined> {
    const { disk, dir, facts, reads } = this.#deps;
    const { sparse, segmentBytes } = facts;
    const [first] = sparse.within(base, base + segmentBytes);
    const range = rangeAt(facts, footerPosition(base, segmentBytes));
    if (first === undefined || range === undefined || range.first.position < base) return undefined;
    if (!this.#isFinal(range)) return undefined;
    // If the entries have become unreadable since they were checked, the next pass repairs them.
    const last = (await reads.verify(range).catch(() => [])).at(-1);
    if (last?.index !== range.last) return undefined;
    const end = last.offset + last.bytes;
    const { index: lastIndex, term: lastTerm } = last;
    const footer = encodeFooter({
      firstIndex: first.index,
      lastIndex,
      lastTerm,
      end,
      chain: chainAt(last.data),
    });
    const nextBytes = await this.#nextBatchBytes(range);
    if (nextBytes === undefined) return undefined;
    const bytes = Buffer.concat([Buffer.alloc(sealPosition(end, nextBytes, segmentBytes) - end), footer]);
    const found = await withAsyncFile(disk, paths.segment(dir, base), 'read', (file) =>
      file.read(end - base, bytes.length),
    );
    return bytes.equals(found) ? undefined : { position: end, bytes };
  }

  /** Returns the size of the batch that follows the range, or undefined if that batch is unreadable. */
  async #nextBatchBytes({ next }: LogRange): Promise<number | undefined> {
    if (next === undefined) return undefined;
    const entry = { first: next, last: next.index, limit: next.position };
    return (await this.#deps.reads.verify(entry).catch(() => [])).at(0)?.bytes;
  }
}
