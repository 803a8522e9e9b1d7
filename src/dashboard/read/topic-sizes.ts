import { sizesIn } from '../../client/admin/topic-sizes.ts';
import type { QueryBroker } from '../../client/admin/facts.ts';
import { LinkedSignal } from '../../net/aborts.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { delay, systemClock } from '../../runtime/clock.ts';
import { forEachRow } from './rows.ts';

/** The minimum interval between two measurements of a broker group. */
const refreshMs = 1000;
/** The maximum age of a size that a page shows. */
const staleMs = 15_000;
/** How long a page waits for a measurement. A slower measurement appears with the page's next refresh. */
const waitMs = 400;

interface Measurement {
  readonly sizes: ReadonlyMap<string, number | undefined>;
  readonly atMs: number;
}

/** Returns the bytes that a topic occupies in a broker group, or undefined if they are unknown. */
export type BytesOf = (topic: string, brokerGroup: string) => number | undefined;

/** Provides the topics' sizes without letting a slow broker delay a page. */
export class RecentSizes {
  readonly #ask: QueryBroker;
  readonly #latest = new Map<string, Measurement>();
  readonly #running = new Map<string, Promise<void>>();

  constructor(ask: QueryBroker) {
    this.#ask = ask;
  }

  async of(groups: readonly BrokerGroupInfo[], signal?: AbortSignal): Promise<BytesOf> {
    using waiting = new LinkedSignal(signal);
    const measured = Promise.all(groups.map((group) => this.#refresh(group)));
    await Promise.race([measured, delay(systemClock, waitMs, waiting.signal)]);
    waiting.abort();
    const recent = new Map([...this.#latest].filter(([, { atMs }]) => performance.now() - atMs < staleMs));
    return (topic, brokerGroup) => recent.get(brokerGroup)?.sizes.get(topic);
  }

  async #refresh(group: BrokerGroupInfo): Promise<void> {
    const { name } = group;
    if (performance.now() - (this.#latest.get(name)?.atMs ?? -Infinity) < refreshMs) return;
    const running = this.#running.get(name) ?? this.#measure(group).finally(() => this.#running.delete(name));
    this.#running.set(name, running);
    await running;
  }

  async #measure(group: BrokerGroupInfo): Promise<void> {
    // After a failure, the sizes are shown as unknown. The page's other requests report the cause.
    const measured = await sizesIn(group, this.#ask, { waitMs: 0 }).catch(() => undefined);
    const sizes = new Map<string, number | undefined>();
    await forEachRow(measured?.sizes ?? [], ({ name, bytes }) => sizes.set(name, bytes));
    this.#latest.set(group.name, { sizes, atMs: performance.now() });
  }
}
