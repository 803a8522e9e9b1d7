import type { DeliveryBatch } from './delivery-batch.ts';

/**
 * The prefetch buffer. It holds the messages that have arrived from the server but have not been taken for a handler yet, in
 * arrival order.
 */
export class Inbox {
  #deliveryBatches: DeliveryBatch[] = [];
  /** The index of the first batch in `#deliveryBatches` that may still have messages. All earlier batches are used up. */
  #head = 0;

  add(deliveryBatch: DeliveryBatch): void {
    this.#deliveryBatches.push(deliveryBatch);
  }

  /**
   * Returns the batch that contains the oldest buffered message. Returns undefined if the buffer is empty, or while the lease on
   * that batch is being renewed.
   */
  first(): DeliveryBatch | undefined {
    let deliveryBatch = this.#deliveryBatches[this.#head];
    while (deliveryBatch !== undefined && deliveryBatch.next >= deliveryBatch.count) {
      this.#head += 1;
      deliveryBatch = this.#deliveryBatches[this.#head];
    }
    if (this.#head === this.#deliveryBatches.length || this.#head > 1024) {
      this.#deliveryBatches = this.#deliveryBatches.slice(this.#head);
      this.#head = 0;
    }
    return deliveryBatch?.renewal === undefined ? deliveryBatch : undefined;
  }

  deliveryBatches(): readonly DeliveryBatch[] {
    return this.#deliveryBatches.slice(this.#head).filter(({ next, count }) => next < count);
  }
}
