import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import type { ClientContext } from '../context.ts';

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
  keep(topic: string, isDeclared = false): void {
    const { caller, retry, onInternalError } = this.#context;
    if (this.#kept.has(topic) || isPerBrokerGroup(topic)) return;
    this.#kept.add(topic);
    retry((limits) => caller.jms.keepQueue(topic, isDeclared, limits)).catch(onInternalError);
  }

  /** Makes the next use of each queue repeat its request. */
  reset(): void {
    this.#kept.clear();
  }

  tick(): void {
    if (++this.#ticks % refreshTicks === 0) this.reset();
  }
}
