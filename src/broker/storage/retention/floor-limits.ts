import type { Boundary } from '../../../commitlog/read/log-facts.ts';
import { toIndex } from '../../../raft/core/types.ts';
import type { Moment } from './clock-fence.ts';
import type { Timeline } from '../../../store/timeline.ts';
import type { RetentionDeps } from './context.ts';

const segmentsPerMinute = 10;
/** The maximum time for which retention keeps old segments for a follower that is downloading a snapshot (seed). */
const seedHoldMs = 600_000;
const minuteMs = 60_000;

/** The limits on moving the floor that apply in every data format: the segments' age, the deletion rate and running seeds. */
export class FloorLimits {
  readonly #deps: RetentionDeps;
  /** How many segments retention may delete now. This is a token bucket that refills at `segmentsPerMinute`. */
  #allowance = segmentsPerMinute;
  #allowanceAtMs: number;
  #heldSinceMs: number | undefined;
  /** A cache of the timestamp of each segment's first entry, keyed by the segment's start position. */
  readonly #beganMs = new Map<number, number>();

  constructor(deps: RetentionDeps) {
    this.#deps = deps;
    this.#allowanceAtMs = deps.clock.monotonicMs();
  }

  /** Counts deleted segments toward the rate limit. A cleanup may exceed the limit, and the excess is not carried over. */
  spendAllowance(segments: number): void {
    this.#allowance = Math.max(0, this.#allowance - segments);
  }

  pendingBytesBelow(position: number): number {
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
  async oldTo(boundaries: readonly Boundary[], beforeMs: number, timeline: Timeline): Promise<number> {
    let oldTo = 0;
    for (const boundary of boundaries) {
      const beganMs = await this.#began(boundary);
      if (beganMs === undefined || timeline.latestMs(boundary.position, beganMs) > beforeMs) break;
      oldTo = boundary.position;
    }
    return oldTo;
  }

  refillAllowance(monotonicMs: number): number {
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
  needed(boundaries: readonly Boundary[], { monotonicMs }: Moment): number {
    const needed = this.#deps.neededFrom();
    if (needed === undefined || needed >= (boundaries.at(-1)?.index ?? 0)) {
      this.#heldSinceMs = undefined;
      return Number.MAX_SAFE_INTEGER;
    }
    this.#heldSinceMs ??= monotonicMs;
    return monotonicMs - this.#heldSinceMs > seedHoldMs ? Number.MAX_SAFE_INTEGER : needed;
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
}
