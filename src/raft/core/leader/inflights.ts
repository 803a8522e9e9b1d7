import { assert } from '../../../errors/flotilla-error.ts';
import { NumberQueue } from '../log/number-queue.ts';
import type { Index } from '../types.ts';

/**
 * The leader's flow control window for one follower. It tracks the appends with entries that the follower has not acknowledged
 * yet, and limits their number and total size (R26).
 */
export class Inflights {
  readonly #messagesMax: number;
  readonly #bytesMax: number;
  readonly #ends = new NumberQueue();
  readonly #sizes = new NumberQueue();
  #bytes = 0;

  constructor(messagesMax: number, bytesMax: number) {
    this.#messagesMax = messagesMax;
    this.#bytesMax = bytesMax;
  }

  get count(): number {
    return this.#ends.length;
  }
  get bytes(): number {
    return this.#bytes;
  }
  get full(): boolean {
    return this.#ends.length >= this.#messagesMax || this.bytesFull;
  }
  get bytesFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  add(end: Index, bytes: number): void {
    assert(!this.full, `the window is full with ${this.#ends.length} appends and ${this.#bytes} bytes (I28)`);
    this.#ends.push(end);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  /** Removes from the window every append whose last entry is at or below index `match`, because acknowledgements are cumulative. */
  freeTo(match: Index): void {
    while (this.#ends.length > 0 && this.#ends.at(0) <= match) {
      this.#ends.shift();
      this.#bytes -= this.#sizes.shift();
    }
    assert(
      this.#bytes >= 0 && (this.#ends.length > 0 || this.#bytes === 0),
      'the count of in-flight bytes is inconsistent (I8)',
    );
  }

  clear(): void {
    this.#ends.clear();
    this.#sizes.clear();
    this.#bytes = 0;
  }
}
