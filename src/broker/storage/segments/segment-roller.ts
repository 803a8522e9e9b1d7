import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { BoundaryStates } from '../../../commitlog/floor/boundary-states.ts';
import type { RetentionSettings } from '../../../config/types.ts';
import type { Leader } from '../../../store/leader/leader.ts';
import type { Store } from '../../../store/store.ts';
import {
  segmentAgeMinMs,
  segmentLimits,
  volumeWarning,
  type SegmentConditions,
  type SegmentLimits,
} from './segment-limits.ts';
import { anyError, Tasks, type TaskDeps } from '../../../runtime/tasks.ts';

const tickMs = 1000;

interface SegmentRollerDeps extends TaskDeps {
  readonly log: Pick<CommitLog, 'entryNear' | 'floor' | 'identity' | 'placer' | 'read'>;
  readonly store: Pick<Store, 'segmentHasMessages'>;
  readonly boundaries: Pick<BoundaryStates, 'bytesAt'>;
  readonly space: { readonly roomBytes: number; readonly needsCleanup: boolean };
  readonly retention: RetentionSettings;
  /** Returns the broker group's data format, or undefined if none is recorded. */
  format(): number | undefined;
  /** Returns undefined if this broker is not the leader. */
  leader(): Pick<Leader, 'beginSegment'> | undefined;
}

interface ActiveSegment {
  readonly base: number;
  /** The monotonic time at which this process first saw the segment. */
  readonly seenMs: number;
  /** The timestamp of the segment's first entry, once it has been read. */
  beganMs?: number | undefined;
}

/** Ends the active segment by size, by age and under disk pressure, because retention can delete only sealed segments (S37). */
export class SegmentRoller implements Disposable {
  readonly #deps: SegmentRollerDeps;
  readonly #tasks: Tasks;
  readonly #warnings = new Set<string>();
  #active: ActiveSegment | undefined;
  #snapshotBytes = 0;

  constructor(deps: SegmentRollerDeps) {
    this.#deps = deps;
    this.#tasks = new Tasks(deps);
    this.#tasks
      .every(tickMs, { name: 'the segment roll', retries: anyError, run: () => this.#tick() })
      .hurry();
  }

  /** Does not wait for a check in progress, because its proposal may stay open until the leader resigns. */
  [Symbol.dispose](): void {
    this.#tasks.stop();
  }

  /** Followers also update the size limit, so that it applies to their first entries after an election. */
  #tick(): Promise<void> | void {
    const { clock, log } = this.#deps;
    const { placer } = log;
    if (this.#active?.base !== placer.activeBase)
      this.#active = { base: placer.activeBase, seenMs: clock.monotonicMs() };
    const conditions = this.#conditions();
    const limits = segmentLimits(conditions);
    placer.targetBytes = limits.bytes;
    this.#warn(conditions);
    if (this.#deps.leader() === undefined || !placer.canEndEarly) return;
    return this.#endIfDue(this.#active, limits);
  }

  #conditions(): SegmentConditions {
    const { log, boundaries, retention, space } = this.#deps;
    const { segmentBytes } = log.identity;
    this.#snapshotBytes = boundaries.bytesAt(log.placer.activeBase) ?? this.#snapshotBytes;
    return { segmentBytes, retention, roomBytes: space.roomBytes, snapshotBytes: this.#snapshotBytes };
  }

  #warn(conditions: SegmentConditions): void {
    const { log, logger } = this.#deps;
    const warning = volumeWarning(conditions, {
      format: this.#deps.format(),
      position: log.placer.activeBase,
    });
    if (warning === undefined || this.#warnings.has(warning)) return;
    this.#warnings.add(warning);
    const { roomBytes, segmentBytes, snapshotBytes } = conditions;
    logger.warn({ roomBytes, segmentBytes, snapshotBytes }, warning);
  }

  async #endIfDue(active: ActiveSegment, limits: SegmentLimits): Promise<void> {
    const { log, space } = this.#deps;
    const blocksCleanup = space.needsCleanup && log.floor.end === active.base;
    const isLarge = log.placer.activeBytes >= (blocksCleanup ? limits.bytesUnderPressure : limits.bytes);
    if (!isLarge && !(await this.#isOld(active, limits.ageMs))) return;
    const leader = this.#deps.leader();
    if (leader === undefined || log.placer.activeBase !== active.base) return;
    log.placer.endActive();
    // The next check repeats a proposal that failed.
    await new Promise((resolve) => leader.beginSegment(resolve));
  }

  /**
   * A segment without messages never ends by age. Otherwise retention's own commands would keep an idle broker group writing. A
   * wrong clock is harmless here, because ending a segment deletes nothing.
   */
  async #isOld(active: ActiveSegment, ageMs: number): Promise<boolean> {
    const { clock, store } = this.#deps;
    const observedMs = clock.monotonicMs() - active.seenMs;
    if (observedMs < segmentAgeMinMs || !store.segmentHasMessages) return false;
    if (observedMs >= ageMs) return true;
    active.beganMs ??= await this.#firstTimestamp(active.base);
    return active.beganMs !== undefined && clock.wallMs() - active.beganMs >= ageMs;
  }

  async #firstTimestamp(base: number): Promise<number | undefined> {
    const { log } = this.#deps;
    const first = log.entryNear(base);
    if (first === undefined) return undefined;
    // The log reports and repairs an unreadable entry itself.
    const entries = await log.read(first.index, first.index, 1).catch(() => []);
    return entries.at(0)?.storeTimestampMs;
  }
}
