import { randomUUID } from 'node:crypto';
import type { Resume } from '../../proto/consume/requests.ts';

/**
 * Numbers the batches of messages that one consume stream delivers, so that lost batches can be recovered. The stream's id and
 * the batch number form a receive call's attempt id, which is an idempotency key. A retry with the same attempt id gets the same
 * messages, even from a new leader or on a new stream.
 */
export class BatchNumbers {
  readonly #id: string;
  readonly #arrived: ReadonlySet<number>;
  /**
   * The batch numbers of receive calls that returned no messages. These numbers are reused, because a resumed stream would treat
   * a gap in the numbering as a lost batch.
   */
  readonly #unused: number[] = [];
  #last: number;
  readonly isResumed: boolean;

  constructor(resume: Resume | undefined) {
    const [all = 0, ...others] = resume?.arrived ?? [];
    this.#id = resume?.id ?? randomUUID();
    this.#last = all;
    this.#arrived = new Set(others);
    this.isResumed = all > 0;
  }

  next(): number {
    const unused = this.#unused.shift();
    if (unused !== undefined) return unused;
    do this.#last += 1;
    while (this.#arrived.has(this.#last));
    return this.#last;
  }

  unused(number: number): void {
    this.#unused.push(number);
    this.#unused.sort((a, b) => a - b);
  }

  attemptId(number: number): string {
    return `${this.#id}.${number}`;
  }
}
