import type { QueryBroker } from '../../client/admin/facts.ts';
import { brokerHistory, historySources } from '../../client/admin/history.ts';
import { lastStepOf, mergeHistory } from '../../client/admin/merge-history.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerInfo, ClusterView } from '../../model/cluster.ts';
import { type BrokerHistory, type History, type HistoryQuery } from '../../model/history.ts';
import { delay, systemClock, type Clock } from '../../runtime/clock.ts';

/** The minimum time between two requests for the same history to the same broker. */
const pauseMs = 4000;
/** How long a page waits for brokers. It shows a later response at its next refresh. */
const waitMs = 400;
/** The maximum number of histories that are cached for one visitor. */
const historiesMax = 12;

export type Subject = Pick<HistoryQuery, 'topic' | 'group'>;

interface Poll {
  /** The broker's last history. It is kept if the broker stops responding, because the past is still true. */
  part?: BrokerHistory | undefined;
  error?: FlotillaError | undefined;
  nextMs: number;
}

/** Polls the brokers for the histories that one visitor is watching. */
export class HistoryReader {
  readonly #ask: QueryBroker;
  readonly #clock: Clock;
  /** The polls of each history by broker address. The least recently used history comes first. */
  readonly #histories = new Map<string, Map<string, Poll>>();

  constructor(ask: QueryBroker, clock: Clock = systemClock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Returns what the brokers have reported so far. Never rejects, and waits at most `waitMs`. */
  async read(view: ClusterView, subject: Subject, sinceMs: number): Promise<History> {
    const { brokers, unrelated } = historySources(view, subject);
    const polls = this.#pollsOf(subject);
    const asked = brokers.map((broker) => {
      const poll = polls.get(broker.clientAddress) ?? { nextMs: -Infinity };
      polls.set(broker.clientAddress, poll);
      return { broker, poll };
    });
    const due = asked.filter(({ poll }) => poll.nextMs <= this.#clock.monotonicMs());
    const finished = new AbortController();
    void Promise.all(due.map(({ broker, poll }) => this.#poll(broker, subject, poll))).then(() =>
      finished.abort(),
    );
    await delay(this.#clock, waitMs, finished.signal);
    const parts = [...polls.values()].flatMap(({ part }) => part ?? []);
    const current = asked.flatMap(({ poll }) => (poll.error === undefined ? (poll.part ?? []) : []));
    const missing = asked.flatMap(({ broker: { name }, poll: { part, error } }) =>
      part !== undefined && error === undefined
        ? []
        : { broker: name, reason: error?.message ?? `${name} has not responded yet` },
    );
    return { ...mergeHistory(parts, { lastStep: lastStepOf(current), sinceMs, unrelated }), missing };
  }

  #pollsOf({ topic, group }: Subject): Map<string, Poll> {
    const key = JSON.stringify([topic, group]);
    const polls = this.#histories.get(key) ?? new Map<string, Poll>();
    this.#histories.delete(key);
    this.#histories.set(key, polls);
    const [oldest = key] = this.#histories.keys();
    if (this.#histories.size > historiesMax) this.#histories.delete(oldest);
    return polls;
  }

  async #poll(broker: BrokerInfo, subject: Subject, poll: Poll): Promise<void> {
    poll.nextMs = Infinity;
    const result = await brokerHistory(this.#ask, broker, subject);
    poll.nextMs = this.#clock.monotonicMs() + pauseMs;
    poll.error = result instanceof FlotillaError ? result : undefined;
    if (!(result instanceof FlotillaError)) poll.part = result;
    // A refusal may mean that the visitor has lost the right to see this history.
    else if (result.code !== 'UNREACHABLE') poll.part = undefined;
  }
}
