import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { toIndex, type NodeId } from '../../raft/core/types.ts';
import { mark } from '../../marks/marks.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { delay, type Clock } from '../../runtime/clock.ts';
import { isDiskError, isLostSector } from '../../runtime/disk-error.ts';
import { chainAt, parseBatches, previousChainAt, type Damage } from '../format/batch.ts';
import type { LogFacts } from '../read/log-facts.ts';
import type { LogReads } from '../read/log-reads.ts';
import type { LogSink } from '../log-sink.ts';
import { rangeAt, type LogRange } from '../read/log-range.ts';
import { LogScrub } from './log-scrub.ts';
import type { DataDir } from '../format/paths.ts';
import { splice } from './splice.ts';

/** The result of verifying a range of log entries. `unreadable` means that a disk error occurred, so the data may still be intact. */
type RangeState =
  { readonly state: 'whole' } | { readonly state: 'damaged' | 'unreadable'; readonly why: string };

/** Another replica's bytes for `part`, which is a damaged range or its beginning. */
interface Copy {
  readonly part: LogRange;
  readonly bytes: Buffer;
}

const firstPauseMs = 250;
const longestPauseMs = 30_000;
/** After this many consecutive failed requests, a repair abandons a partly finished download and tries the next replica. */
const failuresMax = 5;

/** Provides intact copies of damaged entries from other replicas. */
export interface RepairSource {
  /** Returns the replicas to fetch from, the most promising first. */
  peers(): readonly NodeId[];
  /**
   * Fetches verified bytes of committed entries from a replica's log, starting at a CommitLog position. The result is empty if
   * the position is after the last batch of its segment.
   */
  readonly fetch: (
    peer: NodeId,
    place: { readonly position: number; readonly bytes: number },
    signal: AbortSignal,
  ) => Promise<Buffer>;
  /**
   * Called when entries are found to be damaged or unreadable, so that this broker can hand leadership to another replica. It is
   * called again before each retry, as long as the damaged range has uncommitted entries.
   */
  readonly onUnreadable: () => void;
  /** Called when no damaged or unreadable entries remain. */
  readonly onRepaired?: () => void;
}

interface LogRepairDeps extends DataDir {
  readonly clock: Clock;
  readonly logger: LogSink;
  readonly facts: LogFacts;
  readonly reads: LogReads;
  readonly commit: () => number;
  /** Called when a write or sync fails, after which the log is unusable. */
  readonly onFailed: (error: Error) => void;
}

/** Statistics since the log was opened. */
interface RepairStats {
  /** The number of log ranges (runs of entries) that were found damaged. `repaired` counts how many of them were repaired. */
  readonly found: number;
  readonly repaired: number;
  /** The number of log ranges (runs of entries) that are damaged and not repaired yet. */
  readonly damaged: number;
  /** The number of log ranges (runs of entries) that are currently unreadable because of disk errors. */
  readonly unreadable: number;
  readonly scrubbedBytes: number;
}

/**
 * Repairs damaged log entries. When a read fails, this class verifies the range of entries around the failed position. If the
 * range is damaged, the class overwrites it with a copy from another replica.
 *
 * The copy must be identical to the original bytes, which the log's hash chain proves. The expected hash comes from the header of
 * the first entry after the range. If the range is at the end of the log, the hash comes from memory.
 */
export class LogRepair {
  readonly #deps: LogRepairDeps;
  readonly #abort = new AbortController();
  /** The start positions of the log ranges (runs of entries) that still have to be verified or repaired. */
  readonly #suspects = new Set<number>();
  /** The start positions of the log ranges (runs of entries) that are confirmed to be damaged. */
  readonly #damaged = new Set<number>();
  /** The start positions of the log ranges (runs of entries) that are unreadable because of disk errors. */
  readonly #unreadable = new Set<number>();
  /** The start positions of the damaged log ranges whose failed repair was already logged. This set prevents repeated log lines. */
  readonly #failureLogged = new Set<number>();
  #source: RepairSource | undefined;
  #scrub: LogScrub | undefined;
  #running: Promise<void> | undefined;
  #wake = new AbortController();
  #found = 0;
  #repaired = 0;

  constructor(deps: LogRepairDeps) {
    this.#deps = deps;
  }

  get stats(): RepairStats {
    return {
      found: this.#found,
      repaired: this.#repaired,
      damaged: this.#damaged.size,
      unreadable: this.#unreadable.size,
      scrubbedBytes: this.#scrub?.scrubbedBytes ?? 0,
    };
  }

  /**
   * Starts repairing damaged entries with copies from `source`, and starts the scrubber, which searches full segments for damage.
   * @param scrubBytesPerSecond the scrubber's read rate, or 0 to disable the scrubber
   */
  start(source: RepairSource, scrubBytesPerSecond: number): void {
    this.#source = source;
    this.#run();
    if (scrubBytesPerSecond === 0) return;
    const check = (range: LogRange): Promise<boolean> => this.#check(range);
    this.#scrub = new LogScrub({ ...this.#deps, check, bytesPerSecond: scrubBytesPerSecond });
  }

  /**
   * Reports a failed read at a CommitLog position. The surrounding entries are then verified in the background, and repaired if
   * needed.
   */
  suspect(position: number): void {
    const range = rangeAt(this.#deps.facts, position);
    if (range === undefined || this.#suspects.has(range.first.position)) return;
    this.#suspects.add(range.first.position);
    this.#wake.abort();
    this.#run();
  }

  /** Verifies the suspect ranges without further delay, so that those below a new floor no longer count as damaged. */
  recheck(): void {
    this.#wake.abort();
  }

  async close(): Promise<void> {
    this.#abort.abort();
    this.#wake.abort();
    await this.#scrub?.close();
    await this.#running;
  }

  /** Verifies a range of entries and returns whether it is intact. If it is not, schedules the range for repair. */
  async #check(range: LogRange): Promise<boolean> {
    const { state } = await this.#inspect(range);
    if (state !== 'whole') this.suspect(range.first.position);
    return state === 'whole';
  }

  #run(): void {
    const source = this.#source;
    if (source === undefined || this.#running !== undefined || this.#abort.signal.aborted) return;
    if (this.#suspects.size === 0) return;
    this.#running = this.#rounds(source)
      .catch((error: unknown) => this.#deps.onFailed(toError(error)))
      .finally(() => {
        this.#running = undefined;
      });
  }

  async #rounds(source: RepairSource): Promise<void> {
    let pauseMs = firstPauseMs;
    while (this.#suspects.size > 0) {
      const before = this.#suspects.size;
      // Repair the last range first, because each repair needs a hash from the following range, which must already be intact.
      for (const position of [...this.#suspects].toSorted((a, b) => b - a)) {
        if (this.#abort.signal.aborted) return;
        await this.#process(position, source);
      }
      if (this.#suspects.size === 0) return source.onRepaired?.();
      pauseMs = this.#suspects.size === before ? Math.min(2 * pauseMs, longestPauseMs) : firstPauseMs;
      this.#wake = new AbortController();
      await delay(this.#deps.clock, pauseMs, this.#wake.signal);
      if (this.#abort.signal.aborted) return;
    }
  }

  async #process(position: number, source: RepairSource): Promise<void> {
    const range = rangeAt(this.#deps.facts, position);
    if (range?.first.position !== position) return this.#forget(position);
    const result = await this.#inspect(range);
    if (result.state === 'whole') return this.#forget(position);
    if (result.state === 'unreadable') return this.#markUnreadable(range, result.why, source);
    this.#unreadable.delete(position);
    const isNew = !this.#damaged.has(position);
    if (isNew) {
      this.#found += 1;
      this.#damaged.add(position);
      this.#report(range, result.why);
    }
    // This broker may have won an election since it found the damage, and cannot replicate the entries that it has yet to commit.
    if (isNew || range.last > this.#deps.commit()) source.onUnreadable();
    await this.#repair(range, source);
  }

  /**
   * Records that a disk error prevents reading a range of entries. The data may be intact, so the range is not overwritten. It is
   * verified again later.
   */
  #markUnreadable({ first, last }: LogRange, why: string, source: RepairSource): void {
    const isFirst = this.#unreadable.size === 0;
    this.#unreadable.add(first.position);
    if (!isFirst) return;
    this.#deps.logger.error(
      { position: first.position, first: first.index, last, why },
      'a disk error prevents reading stored entries; the broker leaves them unchanged and will retry',
    );
    source.onUnreadable();
  }

  #forget(position: number): void {
    this.#suspects.delete(position);
    this.#unreadable.delete(position);
    this.#damaged.delete(position);
    this.#failureLogged.delete(position);
  }

  #report({ first, last }: LogRange, damage: string): void {
    this.#deps.logger.error(
      { position: first.position, first: first.index, last, why: damage },
      'stored entries are damaged; the broker will not serve them until it has fetched them from another replica',
    );
  }

  async #inspect(range: LogRange): Promise<RangeState> {
    const { reads } = this.#deps;
    // These entries are not on disk yet and are served from memory.
    if (reads.onDisk < range.writtenAt) return { state: 'whole' };
    try {
      const why = endDamage(range, await reads.verify(range));
      return why === undefined ? { state: 'whole' } : { state: 'damaged', why };
    } catch (error) {
      const why = toError(error).message;
      return { state: isDiskError(error) && !isLostSector(error) ? 'unreadable' : 'damaged', why };
    }
  }

  async #repair(range: LogRange, source: RepairSource): Promise<void> {
    const { first, last } = range;
    const commit = this.#deps.commit();
    if (first.index > commit || (await this.#chainOf(range)) === undefined) return;
    const reasons: string[] = [];
    for (const peer of source.peers()) {
      const copy = await this.#fetch(range, peer, source)
        .then((bytes) => (last > commit ? committedPart(range, bytes, commit) : { part: range, bytes }))
        .catch((error: unknown) => void reasons.push(toError(error).message));
      if (copy === undefined) continue;
      const problem = await this.#problemOf(copy, range);
      if (problem === undefined) return this.#splice(range, copy.bytes);
      reasons.push(`${peer}: ${problem}`);
    }
    if (this.#abort.signal.aborted || this.#failureLogged.has(first.position)) return;
    this.#failureLogged.add(first.position);
    this.#deps.logger.error(
      { position: first.position, first: first.index, last, reasons },
      'could not fetch the damaged entries from any replica; if all copies are lost, an operator must intervene',
    );
  }

  /** Returns the reason why a copy cannot repair `range`, or undefined if it can. */
  async #problemOf({ part, bytes }: Copy, range: LogRange): Promise<string | undefined> {
    const rest =
      part.last < range.last && part.next !== undefined ? { ...range, first: part.next } : undefined;
    const isRestWhole = rest === undefined || (await this.#inspect(rest)).state === 'whole';
    const chain = isRestWhole ? await this.#chainOf(part) : undefined;
    return chain === undefined
      ? `the damage continues after entry ${part.last}`
      : mismatch(bytes, part, chain);
  }

  /**
   * Returns the hash chain value that a repaired range must end with. The value is read from the header of the first entry after
   * the range. Returns undefined if that entry is damaged too and must be repaired first.
   */
  async #chainOf(range: LogRange): Promise<Buffer | undefined> {
    const { next, endChain } = range;
    if (next === undefined) return endChain;
    try {
      const [batch] = await this.#deps.reads.verify({ first: next, last: next.index, limit: next.position });
      if (batch !== undefined) return previousChainAt(batch.data);
    } catch {
      // The error is logged when the next entry's range is checked.
    }
    this.#suspects.add(next.position);
    return undefined;
  }

  /**
   * Downloads a range of entries from a replica, in several requests if necessary. After a failed request, the download resumes
   * where it stopped. If each failure restarted the download, a large range might never arrive over a bad network.
   */
  async #fetch(range: LogRange, peer: NodeId, source: RepairSource): Promise<Buffer> {
    const { signal } = this.#abort;
    const parts: Buffer[] = [];
    let failures = 0;
    for (let { position } = range.first; position < range.limit;) {
      const bytes = range.limit - position;
      try {
        const part = await source.fetch(peer, { position, bytes }, signal);
        if (part.length === 0) break;
        parts.push(part);
        position += part.length;
        failures = 0;
      } catch (error) {
        // The replica has served all of its committed entries.
        if (range.last > this.#deps.commit() && FlotillaError.is(error, 'INVALID_ARGUMENT')) break;
        failures += 1;
        if (parts.length === 0 || failures === failuresMax || signal.aborted) throw error;
        await delay(this.#deps.clock, firstPauseMs, signal);
      }
    }
    return Buffer.concat(parts);
  }

  async #splice(range: LogRange, bytes: Buffer): Promise<void> {
    const { logger, facts } = this.#deps;
    const { position } = range.first;
    await splice(this.#deps, { position, bytes, segmentBytes: facts.segmentBytes });
    if ((await this.#inspect(range)).state !== 'whole') return;
    this.#forget(position);
    this.#repaired += 1;
    mark('repairedFromReplica');
    logger.warn({ position, first: range.first.index, last: range.last }, 'repaired damaged entries');
  }
}

/**
 * Limits a copy of `range` to its committed entries, because no replica serves the others. Waiting for their commit could deadlock,
 * because a leader reads them from the start of the range when it replicates them.
 */
function committedPart(range: LogRange, bytes: Buffer, commit: number): Copy {
  const batches = parseBatches(bytes).filter(({ index }) => index <= commit);
  const last = batches.at(-1);
  if (last === undefined) return { part: range, bytes: Buffer.alloc(0) };
  const next = { index: toIndex(last.index + 1), position: last.offset + last.bytes };
  const part = { ...range, last: last.index, limit: next.position, next };
  return { part, bytes: Buffer.concat(batches.map(({ data }) => data)) };
}

/** Checks that the batches read from disk reach the range's last entry. Returns the problem, or undefined if there is none. */
function endDamage(range: LogRange, batches: readonly BatchInfo[]): Damage {
  const last = batches.at(-1);
  if (last?.index !== range.last) return `entries after ${last?.index ?? 'the first'} are missing`;
  const ends = range.next !== undefined || chainAt(last.data).equals(range.endChain);
  return ends ? undefined : 'hash chain does not match the end of the log';
}

/**
 * Checks that bytes fetched from another replica are exactly the entries of `range`, and that they end with the hash chain value
 * `chain`. Returns the problem, or undefined if there is none.
 */
function mismatch(bytes: Buffer, range: LogRange, chain: Buffer): string | undefined {
  try {
    const batches = parseBatches(bytes);
    const last = batches.at(-1);
    let { position } = range.first;
    for (const batch of batches) {
      if (batch.offset !== position) return `entry ${batch.index} is for another position`;
      position += batch.bytes;
    }
    if (batches[0]?.index !== range.first.index || last?.index !== range.last)
      return 'received different entries than requested';
    return chainAt(last.data).equals(chain) ? undefined : 'the hash chain does not match';
  } catch (error) {
    return toError(error).message;
  }
}
