/**
 * The largest fraction by which the server's clock is assumed to run faster than the client's. NTP slews each of the two clocks
 * by at most 0.05 %.
 */
const driftMax = 0.001;

/**
 * Measures how much longer a frame took to travel from the client than the fastest frame on the same stream. The measurement does
 * not require the client's and the server's clocks to be synchronized.
 */
export class TransitDelay {
  /**
   * The smallest difference so far between a frame's arrival time and its send time. It equals the offset between the two clocks
   * plus the fastest transit time.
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
