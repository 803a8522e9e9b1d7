import { FlotillaError } from '../../errors/flotilla-error.ts';
import { offAbort, onAbort } from '../../net/aborts.ts';

interface Waiter {
  readonly untilMs: number;
  /**
   * The topic for which the caller needs buffer space, as `name` or `namespace%name`. If undefined, the caller waits until there
   * is space for every topic.
   */
  readonly topic: string | undefined;
  readonly messageGroup?: string | undefined;
  /** Called when the send buffer has space again. */
  readonly enter: () => void;
  readonly fail: (error: FlotillaError) => void;
}

/**
 * Limits each topic's share of the overflow reserve, which is extra space for use while the send buffer is full. A topic may keep
 * sending while `pendingBytesOfTopic < unusedReserve * reservePart`.
 */
const reservePart = 1 / 8;

/**
 * Limits the total size of pending sends. When the send buffer is full, further sends wait in one queue per topic.
 *
 * Topics with few pending bytes need not wait, because they may use an overflow reserve that is as large as the buffer. So if one
 * topic fills the buffer because its broker group is down, the other topics can keep sending.
 */
export class BufferLimit {
  readonly #bytesMax: number;
  readonly #waiters = new Map<string | undefined, Set<Waiter>>();
  readonly #byTopic = new Map<string, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Returns whether a send to the topic can proceed without waiting for buffer space.
   * @param topic if undefined, checks that there is space for every topic
   */
  isFree(topic: string | undefined): boolean {
    return (
      this.#fits(topic) && (this.#waiters.size === 0 || (topic !== undefined && !this.#waiters.has(topic)))
    );
  }

  get isIdle(): boolean {
    return this.#bytes === 0 && this.#waiters.size === 0;
  }

  take(topic: string, bytes: number): void {
    this.#bytes += bytes;
    const held = (this.#byTopic.get(topic) ?? 0) + bytes;
    if (held === 0) this.#byTopic.delete(topic);
    else this.#byTopic.set(topic, held);
  }

  free(topic: string, bytes: number): void {
    this.take(topic, -bytes);
    for (const waiters of this.#waiters.values())
      for (const waiter of waiters) {
        if (!this.#fits(waiter.topic)) break;
        this.#remove(waiter);
        waiter.enter();
      }
  }

  wait(waiter: Waiter): void {
    this.#waiters.set(waiter.topic, (this.#waiters.get(waiter.topic) ?? new Set()).add(waiter));
  }

  /** Resolves when the send buffer has space for the topic, or for every topic if `topic` is undefined. */
  enter(
    topic: string | undefined,
    { signal, timeoutMs }: { signal: AbortSignal | undefined; timeoutMs: number },
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail: (reason: unknown) => void = reject;
      signal?.throwIfAborted();
      if (this.isFree(topic)) return resolve();
      const abort = (): void => fail(signal?.reason);
      const settled =
        <T>(settle: (value: T) => void) =>
        (value: T): void => {
          offAbort(signal, abort);
          settle(value);
        };
      onAbort(signal, abort);
      this.wait({ topic, untilMs: Date.now() + timeoutMs, enter: settled(resolve), fail: settled(fail) });
    });
  }

  expire(nowMs: number): void {
    const reason = new FlotillaError(
      'OVERLOADED',
      `the send buffer is full (${this.#bytes} bytes); send more slowly or raise bufferBytes`,
    );
    this.refuse(({ untilMs }) => untilMs <= nowMs, reason);
  }

  refuse(which: (waiter: Waiter) => boolean, reason: FlotillaError): void {
    for (const waiters of this.#waiters.values())
      for (const waiter of waiters) {
        if (!which(waiter)) continue;
        this.#remove(waiter);
        waiter.fail(reason);
      }
  }

  #fits(topic: string | undefined): boolean {
    if (this.#bytes < this.#bytesMax) return true;
    return (
      topic !== undefined &&
      (this.#byTopic.get(topic) ?? 0) < (2 * this.#bytesMax - this.#bytes) * reservePart
    );
  }

  #remove(waiter: Waiter): void {
    const waiters = this.#waiters.get(waiter.topic);
    if (waiters?.delete(waiter) === true && waiters.size === 0) this.#waiters.delete(waiter.topic);
  }
}
