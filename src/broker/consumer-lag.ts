import { others } from '../metrics/tallies.ts';
import type { Sample } from '../metrics/metrics.ts';
import type { Clock } from '../runtime/clock.ts';
import { consumerBacklogs, type ConsumerBacklog } from '../store/queues/backlog.ts';
import type { Store } from '../store/store.ts';

interface Lag extends ConsumerBacklog {
  /** The age of the oldest unacknowledged message. It is 0 if there is no such message, and undefined if the age is unknown. */
  readonly seconds: number | undefined;
}

/** The number of (topic, consumer group) pairs to process before yielding to the event loop. */
const pairsPerTurn = 64;

/**
 * Provides the lag metrics of all consumer groups, as computed by the last `refresh`. To limit the number of time series, only
 * the consumer groups with the most lag are reported individually. The rest are aggregated under the label `(others)`.
 */
export class ConsumerLag {
  readonly #clock: Clock;
  readonly #ownMax: number;
  #own: readonly Lag[] = [];
  #rest: readonly Lag[] = [];
  #paused: readonly string[] = [];

  constructor({ clock, ownMax }: { readonly clock: Clock; readonly ownMax: number }) {
    this.#clock = clock;
    this.#ownMax = ownMax;
  }

  /**
   * Recomputes the lag.
   * @param store undefined if this broker is not the leader, in which case no lag is reported
   */
  async refresh(store: Store | undefined): Promise<void> {
    const lags: Lag[] = [];
    for await (const backlog of store === undefined ? [] : consumerBacklogs(store)) {
      lags.push({ seconds: this.#seconds(backlog), ...backlog });
      if (lags.length % pairsPerTurn === 0) await new Promise<void>((resolve) => this.#clock.soon(resolve));
    }
    if (lags.length > this.#ownMax)
      lags.sort((a, b) => (b.seconds ?? 0) - (a.seconds ?? 0) || b.messages - a.messages);
    this.#own = lags.slice(0, this.#ownMax);
    this.#rest = lags.slice(this.#ownMax);
    const groups = store?.state.groups;
    this.#paused =
      groups === undefined ? [] : [...groups.configured.keys()].filter((group) => groups.isPaused(group));
  }

  #seconds({ messages, oldestMs, isOptional }: ConsumerBacklog): number | undefined {
    if (messages === 0 || isOptional === true) return 0;
    return oldestMs === undefined ? undefined : Math.max(0, this.#clock.wallMs() - oldestMs) / 1000;
  }

  get leftOut(): number {
    return this.#rest.length;
  }

  *messages(): Generator<Sample> {
    yield* this.#sum('messages');
  }
  *inFlight(): Generator<Sample> {
    yield* this.#sum('inFlight');
  }

  /**
   * Yields each consumer group's lag in seconds. The consumer groups that have no time series of their own share one sample,
   * labelled `(others)`, which reports their maximum.
   */
  *seconds(): Generator<Sample> {
    for (const { topic, group, seconds } of this.#own)
      if (seconds !== undefined) yield [{ topic, group }, seconds];
    if (this.#rest.length > 0)
      yield [
        { topic: others, group: others },
        this.#rest.reduce((most, { seconds = 0 }) => Math.max(most, seconds), 0),
      ];
  }

  *paused(): Generator<Sample> {
    for (const group of this.#paused.slice(0, this.#ownMax)) yield [{ group }, 1];
    if (this.#paused.length > this.#ownMax) yield [{ group: others }, this.#paused.length - this.#ownMax];
  }

  *#sum(field: 'messages' | 'inFlight'): Generator<Sample> {
    for (const lag of this.#own) yield [{ topic: lag.topic, group: lag.group }, lag[field]];
    if (this.#rest.length > 0)
      yield [{ topic: others, group: others }, this.#rest.reduce((sum, lag) => sum + lag[field], 0)];
  }
}
