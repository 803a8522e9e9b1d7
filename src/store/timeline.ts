import { Reader, Writer } from '../bytes/bytes.ts';

/** The leader records a clock correction once store times differ from the wall clock by more than this. */
export const correctionMsMin = 10_000;
const correctionsMax = 32;

/** A jump of the store times from `fromMs` to `toMs`, at the log entry with this CommitLog position. */
interface Correction {
  readonly position: number;
  readonly fromMs: number;
  readonly toMs: number;
  /** How far the leader's clock is ahead of the store times from this entry on. */
  readonly offsetMs: number;
}

/**
 * The latest clock corrections of a broker group, as an immutable part of the replicated state.
 *
 * Leases, sessions and transactions expire by the leader's clock, which never goes back (R46). Store times follow the wall clock,
 * so setting that clock back opens an offset between the two (S50). The corrections divide the log into periods, and store times
 * are ordered only within a period.
 */
export class Timeline {
  readonly #corrections: readonly Correction[];
  /** How far the leader's clock is ahead of the store times. */
  readonly offsetMs: number;

  constructor(corrections: readonly Correction[] = []) {
    this.#corrections = corrections;
    this.offsetMs = corrections.at(-1)?.offsetMs ?? 0;
  }

  get isEmpty(): boolean {
    return this.#corrections.length === 0;
  }

  with(correction: Correction): Timeline {
    return new Timeline([...this.#corrections, correction].slice(-correctionsMax));
  }

  offsetAt(position: number): number {
    return this.#corrections.findLast((each) => each.position <= position)?.offsetMs ?? 0;
  }

  /**
   * Whether a gap after the newest log entry may come from reverting the latest backward correction.
   * A clock that is set back may be the wrong one, and its return must not count as elapsed time. Mistaking an idle log for
   * that only delays expiry, and only once.
   */
  isReversal(gapMs: number): boolean {
    const before = this.#corrections.findLast(({ offsetMs }) => offsetMs < this.offsetMs - correctionMsMin);
    const backMs = this.offsetMs - (before?.offsetMs ?? 0);
    return backMs > 0 && gapMs > Math.max(correctionMsMin, backMs / 2);
  }

  /**
   * Returns the latest time, on the current clock, at which a record can have been stored (S51). The result never decreases along
   * the log. A store time from a clock that was behind is raised, and no record is newer than a correction that follows it.
   */
  latestMs(position: number, storedMs: number): number {
    let lowestOffsetMs = Infinity;
    let limitMs = Infinity;
    for (const { position: start, toMs, offsetMs } of this.#corrections.toReversed()) {
      lowestOffsetMs = Math.min(lowestOffsetMs, offsetMs);
      const behindMs = offsetMs - lowestOffsetMs;
      if (start <= position) return Math.min(limitMs, storedMs + behindMs);
      limitMs = Math.min(limitMs, toMs + behindMs);
    }
    // If older corrections have been dropped, the store time cannot be interpreted.
    return this.#corrections.length < correctionsMax ? Math.min(limitMs, storedMs) : limitMs;
  }

  /**
   * Whether a record was stored at or after `ms`. If the clock showed that time more than once, the latest occasion counts. The
   * result changes only once along the log, as a binary search requires.
   */
  isSince(ms: number, position: number, storedMs: number): boolean {
    let end = { position: Infinity, fromMs: Infinity };
    for (const start of this.#corrections.toReversed()) {
      if (start.toMs <= ms && ms <= end.fromMs)
        return position >= end.position || (position >= start.position && storedMs >= ms);
      end = start;
    }
    if (ms <= end.fromMs) return position >= end.position || storedMs >= ms;
    return this.latestMs(position, storedMs) >= ms;
  }

  encode(): Buffer {
    const writer = new Writer().varint(this.#corrections.length);
    for (const { position, fromMs, toMs, offsetMs } of this.#corrections)
      writer.varint(position).varint(fromMs).varint(toMs).varint(offsetMs);
    return writer.finish();
  }

  static decode(data: Buffer): Timeline {
    const reader = new Reader(data);
    return new Timeline(
      Array.from({ length: reader.count(4) }, () => ({
        position: reader.varint(),
        fromMs: reader.varint(),
        toMs: reader.varint(),
        offsetMs: reader.varint(),
      })),
    );
  }
}
