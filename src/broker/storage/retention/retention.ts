import type { Boundary } from '../../../commitlog/read/log-facts.ts';
import { ClockObserver, type TrustedTime } from './clock-fence.ts';
import { nextMove, noConsumerBudget } from './retention-policy.ts';
import { Trimmer } from './trimmer.ts';
import { anyError, Tasks, type Task } from '../../../runtime/tasks.ts';
import { storePendingAgain, type FloorLeader, type RetentionDeps } from './context.ts';
import { FloorLimits } from './floor-limits.ts';
import { LegacyRetention } from './legacy-retention.ts';

const tickMs = 1000;
/** How long the floor waits for a sweep of MQTT sessions that may be reading from an unresponsive archive. */
const sweepWaitMs = 1000;
/** The fraction of the disk's room that one cleanup frees, in addition to what was written since the previous one. */
const cleanupShare = 1 / 16;

/**
 * Decides which old log segments to delete. Once a second, the leader evaluates the retention settings, and proposes a new floor
 * through Raft if segments are due for deletion (S9). From data format 7 on, it first trims the messages that nothing holds, and the
 * others move to queue files (S25). `LegacyRetention` serves the older formats.
 */
export class Retention implements Disposable {
  readonly #deps: RetentionDeps;
  readonly #tasks: Tasks;
  readonly #task: Task;
  readonly #clocks: ClockObserver;
  readonly #limits: FloorLimits;
  readonly #legacy: LegacyRetention;
  readonly #trimmer: Trimmer;
  /** The end of the log when the disk last had enough room or the floor last moved. */
  #relievedAt = Infinity;

  constructor(deps: RetentionDeps) {
    this.#deps = deps;
    const tasks = (this.#tasks = new Tasks(deps));
    const policy = { name: 'the retention check', retries: anyError };
    this.#clocks = new ClockObserver(deps);
    this.#limits = new FloorLimits(deps);
    this.#legacy = new LegacyRetention(deps, this.#limits);
    this.#trimmer = new Trimmer(
      { ...deps, onFailure: tasks.failureHandler({ ...policy, name: 'the retention check of a topic' }) },
      () => !tasks.signal.aborted && deps.leader() !== undefined,
    );
    this.#task = tasks.every(tickMs, { ...policy, run: () => this.#check() });
    // A slow retention check must not hide a clock jump from the operator.
    tasks.every(tickMs, { name: 'the clock check', run: () => this.#clocks.refreshDoubt() });
  }

  /** Does not wait for a check in progress, because its proposal may stay open until the leader resigns. */
  [Symbol.dispose](): void {
    this.#tasks.stop();
  }

  /**
   * The reason why this leader distrusts its wall clock and may delay age-based retention. Undefined if the clock is trusted
   * or this broker is not the leader.
   */
  get clockDoubt(): string | undefined {
    return this.#clocks.doubt;
  }

  /** Evaluates the retention settings ahead of schedule. */
  hurry(): void {
    this.#task.hurry();
  }

  #check(): Promise<void> | void {
    const leader = this.#deps.leader();
    const time = this.#clocks.observe(leader !== undefined);
    if (leader !== undefined && time !== undefined)
      return leader.trims.isEnabled ? this.#trimAndMove(leader, time) : this.#legacy.run(leader, time);
    this.#relievedAt = Infinity;
  }

  async #trimAndMove(leader: FloorLeader, time: TrustedTime): Promise<void> {
    const { now, fence, timeline } = time;
    const { log, store, settings, space, segmentBytes } = this.#deps;
    const { maxAgeMs, maxBytes } = settings;
    const { endPosition } = log.stats;
    // A forward jump must not count before the timeline has recorded whether it reverts an earlier correction (S51).
    const appliedMs = leader.time.appliedMs();
    const cutoffMs = (ageMs: number): number => Math.min(fence.cutoffMs(now, ageMs), appliedMs - ageMs);
    const floor = await this.#nextMove(time, cutoffMs(maxAgeMs));
    await this.#sweepSessions(leader, floor);
    if (floor === undefined && !this.#trimmer.isDue) return;
    const limits = {
      position: (floor ?? store.state.floor).position,
      maxAgeMs,
      noConsumerBytes: noConsumerBudget(space, maxBytes),
      nowMs: fence.trustedMs(now, Infinity),
      cutoffMs,
      timeline,
    };
    const isUrgent = space.needsCleanup || this.#deps.spaceShort();
    const isTrimmed = await this.#trimmer.trim(leader.trims, limits, isUrgent);
    if (floor === undefined || !isTrimmed || !(await this.#trimmer.adoptFloor(leader.trims))) return;
    if (!(await storePendingAgain(leader, floor.position))) return;
    const segments = log.bytesBetween(log.floor.end, floor.position) / segmentBytes;
    await new Promise((resolve) => leader.moveFloor(floor, resolve));
    this.#limits.spendAllowance(segments);
    this.#relievedAt = endPosition;
  }

  /** Before the floor moves, MQTT sessions release what they will not receive, so that it is not copied to queue files. */
  async #sweepSessions({ sessions }: FloorLeader, floor: Boundary | undefined): Promise<void> {
    if (sessions === undefined || floor === undefined) return;
    const { clock, store } = this.#deps;
    const waits = [sessions.backlogs.sweep()];
    if (store.state.archive.queueRows.size > 0)
      waits.push(new Promise((end) => clock.after(sweepWaitMs, end)));
    await Promise.race(waits);
  }

  async #nextMove({ now, timeline }: TrustedTime, oldBeforeMs: number): Promise<Boundary | undefined> {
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
      oldTo: await this.#limits.oldTo(boundaries, oldBeforeMs, timeline),
      oldBytesMax: this.#limits.refillAllowance(now.monotonicMs) * segmentBytes,
      wantedBytes: needsCleanup ? stepBytes + writtenBytes : 0,
      space,
      indexMax: Math.min(
        store.persistedIndex,
        isUrgent ? Infinity : this.#limits.needed(boundaries, now),
        this.#deps.archivedTo?.(needsCleanup) ?? Infinity,
      ),
      pendingBytes: store.state.delays.bytes + store.state.transactions.messages.bytes,
      bytesBetween: (from, to) => log.bytesBetween(from, to),
      snapshotBytesAt: (position) => this.#deps.snapshots?.bytesAt(position),
      pendingBytesBelow: (position) => this.#limits.pendingBytesBelow(position),
    });
  }
}
