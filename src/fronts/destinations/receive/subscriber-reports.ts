import { crc32 } from 'node:zlib';
import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import type { ClientContext } from '../context.ts';

/** A report is repeated this often, because it may have failed, or the topic may have gained a broker group or a data format. */
const refreshTicks = 10;

type Reporter = Pick<ClientContext, 'caller' | 'retry' | 'onInternalError'>;

/** Reports the topics that have subscribers at this broker, so that their implicit queues become optional. */
export class SubscriberReports {
  readonly #byTopic = new Map<string, Set<Reporter>>();
  #ticks = 0;

  /** Registers a subscriber until the returned function is called. */
  add(topic: string, { caller, retry, onInternalError }: Reporter): () => void {
    const reporter = { caller, retry, onInternalError };
    const reporters = this.#byTopic.get(topic) ?? new Set();
    this.#byTopic.set(topic, reporters.add(reporter));
    if (reporters.size === 1) report(topic, reporter);
    return () => {
      if (reporters.delete(reporter) && reporters.size === 0) this.#byTopic.delete(topic);
    };
  }

  tick(): void {
    this.#ticks += 1;
    // The hash spreads the topics' reports over the interval.
    for (const [topic, [oldest]] of this.#byTopic)
      if (oldest !== undefined && (crc32(topic) + this.#ticks) % refreshTicks === 0) report(topic, oldest);
  }
}

function report(topic: string, { caller, retry, onInternalError }: Reporter): void {
  if (!isPerBrokerGroup(topic))
    retry((limits) => caller.jms.reportUse(topic, 'subscriber', limits)).catch(onInternalError);
}
