/**
 * The assumed maximum clock drift: the server's clock runs at most 0.1 % faster than the client's. NTP adjusts the speed of each
 * clock by at most 0.05 %.
 */
const driftMax = 0.001;

/**
 * Measures the extra network delay of each frame from a client, relative to the fastest frame on the same stream. The client's
 * and the server's clocks do not need to be synchronized.
 */
export class TransitDelay {
  /**
   * The minimum of `arrival time - send time` over the stream's frames so far. The two times come from different clocks, so this
   * value is the fastest transit time plus the offset between the clocks.
   */
  #baselineMs = Number.POSITIVE_INFINITY;
  #measuredMs = 0;

  /**
   * Returns how many ms longer this frame was in transit than the stream's fastest frame.
   * @param sentMs the send time on the client's monotonic clock
   * @param nowMs the arrival time on the monotonic clock of this process
   */
  measure(sentMs: number, nowMs: number): number {
    const driftMs = (nowMs - this.#measuredMs) * driftMax;
    this.#measuredMs = nowMs;
    this.#baselineMs = Math.min(this.#baselineMs + driftMs, nowMs - sentMs);
    return nowMs - sentMs - this.#baselineMs;
  }
}
