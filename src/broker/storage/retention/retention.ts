import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { BoundaryStates } from '../../../commitlog/floor/boundary-states.ts';
import type { Boundary } from '../../../commitlog/read/log-facts.ts';
import type { LogSink } from '../../../commitlog/log-sink.ts';
import type { RetentionSettings } from '../../../config/types.ts';
import { toIndex, type Index } from '../../../raft/core/types.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Leader } from '../../../store/leader/leader.ts';
import type { Store } from '../../../store/store.ts';
import { oldestUnconsumed } from '../../../store/queues/unconsumed.ts';
import { ClockFence, type Moment } from './clock-fence.ts';
import {
  nextLegacyFloor,
  nextMove,
  noConsumerBudget,
  type DiskRoom,
  type RetentionView,
} from './retention-policy.ts';
import { Trimmer, type Trims } from './trimmer.ts';
import type { Timeline } from '../../../store/timeline.ts';

const tickMs = 1000;
const segmentsPerMinute = 10;
/** The maximum time for which retention keeps old segments for a follower that is downloading a snapshot (seed). */
const seedHoldMs = 600_000;
/** How long the floor waits for a sweep of MQTT sessions that may be reading from an unresponsive archive. */
const sweepWaitMs = 1000;
const minuteMs = 60_000;
/**
 * Retention logs a warning once it has distrusted the wall clock for this long. A shorter period of distrust is normal when a
 * broker becomes leader after a few minutes without writes.
 */
const doubtWarningMs = 10 * minuteMs;
/** The fraction of the disk's room that one cleanup frees, in addition to what was written since the previous one. */
const cleanupShare = 1 / 16;

interface FloorSession extends Pick<Leader, 'advanceFloor' | 'moveFloor' | 'storePendingAgain'> {
  readonly trims: Trims;
  readonly time: Pick<Leader['time'], 'appliedMs'>;
  readonly sessions?: { readonly backlogs: { roomBytes: number; sweep(): Promise<void> } };
}

interface RetentionDeps {
  readonly clock: Clock;
  readonly log: Pick<CommitLog, 'boundaries' | 'bytesBetween' | 'floor' | 'read' | 'stats'>;
  readonly segmentBytes: number;
  readonly snapshots?: Pick<BoundaryStates, 'bytesAt'>;
  readonly store: Pick<Store, 'log' | 'persistedIndex' | 'queues' | 'state'>;
  readonly settings: RetentionSettings;
  readonly logger: LogSink;
  /** Returns the leader session, through which retention proposes a new floor. Returns undefined if this broker is not the leader. */
  session(): FloorSession | undefined;
  /** Whether a leader is known. Until then, `clock` may not have adopted the broker group's time. */
  hasLeader(): boolean;
  /** Whether the disk has reached its soft limit. */
  spaceShort(): boolean;
  readonly space: DiskRoom & { readonly needsCleanup: boolean; readonly volumeBytes: number };
  /**
   * Returns the highest log index that retention may delete while a follower is receiving a snapshot (seed) or catching up after
   * one. Returns undefined if no follower is doing so.
   */
  neededFrom(): Index | undefined;
  /** Returns the highest log index that the archive no longer needs. @param isUrgent whether the disk is filling up */
  archivedTo?(isUrgent: boolean): number;
}

/**
 * Decides which old log segments to delete. Once a second, the leader evaluates the retention settings, and proposes a new floor
 * through Raft if segments are due for deletion (S9). From data format 7 on, it first trims the messages that nothing holds, and the
 * others move to queue files (S25). In older formats, the floor waits for the oldest unconsumed message.
 */
export class Retention implements Disposable {
  readonly #deps: RetentionDeps;
  readonly #timer: Disposable;
  readonly #trimmer: Trimmer;
  #fence: ClockFence | undefined;
  /** The clock corrections that the fence has accounted for. */
  #timeline: Timeline;
  #hasLed = false;
  #isClosed = false;
  /** The end of the log when the disk last had enough room or the floor last moved. */
  #relievedAt = Infinity;
  #doubt: string | undefined;
  /** Set while retention distrusts the wall clock. Holds the monotonic time at which that began, and whether a warning was logged. */
  #doubted: { readonly sinceMs: number; readonly isLogged: boolean } | undefined;
  /** The newest timestamp that the log held when this broker last was a follower. */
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
    this.#timeline = deps.store.state.timeline;
    this.#allowanceAtMs = deps.clock.monotonicMs();
    this.#trimmer = new Trimmer(deps, () => !this.#isClosed && deps.session() !== undefined);
    this.#timer = deps.clock.every(tickMs, () => this.#tick());
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#timer[Symbol.dispose]();
  }

  /**
   * The reason why this leader distrusts its wall clock and may delay age-based retention. Undefined if the clock is trusted
   * or this broker is not the leader.
   */
  get clockDoubt(): string | undefined {
    return this.#doubt;
  }

  /** Evaluates the retention settings ahead of schedule. */
  hurry(): void {
    this.#tick();
  }

  #tick(): void {
    const { settings, logger } = this.#deps;
    if (this.#fence === undefined && !this.#deps.hasLeader()) return;
    const session = this.#deps.session();
    const now = this.#now();
    const fence = (this.#fence ??= new ClockFence(
      { ...now, storedMs: this.#storedBeforeMs },
      settings.maxAgeMs,
    ));
    if (session !== undefined) this.#followCorrections(fence, now);
    const doubt = fence.doubt(now);
    if (session === undefined) {
      this.#doubt = undefined;
      this.#doubted = undefined;
      this.#relievedAt = Infinity;
      // Once this broker has led, the log may carry its own time, which cannot confirm its clock.
      if (!this.#hasLed && now.storedMs !== this.#storedBeforeMs) fence.compare(now);
      this.#storedBeforeMs = now.storedMs;
      return;
    }
    this.#hasLed = true;
    this.#doubt = doubt;
    this.#logDoubt(now.monotonicMs);
    if (this.#busy) return;
    this.#busy = true;
    const deciding = session.trims.isEnabled
      ? this.#trimAndMove(session, now, fence)
      : this.#decide(session, now);
    deciding
      .catch((error: unknown) => logger.warn({ err: error }, 'the retention check failed'))
      .finally(() => {
        this.#busy = false;
      });
  }

  #followCorrections(fence: ClockFence, now: Moment): void {
    const { timeline } = this.#deps.store.state;
    // A pass in progress still reads the fence. Installing a snapshot replaces even an empty timeline.
    if (timeline === this.#timeline || timeline.isEmpty || this.#busy) return;
    const byMs = this.#timeline.offsetMs - timeline.offsetMs;
    this.#timeline = timeline;
    fence.corrected(now, Math.max(0, byMs));
    if (byMs !== 0)
      this.#deps.logger.warn({ byMs }, 'the clock was corrected; store times follow the new time');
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
      'the clock may be wrong; age-based retention is delayed until it is trusted again',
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

  async #trimAndMove(session: FloorSession, now: Moment, fence: ClockFence): Promise<void> {
    const { log, store, settings, space, segmentBytes } = this.#deps;
    const { maxAgeMs, maxBytes } = settings;
    const { endPosition } = log.stats;
    // A forward jump must not count before the timeline has recorded whether it reverts an earlier correction (S51).
    const appliedMs = session.time.appliedMs();
    const cutoffMs = (ageMs: number): number => Math.min(fence.cutoffMs(now, ageMs), appliedMs - ageMs);
    const floor = await this.#nextMove(now, cutoffMs(maxAgeMs));
    await this.#sweepSessions(session, floor);
    if (floor === undefined && !this.#trimmer.isDue) return;
    const limits = {
      position: (floor ?? store.state.floor).position,
      maxAgeMs,
      noConsumerBytes: noConsumerBudget(space, maxBytes),
      nowMs: fence.trustedMs(now, Infinity),
      cutoffMs,
      timeline: this.#timeline,
    };
    const isUrgent = space.needsCleanup || this.#deps.spaceShort();
    const isTrimmed = await this.#trimmer.trim(session.trims, limits, isUrgent);
    if (floor === undefined || !isTrimmed || !(await this.#trimmer.adoptFloor(session.trims))) return;
    if (!(await storePendingAgain(session, floor.position))) return;
    const segments = log.bytesBetween(log.floor.end, floor.position) / segmentBytes;
    await new Promise((resolve) => session.moveFloor(floor, resolve));
    this.#allowance = Math.max(0, this.#allowance - segments);
    this.#relievedAt = endPosition;
  }

  /** Before the floor moves, MQTT sessions release what they will not receive, so that it is not copied to queue files. */
  async #sweepSessions({ sessions }: FloorSession, floor: Boundary | undefined): Promise<void> {
    if (sessions === undefined) return;
    sessions.backlogs.roomBytes = this.#deps.space.roomBytes;
    if (floor === undefined) return;
    const { clock, store } = this.#deps;
    const waits = [sessions.backlogs.sweep()];
    if (store.state.archive.queueRows.size > 0)
      waits.push(new Promise((end) => clock.after(sweepWaitMs, end)));
    await Promise.race(waits);
  }

  async #nextMove(now: Moment, oldBeforeMs: number): Promise<Boundary | undefined> {
    const { log, store, settings, space, segmentBytes } = this.#deps;
    const [start, end] = [log.floor.end, log.stats.endPosition];
    const isFull = this.#deps.spaceShort();
    const needsCleanup = isFull || space.needsCleanup;
    if (!needsCleanup || this.#relievedAt > end) this.#relievedAt = end;
    // Wait until the segments below the last decided floor have been deleted.
    if (store.state.floor.position > start) return undefined;
    const boundaries = log.boundaries();
    const stepBytes = Math.max(1, space.roomBytes * cleanupShare);
    const writtenBytes = log.bytesBetween(this.#relievedAt, end);
    // A seed may delay a cleanup, but not until sends have to be refused.
    const isUrgent = isFull || writtenBytes > stepBytes;
    return nextMove(settings, {
      boundaries,
      start,
      end,
      oldTo: await this.#oldTo(boundaries, oldBeforeMs),
      oldBytesMax: this.#refillAllowance(now.monotonicMs) * segmentBytes,
      wantedBytes: needsCleanup ? stepBytes + writtenBytes : 0,
      space,
      indexMax: Math.min(
        store.persistedIndex,
        isUrgent ? Infinity : this.#needed(boundaries, now),
        this.#deps.archivedTo?.(needsCleanup) ?? Infinity,
      ),
      pendingBytes: store.state.delays.bytes + store.state.transactions.messages.bytes,
      bytesBetween: (from, to) => log.bytesBetween(from, to),
      snapshotBytesAt: (position) => this.#deps.snapshots?.bytesAt(position),
      pendingBytesBelow: (position) => this.#pendingBytesBelow(position),
    });
  }

  async #decide(session: FloorSession, now: Moment): Promise<void> {
    const { log, store, settings } = this.#deps;
    const boundaries = log.boundaries();
    const [first] = boundaries;
    // Do nothing if the log has only one segment, or if the segments below the last decided floor have not been deleted yet.
    if (first === undefined || store.state.floor.position >= first.position) return;
    if (boundaries.length <= settings.minSegments) return;
    const view = await this.#view(boundaries, now);
    if (nextLegacyFloor(settings, view) === undefined) return;
    const oldest = await oldestUnconsumed(store, first.position);
    const floor = nextLegacyFloor(settings, { ...view, unconsumedFrom: oldest.position });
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
   * `beforeMs`. A segment is old if the next segment's first entry is old.
   */
  async #oldTo(boundaries: readonly Boundary[], beforeMs: number): Promise<number> {
    let oldTo = 0;
    for (const boundary of boundaries) {
      const beganMs = await this.#began(boundary);
      if (beganMs === undefined || this.#timeline.latestMs(boundary.position, beganMs) > beforeMs) break;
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
