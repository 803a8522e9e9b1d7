import { performance } from 'node:perf_hooks';
import type { ConsumerOptions } from './consumer.ts';
import type { Delivery } from './prefetch/delivery.ts';
import type { HeldMessage } from './prefetch/held-message.ts';

type Action = NonNullable<ConsumerOptions['unreadable']>;

/**
 * Handles messages that the codec cannot decode, as the consumer's `unreadable` option specifies: by rejecting the message,
 * retrying it, or throwing.
 */
export class Unreadable {
  readonly #action: Action;
  readonly #fail: (error: Error) => void;

  /** @param fail makes the current `run` call, `for await` loop or `receive` call fail with the given error */
  constructor(action: Action | undefined, fail: (error: Error) => void) {
    this.#action = action ?? 'reject';
    this.#fail = fail;
  }

  settle(
    message: HeldMessage,
    fault: Error,
    retry = (): void => message.prefetcher.retry(message, fault),
  ): Action {
    const { prefetcher } = message;
    if (this.#action === 'throw') {
      message.isStarted = false;
      prefetcher.release(message);
      this.#fail(fault);
    } else {
      prefetcher.report(message, fault);
      if (this.#action === 'reject') prefetcher.reject(message, fault);
      else retry();
    }
    return this.#action;
  }

  /**
   * Decodes a message for `receive` or a `for await` loop, where the application acknowledges messages itself. If the message
   * cannot be decoded, applies the `unreadable` option and resolves to undefined.
   */
  async deliver<Out>(message: HeldMessage<Out>): Promise<Delivery<Out> | undefined> {
    await message.prefetcher.start(message, performance.now());
    if (message.fault !== undefined) this.settle(message, message.fault);
    return message.delivery;
  }
}
