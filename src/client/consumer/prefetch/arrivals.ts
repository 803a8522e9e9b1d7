import { randomUUID } from 'node:crypto';
import type { Resume } from '../../../proto/consume/requests.ts';

/**
 * Records which message batches have arrived on the consume stream, by the numbers that the server gives them. After a stream
 * breaks, the client sends this record on the next stream, and the server resends the missing batches.
 */
export class Arrivals {
  readonly #id = randomUUID();
  /** All message batches numbered 1 through this value have arrived. */
  #all = 0;
  #epoch = 0;
  readonly #others = new Set<number>();

  add(batch: number): void {
    this.#others.add(batch);
    while (this.#others.delete(this.#all + 1)) this.#all += 1;
  }

  nextStream(): Resume {
    this.#epoch += 1;
    return { id: this.#id, arrived: [this.#all, ...this.#others], epoch: this.#epoch };
  }
}
