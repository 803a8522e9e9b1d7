import type { LogView } from './log/log-view.ts';
import { RecentLatency } from './recent-latency.ts';
import type { CoreOptions } from './types.ts';

/** One latency is clearly worse than another if it is this many times as long. Queueing alone causes smaller differences. */
export const slowerFactor = 4;
const hungMsMin = 10_000;

/** Returns the latency above which a write counts as slow. */
export function slowWriteMs({ diskStallMs }: CoreOptions): number {
  return diskStallMs / slowerFactor;
}

/** Distinguishes a slow local disk from a stalled or hung one (R16). */
export class DiskHealth {
  /** How long the disk took for each group of writes, excluding the time that the group was queued. */
  readonly latency = new RecentLatency();
  readonly #log: LogView;
  readonly #options: CoreOptions;
  #writtenAt = -Infinity;
  #syncedAt = -Infinity;
  /** The total duration of the latest series of slow writes. */
  #slowMs = 0;

  constructor(log: LogView, options: CoreOptions) {
    this.#log = log;
    this.#options = options;
  }

  /** Must be called before the log learns of the completed writes. */
  onWritten(now: number): void {
    const ms = Math.min(this.queuedMs(now), now - this.#writtenAt);
    this.latency.add(ms, now);
    this.#slowMs = ms > slowWriteMs(this.#options) ? this.#slowMs + ms : 0;
    this.#writtenAt = now;
  }

  onSynced(now: number): void {
    this.#syncedAt = now;
  }

  /** Returns the age of the oldest pending write, or 0 if none is pending. */
  queuedMs(now: number): number {
    return now - (this.#log.oldestWriteAt ?? now);
  }

  /** Returns how long writes have been pending while the disk has completed nothing. */
  waitMs(now: number): number {
    return Math.min(this.queuedMs(now), now - this.#writtenAt, now - this.#syncedAt);
  }

  /** Whether one pending write, or a series of slow writes, has taken longer than `diskStallMs`. */
  isSlow(now: number): boolean {
    const seriesMs = this.latency.peakMs(now) > 0 ? this.#slowMs : 0;
    return Math.max(this.queuedMs(now), seriesMs) > this.#options.diskStallMs;
  }

  /** Whether the disk is hung, or has completed nothing for `diskStallMs` and for much longer than its recent writes took. */
  isStalled(now: number): boolean {
    const expectedMs = Math.max(this.#options.diskStallMs, slowerFactor * this.latency.peakMs(now));
    return this.waitMs(now) > expectedMs || this.isHung(now);
  }

  isHung(now: number): boolean {
    return this.waitMs(now) > Math.max(hungMsMin, this.#options.diskStallMs);
  }
}
