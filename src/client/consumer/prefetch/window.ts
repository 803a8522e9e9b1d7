import { performance } from 'node:perf_hooks';
import type { Credit } from '../../../proto/consume/requests.ts';

const bytesMax = 32 * 1024 * 1024;
export const messagesMax = 65_536;
/** Only fast handlers on a backlog have this many messages waiting for them. */
const bulkMessages = 2048;
/** The consumer prefetches enough messages to keep its handlers busy for this many milliseconds. */
const aheadMs = 200;
const measureMs = 50;
/** A receive takes a round of replication and a read, and the next one must be in flight while the handlers work. */
const roundTripsAhead = 3;
const growth = 4;
/** If a message has waited this long in the prefetch buffer, the consumer gives it back, because another consumer may be idle. */
const hoardedMs = 1000;

export interface WindowOptions {
  /** The number of messages that the handlers can process concurrently. */
  readonly capacity: number;
  /**
   * The consumer's `prefetch` option: a fixed number of messages to prefetch. If undefined, the number adapts to the handlers'
   * speed.
   */
  readonly prefetch: number | undefined;
  /** The number of messages to prefetch even while the handlers are slow. */
  readonly reserve: number;
  /** The number of messages that one handler call takes. */
  readonly jobSize: number;
}

/**
 * Decides how many messages a consumer prefetches. Unless the `prefetch` option is set, the number adapts to the handlers' speed,
 * so that fast handlers never wait for messages and nothing is prefetched for slow handlers.
 */
export class Window {
  readonly #options: WindowOptions;
  #ahead: number;
  #isSlow = false;
  /** The consumer group's attempt limit according to the latest delivery, or 0 while it is unknown. */
  #maxAttempts = 0;
  readonly #ready = { messages: 0, bytes: 0 };
  /** The server's remaining flow-control credit, which is the number of further messages and bytes that it may send. */
  readonly #granted = { messages: 0, bytes: 0 };
  #taken = 0;
  #sinceMs = 0;
  /** For how long messages were waiting for a handler since `#sinceMs`. */
  #busyMs = 0;
  #backlogSeenMs: number | undefined;

  constructor(options: WindowOptions) {
    this.#options = options;
    this.#ahead = options.prefetch ?? options.capacity;
  }

  /**
   * Records that messages have arrived in the prefetch buffer.
   * @param isAwaited whether handlers were idle because the buffer was empty
   */
  arrived(messages: number, bytes: number, isAwaited: boolean, nowMs: number): void {
    this.#granted.messages -= messages;
    this.#granted.bytes -= bytes;
    this.#ready.messages += messages;
    this.#ready.bytes += bytes;
    this.#observe(nowMs);
    // Handlers were idle although the server had sent all requested messages, so prefetch more from now on.
    if (isAwaited && this.#maxAttempts > 1 && this.#isAdaptive && this.#granted.messages <= 0)
      this.#ahead = Math.min(messagesMax, this.#ahead * growth);
  }

  /** Records the attempt limit that a delivery reports, and returns whether it has just become 1. */
  noteAttemptLimit(maxAttempts: number): boolean {
    const isNew = maxAttempts === 1 && !this.isSingleAttempt;
    if (maxAttempts > 0) this.#maxAttempts = maxAttempts;
    return isNew;
  }

  /** Whether a crash would make every held message a dead letter, so that no message may wait for a handler (S133). */
  get isSingleAttempt(): boolean {
    return this.#maxAttempts === 1;
  }

  /** Whether the server may send more messages than one handler call takes. */
  get exceedsJob(): boolean {
    return this.#ready.messages + this.#granted.messages > this.#options.jobSize;
  }

  taken(bytes: number): void {
    this.removed(1, bytes);
    this.#taken += 1;
  }

  removed(messages: number, bytes: number): void {
    this.#ready.messages -= messages;
    this.#ready.bytes -= bytes;
  }

  get isEmpty(): boolean {
    return this.#ready.messages === 0;
  }

  /** Whether fast handlers are working through a backlog, so that the next request for messages follows soon. */
  get isBulk(): boolean {
    return this.#isAdaptive && this.#ready.messages >= bulkMessages;
  }

  /** The number of messages that the consumer has requested from the server but not yet received. */
  get credit(): number {
    return this.#granted.messages;
  }

  /**
   * Returns true if the consumer should give back its prefetched messages, because the oldest one has waited too long. In that
   * case, prefetching also stops until the handlers are fast again.
   * @param waitedMs how long the oldest prefetched message has waited
   */
  isHoarding(waitedMs: number): boolean {
    const { prefetch, reserve } = this.#options;
    if (prefetch !== undefined || waitedMs < hoardedMs || this.#ready.messages <= reserve) return false;
    this.#isSlow = true;
    this.#ahead = reserve;
    return true;
  }

  /** Records that a handler has finished a message. A fast handler turns prefetching back on if slow handlers had turned it off. */
  handled(startedMs: number | undefined): void {
    if (!this.#isSlow || startedMs === undefined || performance.now() - startedMs > hoardedMs / 2) return;
    this.#isSlow = false;
    this.#ahead = this.#options.capacity;
  }

  /**
   * Records that the consume stream has ended. This resets the server's flow-control credit to zero, because credit applies only
   * to the stream on which it was granted.
   */
  broken(): void {
    this.#granted.messages = 0;
    this.#granted.bytes = 0;
  }

  /**
   * Returns how many more messages and bytes to request from the server, as flow-control credit. Returns undefined if the amount
   * is too small to justify a request.
   * @param freeSlots how many more messages the handlers could process now
   * @param roundTripMs how long the cluster currently takes to commit a request
   */
  grant(freeSlots: number, nowMs: number, roundTripMs: number): Credit | undefined {
    this.#observe(nowMs);
    this.#measure(nowMs, roundTripMs);
    const expected = this.#ready.messages + this.#granted.messages;
    // A handler can block or crash the process before the next one starts, so a single attempt is requested one call at a time.
    const wanted =
      this.#maxAttempts > 1 ? freeSlots + this.#ahead : Math.min(freeSlots, this.#options.jobSize);
    const messages = wanted - expected;
    const bytes = bytesMax - this.#ready.bytes - this.#granted.bytes;
    const isWorth =
      messages > 0 && (expected <= freeSlots || messages * 4 >= this.#options.capacity + this.#ahead);
    if (!isWorth && bytes * 4 < bytesMax) return undefined;
    const credit = { messages: Math.max(0, messages), bytes: Math.max(0, bytes) };
    this.#granted.messages += credit.messages;
    this.#granted.bytes += credit.bytes;
    return credit;
  }

  get #isAdaptive(): boolean {
    return this.#options.prefetch === undefined && !this.#isSlow;
  }

  /** Adds the time since the last call to the handlers' busy time, if messages were waiting for them. */
  #observe(nowMs: number): void {
    if (this.#backlogSeenMs !== undefined) this.#busyMs += nowMs - this.#backlogSeenMs;
    this.#backlogSeenMs = this.isEmpty ? undefined : nowMs;
  }

  /**
   * Grows the window to cover several round trips at the current throughput. Shrinks it only if the handlers cannot finish it in
   * time, judged by their speed while they had work, because waiting for a slow server says nothing about the handlers.
   */
  #measure(nowMs: number, roundTripMs: number): void {
    const elapsedMs = nowMs - this.#sinceMs;
    if (elapsedMs < Math.max(measureMs, roundTripMs)) return;
    if (this.#taken === 0 && this.#busyMs < measureMs) return;
    if (this.#isAdaptive) {
      const coveredMs = Math.max(aheadMs, roundTripsAhead * roundTripMs);
      const needed = Math.max(this.#ahead, (this.#taken * coveredMs) / elapsedMs);
      const affordable = (this.#taken * Math.min(coveredMs, hoardedMs / 2)) / this.#busyMs;
      const wanted = this.#busyMs < measureMs ? needed : Math.min(needed, affordable);
      this.#ahead = Math.min(
        messagesMax,
        Math.ceil(Math.max(this.#options.capacity, wanted, this.#ahead / 2)),
      );
    }
    this.#taken = this.#busyMs = 0;
    this.#sinceMs = nowMs;
  }
}
