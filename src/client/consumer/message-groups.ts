import type { HeldMessage } from './prefetch/held-message.ts';

/** Ensures that the messages of each message group are handled one at a time, in order. */
export class MessageGroups<Out> {
  /** The pending messages of each message group, in order. The first message of each list may be handled, and the others must wait. */
  readonly #queues = new Map<string, HeldMessage<Out>[]>();

  /**
   * Adds a message to its message group, and returns:
   * - `goes` if the message may be handled now.
   * - `waits` if an earlier message of the message group is pending. A later `leave` or `drop` call returns the waiting message.
   * - `isLate` if the message must be given back, because an earlier message of its message group will be redelivered.
   */
  enter(message: HeldMessage<Out>): 'goes' | 'waits' | 'isLate' {
    if (message.messageGroup === undefined) return 'goes';
    const key = keyOf(message);
    if (message.deliveryBatch.batch.droppedGroups?.has(key) === true) return 'isLate';
    const queue = this.#queues.get(key);
    if (queue === undefined) this.#queues.set(key, [message]);
    else queue.push(message);
    return queue === undefined ? 'goes' : 'waits';
  }

  /** Removes a message whose handling has finished. Returns the next message of the same message group, which may now be handled. */
  leave(message: HeldMessage<Out>): HeldMessage<Out> | undefined {
    if (message.messageGroup === undefined) return undefined;
    const key = keyOf(message);
    const queue = this.#queues.get(key);
    if (queue?.[0] !== message) return undefined;
    queue.shift();
    if (queue.length === 0) this.#queues.delete(key);
    return queue[0];
  }

  /**
   * Removes a message that the broker will redeliver. To preserve the order, this method also removes the later messages that
   * have the same message group and were leased in the same operation, and returns them as `late`.
   *
   * Messages from a later lease operation stay queued. They cannot be out of order, because the broker redelivers a message group
   * only after all of that message group's leases have ended.
   */
  drop(message: HeldMessage<Out>): {
    readonly late: readonly HeldMessage<Out>[];
    readonly next?: HeldMessage<Out> | undefined;
  } {
    const key = keyOf(message);
    const queue = this.#queues.get(key);
    const at = queue?.indexOf(message) ?? -1;
    if (queue === undefined || at < 0) return { late: [] };
    const { batch } = message.deliveryBatch;
    (batch.droppedGroups ??= new Set()).add(key);
    const [, ...behind] = queue.splice(at);
    queue.push(...behind.filter(({ deliveryBatch }) => deliveryBatch.batch !== batch));
    if (queue.length === 0) this.#queues.delete(key);
    return {
      late: behind.filter(({ deliveryBatch }) => deliveryBatch.batch === batch),
      next: at === 0 ? queue[0] : undefined,
    };
  }

  waiting(): readonly HeldMessage<Out>[] {
    return [...this.#queues.values()].flatMap((queue) => queue.slice(1));
  }
}

function keyOf({ prefetcher, messageGroup = '' }: HeldMessage): string {
  return `${prefetcher.topic}\n${typeof messageGroup}\n${messageGroup}`;
}
