const bytesMin = 64 * 1024;
const bytesMax = 16 * 1024 * 1024;
/** A write that is this small measures the fixed latency, such as that of a sync. */
const smallBytes = 2 * bytesMin;
const targetMsMin = 200;
/** The target is at least this multiple of the fixed latency, because smaller writes would only lower the throughput. */
const baseFactor = 3;
/** After this many writes of a single request, the larger ones before them no longer affect the latency. */
const singlesMin = 3;
/** The fixed latency is the lowest of this many measurements, so that one stall does not keep the window too large. */
const samplesMax = 3;

/**
 * Estimates how many bytes may be in flight so that a write takes about 200 ms. The window shrinks if bandwidth limits the writes, but
 * not if each write is slow regardless of its size.
 */
export class LatencyWindow {
  bytes: number;
  /** The bandwidth that the window assumes until a write proves it wrong, in bytes per ms. */
  #assumedRate: number;
  #baseMs = 0;
  #singles = 0;
  readonly #samplesMs: number[] = [];
  /** The total duration of all writes, and its value when the fixed latency was last set. */
  #totalMs = 0;
  #baseAtMs = -Infinity;
  readonly #holdMs: number;

  /** @param holdMs how long a low fixed latency is trusted. A writer that shares the log also waits for the other writers' large writes. */
  constructor(initialBytes: number = bytesMax, holdMs = 0) {
    this.#holdMs = holdMs;
    this.bytes = initialBytes;
    this.#assumedRate = initialBytes / targetMsMin;
  }

  /**
   * Records a completed write.
   * @param bytes the bytes that were in flight when it started, including its own
   * @param requests the number of requests that it combined
   */
  record(bytes: number, requests: number, tookMs: number): void {
    this.#totalMs += tookMs;
    this.#singles = requests <= 1 ? this.#singles + 1 : 0;
    if (bytes <= smallBytes) this.#measureBase(tookMs);
    else if (this.#singles >= singlesMin) this.#measureBase(tookMs / 2);
    else this.#baseMs = Math.min(this.#baseMs, tookMs);
    const targetMs = Math.max(targetMsMin, baseFactor * this.#baseMs);
    const fitting = (bytes * targetMs) / Math.max(1, tookMs);
    const isTooLarge = tookMs > targetMs && bytes > smallBytes;
    if (isTooLarge) this.#assumedRate = 0;
    const wanted = isTooLarge ? fitting : Math.max(this.bytes, fitting, this.#assumedRate * targetMs);
    this.bytes = Math.min(bytesMax, Math.max(bytesMin, wanted));
  }

  #measureBase(sampleMs: number): void {
    if (this.#samplesMs.push(sampleMs) > samplesMax) this.#samplesMs.shift();
    const lowestMs = Math.min(...this.#samplesMs);
    const raisesTarget = baseFactor * lowestMs > Math.max(targetMsMin, baseFactor * this.#baseMs);
    if (raisesTarget && this.#totalMs - this.#baseAtMs < this.#holdMs) return;
    [this.#baseMs, this.#baseAtMs] = [lowestMs, this.#totalMs];
  }
}
