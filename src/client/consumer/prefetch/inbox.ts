import type { DeliveryBatch } from './delivery-batch.ts';

/**
 * The prefetch buffer. It holds the messages that have arrived from the server but have not been taken for a handler yet, in
 * arrival order.
 */
export class Inbox {
  /** The slot of a used batch is cleared, so that its bytes can be freed while the buffer never runs empty. */
  #deliveryBatches: (DeliveryBatch | undefined)[] = [];
  /** The index of the first batch in `#deliveryBatches` that may still have messages. */
  #head = 0;

  add(deliveryBatch: DeliveryBatch): void {
    this.#deliveryBatches.push(deliveryBatch);
  }

  /**
   * Returns the batch that contains the oldest buffered message. Returns undefined if the buffer is empty, or while the lease on
   * that batch is being renewed.
   */
  first(): DeliveryBatch | undefined {
    const deliveryBatch = this.#trim();
    return deliveryBatch?.renewal === undefined ? deliveryBatch : undefined;
  }

  deliveryBatches(): readonly DeliveryBatch[] {
    this.#trim();
    return this.#deliveryBatches.slice(this.#head).filter(hasMessages);
  }

  /** Removes the used batches at the front, and returns the first remaining one. */
  #trim(): DeliveryBatch | undefined {
    let deliveryBatch = this.#deliveryBatches[this.#head];
    while (deliveryBatch !== undefined && deliveryBatch.next >= deliveryBatch.count) {
      this.#deliveryBatches[this.#head++] = undefined;
      deliveryBatch = this.#deliveryBatches[this.#head];
    }
    if (this.#head > 1024) {
      this.#deliveryBatches = this.#deliveryBatches.slice(this.#head);
      this.#head = 0;
    }
    return deliveryBatch;
  }
}

function hasMessages(deliveryBatch: DeliveryBatch | undefined): deliveryBatch is DeliveryBatch {
  return deliveryBatch !== undefined && deliveryBatch.next < deliveryBatch.count;
}
