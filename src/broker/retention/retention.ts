import type { CommitLog } from '../../commitlog/commit-log.ts';
import type { Boundary } from '../../commitlog/read/log-facts.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import type { RetentionSettings } from '../../config/types.ts';
import { toIndex, type Index } from '../../raft/core/types.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { LeaderSession } from '../../store/leader/session.ts';
import type { Store } from '../../store/store.ts';
import { oldestUnconsumed } from '../../store/queues/unconsumed.ts';
import { ClockFence, type Moment } from './clock-fence.ts';
import { nextFloor, type RetentionView } from './retention-policy.ts';

const tickMs = 1000;
const segmentsPerMinute = 10;
/** The maximum time for which retention keeps old segments for a follower that is downloading a snapshot (seed). */
const seedHoldMs = 600_000;
const minuteMs = 60_000;
/**
 * Retention logs a warning once it has distrusted the wall clock for this long. A shorter period of distrust is normal when a
 * broker becomes leader after a few minutes without writes.
 */
const doubtWarningMs = 10 * minuteMs;

type FloorSession = Pick<LeaderSession, 'advanceFloor' | 'storePendingAgain'>;

interface RetentionDeps {
  readonly clock: Clock;
  readonly log: Pick<CommitLog, 'boundaries' | 'floor' | 'read' | 'stats'>;
  readonly segmentBytes: number;
  readonly store: Pick<Store, 'log' | 'persistedIndex' | 'queues' | 'state'>;
  readonly settings: RetentionSettings;
  readonly logger: LogSink;
  /** Returns the leader session, through which retention proposes a new floor. Returns undefined if this broker is not the leader. */
  session(): FloorSession | undefined;
  spaceShort(): boolean;
  /**
   * Returns the highest log index that retention may delete while a follower is receiving a snapshot (seed) or catching up after
   * one. Returns undefined if no follower is doing so.
   */
  neededFrom(): Index | undefined;
}

/**
 * Decides which old log segments to delete. Once a second, the leader evaluates the retention settings, and proposes a new floor
 * through Raft if segments are due for deletion (S9).
 */
export class Retention implements Disposable {
  readonly #deps: RetentionDeps;
  readonly #timer: Disposable;
  #fence: ClockFence | undefined;
  #doubt: string | undefined;
  /** Set while retention distrusts the wall clock. Holds the monotonic time at which that began, and whether a warning was logged. */
  #doubted: { readonly sinceMs: number; readonly isLogged: boolean } | undefined;
  /** The newest timestamp that the log held before this broker became leader. */
  #storedBeforeMs: number;
  #busy = false;
  /** How many segments retention may delete now. This is a token bucket that refills at `segmentsPerMinute`. */
  #allowance = segmentsPerMinute;
  #allowanceAtMs: number;
  #heldSinceMs: number | undefined;
  #waitsFor = '';
  /** A cache of the timestamp of each segment's first entry, keyed by the segment's start position. */
  readonly #beganMs = new Map<number, number>();

  constructor(deps: RetentionDeps) {
    this.#deps = deps;
    this.#storedBeforeMs = deps.store.state.lastTimestampMs;
    this.#allowanceAtMs = deps.clock.monotonicMs();
    this.#timer = deps.clock.every(tickMs, () => this.#tick());
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }

  /**
   * The reason why this leader distrusts its wall clock and has suspended age-based retention. Undefined if the clock is trusted
   * or this broker is not the leader.
   */
  get clockDoubt(): string | undefined {
    return this.#doubt;
  }

  #tick(): void {
    const { settings, logger } = this.#deps;
    const session = this.#deps.session();
    const now = this.#now();
    if (session === undefined) {
      this.#fence = undefined;
      this.#doubt = undefined;
      this.#doubted = undefined;
      this.#storedBeforeMs = now.storedMs;
      return;
    }
    this.#fence ??= new ClockFence({ ...now, storedMs: this.#storedBeforeMs }, settings.maxAgeMs);
    this.#doubt = this.#fence.doubt(now);
    this.#logDoubt(now.monotonicMs);
    if (this.#busy) return;
    this.#busy = true;
    this.#decide(session, now)
      .catch((error: unknown) => logger.warn({ err: error }, 'the retention check failed'))
      .finally(() => {
        this.#busy = false;
      });
  }

  #logDoubt(nowMs: number): void {
    const { logger } = this.#deps;
    const doubt = this.#doubt;
    if (doubt === undefined) {
      if (this.#doubted?.isLogged === true)
        logger.info({}, 'the clock is trusted again; age-based retention has resumed');
      this.#doubted = undefined;
      return;
    }
    const { sinceMs, isLogged } = (this.#doubted ??= { sinceMs: nowMs, isLogged: false });
    if (isLogged || nowMs - sinceMs < doubtWarningMs) return;
    this.#doubted = { sinceMs, isLogged: true };
    logger.warn(
      { doubt },
      'the clock may be wrong; age-based retention is suspended until it is trusted again',
    );
  }

  #now(): Moment {
    const { clock, store } = this.#deps;
    return {
      wallMs: clock.wallMs(),
      monotonicMs: clock.monotonicMs(),
      storedMs: store.state.lastTimestampMs,
    };
  }

  async #decide(session: FloorSession, now: Moment): Promise<void> {
    const { log, store, settings } = this.#deps;
    const boundaries = log.boundaries();
    const [first] = boundaries;
    // Do nothing if the log has only one segment, or if the segments below the last decided floor have not been deleted yet.
    if (first === undefined || store.state.floor.position >= first.position) return;
    if (boundaries.length <= settings.minSegments) return;
    const view = await this.#view(boundaries, now);
    if (nextFloor(settings, view) === undefined) return;
    const oldest = await oldestUnconsumed(store, first.position);
    const floor = nextFloor(settings, { ...view, unconsumedFrom: oldest.position });
    this.#logWait(floor === undefined ? `${oldest.group} on ${oldest.topic}` : '');
    if (floor === undefined) return;
    if (!(await storePendingAgain(session, floor.position))) return;
    await propose(session, floor);
    this.#allowance -= boundaries.indexOf(floor) + 1;
  }

  async #view(boundaries: readonly Boundary[], now: Moment): Promise<RetentionView> {
    const { log, store, segmentBytes, settings } = this.#deps;
    const short = this.#deps.spaceShort();
    const oldBeforeMs = this.#doubt === undefined ? now.wallMs - settings.maxAgeMs : -Infinity;
    return {
      boundaries,
      segmentBytes,
      end: log.stats.endPosition,
      oldTo: await this.#oldTo(boundaries, oldBeforeMs),
      spaceShort: short,
      segmentsMax: short ? Number.MAX_SAFE_INTEGER : this.#refillAllowance(now.monotonicMs),
      indexMax: Math.min(
        store.persistedIndex,
        short ? Number.MAX_SAFE_INTEGER : this.#needed(boundaries, now),
      ),
      unconsumedFrom: Number.MAX_SAFE_INTEGER,
      pendingBytes: store.state.delays.bytes + store.state.transactions.messages.bytes,
      oldestPendingBytes: short ? this.#pendingBytesBelow(boundaries[0]?.position ?? 0) : Infinity,
    };
  }

  #pendingBytesBelow(position: number): number {
    const { delays, transactions } = this.#deps.store.state;
    let bytes = 0;
    for (const pending of [delays, transactions.messages])
      for (const slot of pending.below(position)) bytes += pending.bytesAt(slot);
    return bytes;
  }

  /**
   * Returns the CommitLog position up to which all segments are old, which means that they have no entry newer than the time
   * `beforeMs`. Timestamps in the log never decrease, so a segment is old if the next segment's first entry is old.
   */
  async #oldTo(boundaries: readonly Boundary[], beforeMs: number): Promise<number> {
    let oldTo = 0;
    for (const boundary of boundaries) {
      const beganMs = await this.#began(boundary);
      if (beganMs === undefined || beganMs > beforeMs) break;
      oldTo = boundary.position;
    }
    return oldTo;
  }

  async #began({ index, position }: Boundary): Promise<number | undefined> {
    const known = this.#beganMs.get(position);
    if (known !== undefined) return known;
    const entry = toIndex(index + 1);
    const [batch] = await this.#deps.log.read(entry, entry, 1);
    if (batch === undefined) return undefined;
    for (const old of this.#beganMs.keys()) if (old < this.#deps.log.floor.end) this.#beganMs.delete(old);
    this.#beganMs.set(position, batch.storeTimestampMs);
    return batch.storeTimestampMs;
  }

  #refillAllowance(monotonicMs: number): number {
    const more = ((monotonicMs - this.#allowanceAtMs) * segmentsPerMinute) / minuteMs;
    this.#allowance = Math.min(segmentsPerMinute, this.#allowance + more);
    this.#allowanceAtMs = monotonicMs;
    return Math.floor(this.#allowance);
  }

  /**
   * Returns the highest log index that can be deleted without breaking a running snapshot transfer (seed) to a follower. A
   * transfer holds back retention for at most `seedHoldMs`, because the log would otherwise grow without bound. A transfer that
   * takes longer must start over.
   */
  #needed(boundaries: readonly Boundary[], { monotonicMs }: Moment): number {
    const needed = this.#deps.neededFrom();
    if (needed === undefined || needed >= (boundaries.at(-1)?.index ?? 0)) {
      this.#heldSinceMs = undefined;
      return Number.MAX_SAFE_INTEGER;
    }
    this.#heldSinceMs ??= monotonicMs;
    return monotonicMs - this.#heldSinceMs > seedHoldMs ? Number.MAX_SAFE_INTEGER : needed;
  }

  #logWait(waitsFor: string): void {
    if (waitsFor === this.#waitsFor) return;
    this.#waitsFor = waitsFor;
    if (waitsFor !== '')
      this.#deps.logger.info(
        { waitsFor },
        'old segments are kept because a consumer group or session has not consumed them',
      );
  }
}

/**
 * Copies the delayed messages and open transactions that are stored below the CommitLog position `below` to the end of the log.
 * Returns whether all of the copies are safely stored.
 */
function storePendingAgain(session: FloorSession, below: number): Promise<boolean> {
  return new Promise((resolve) => session.storePendingAgain(below, resolve));
}

/** Proposes a new log floor through Raft. Resolves when the proposal has been committed or has failed. */
function propose(session: FloorSession, floor: Boundary): Promise<void> {
  return new Promise((resolve) => session.advanceFloor(floor, () => resolve()));
}
