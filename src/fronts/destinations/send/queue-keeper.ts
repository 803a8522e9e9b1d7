import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import type { ClientContext } from '../context.ts';
import type { Target } from '../targets.ts';

/** The request is repeated this often, because the topic may have been recreated or spread to more broker groups. */
const refreshTicks = 10;

/** Makes the queues that one connection sends to keep their messages until their first consumer arrives. */
export class QueueKeeper {
  readonly #context: ClientContext;
  readonly #kept = new Set<string>();
  #ticks = 0;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  /**
   * Sends do not wait for the request, because it needs all of the topic's broker groups and they need only one. The request also
   * protects the messages that were stored before it.
   */
  keep({ topic, sentTo }: Target, isDeclared = false): void {
    const { caller, retry, onInternalError } = this.#context;
    const use = sentTo === 0 ? 'bareSender' : 'queueSender';
    const key = `${isDeclared ? 'declared' : use} ${topic}`;
    if (this.#kept.has(key) || isPerBrokerGroup(topic)) return;
    this.#kept.add(key);
    const keepQueue = (): Promise<unknown> =>
      retry((limits) => caller.jms.keepQueue(topic, isDeclared, limits));
    keepQueue().catch(onInternalError);
    if (isDeclared) return;
    // Once the leader knows that subscriptions skip these messages, it starts the queue beside them too.
    retry((limits) => caller.jms.reportUse(topic, use, limits))
      .then(() => (use === 'queueSender' ? keepQueue() : undefined))
      .catch(onInternalError);
  }

  /** Makes the next use of each queue repeat its request. */
  reset(): void {
    this.#kept.clear();
  }

  tick(): void {
    if (++this.#ticks % refreshTicks === 0) this.reset();
  }
}
