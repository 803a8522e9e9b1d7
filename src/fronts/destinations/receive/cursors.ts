import { done, mapDone, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import type { Subscription } from '../../../gateway/api.ts';
import type { FilterExpression } from '../../../model/filter/message-filter.ts';
import { versionOf } from '../../../model/placement.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { QueuePosition } from '../../../proto/read-wire.ts';
import { delay, systemClock } from '../../../runtime/clock.ts';
import type { BrokerContext, ClientContext } from '../context.ts';
import { readStored, type StoredMessage } from '../stored/decode.ts';
import { pageLimits, type SharedReads } from './shared-reads.ts';

/** Reads messages from a position that is kept only in memory. */
export interface Cursor {
  /** Reads the next page, which may be empty, and passes it to `take` in the same turn in which the position advances. */
  next(take: (messages: readonly StoredMessage[]) => void): Promise<Outcome<void>>;
  /** Returns a function that reports whether the cursor has passed all messages that are stored now. */
  markEnd(): Promise<Outcome<() => boolean>>;
}

interface Selection {
  readonly topic: string;
  readonly accepts: (message: StoredMessage) => boolean;
  readonly authorize: () => Refusal | undefined;
}

/** Follows a topic from its end. */
export class TopicCursor implements Cursor {
  readonly #context: ClientContext;
  readonly #reads: SharedReads;
  readonly #selection: Selection;
  /** The next offset by queue id, in the order in which the queues are read. */
  readonly #offsets = new Map<number, number>();
  #layout = '';

  constructor(context: ClientContext, reads: SharedReads, selection: Selection) {
    this.#context = context;
    this.#reads = reads;
    this.#selection = selection;
  }

  async start(): Promise<Outcome<Cursor>> {
    return mapDone(await this.#findEnds(), (ends) => {
      this.#advance(ends);
      return this;
    });
  }

  async next(take: (messages: readonly StoredMessage[]) => void): Promise<Outcome<void>> {
    const { topic, accepts, authorize } = this.#selection;
    const config = this.#context.store.knownTopic(topic);
    const refreshed =
      config === undefined || layoutOf(config) === this.#layout ? done(null) : await this.#findEnds();
    if (refreshed.kind !== 'done') return refreshed;
    const from = Array.from(this.#offsets, ([queueId, queueOffset]) => ({ queueId, queueOffset }));
    const page = await this.#reads.read(topic, from);
    return (
      authorize() ??
      mapDone(page, ({ messages, positions }) => {
        const accepted = messages.filter(accepts);
        this.#advance(positions);
        take(accepted.length < messages.length / 2 ? accepted.map((message) => message.copy()) : accepted);
      })
    );
  }

  async markEnd(): Promise<Outcome<() => boolean>> {
    return mapDone(
      await this.#findEnds(),
      (ends) => () =>
        ends.every(({ queueId, queueOffset }) => (this.#offsets.get(queueId) ?? 0) >= queueOffset),
    );
  }

  /** Also adds the queues that the topic has gained, starting at their first message. */
  async #findEnds(): Promise<Outcome<QueuePosition[]>> {
    const { caller, retry } = this.#context;
    return mapDone(
      await retry((limits) => caller.topics.describe(this.#selection.topic, false, limits)),
      ({ value: { config, queues } }) => {
        this.#layout = layoutOf(config);
        for (const { queueId, minOffset } of queues)
          if (!this.#offsets.has(queueId)) this.#offsets.set(queueId, minOffset);
        return queues.map(({ queueId, maxOffset }) => ({ queueId, queueOffset: maxOffset }));
      },
    );
  }

  #advance(positions: readonly QueuePosition[]): void {
    for (const { queueId, queueOffset } of positions) {
      this.#offsets.delete(queueId);
      this.#offsets.set(queueId, queueOffset);
    }
  }
}

function layoutOf(config: TopicConfig): string {
  return `${config.queues}/${versionOf(config)}`;
}

/** How often a browser at the end of its queue checks for new messages. */
const browseIntervalMs = 500;

/** Reads the messages that a queue's consumer group has not acknowledged. */
export class BrowseCursor implements Cursor {
  readonly #context: BrokerContext;
  readonly #subscription: Subscription;
  readonly #filter: FilterExpression;
  #positions: readonly QueuePosition[] | undefined;
  #reads = 0;
  /** The number of the last read that reached the end, and of the last read before the newest `markEnd`. */
  #endedRead = -1;
  #markedRead = -1;
  #pause: AbortController | undefined;

  constructor(context: BrokerContext, subscription: Subscription, filter: FilterExpression) {
    this.#context = context;
    this.#subscription = subscription;
    this.#filter = filter;
  }

  async next(take: (messages: readonly StoredMessage[]) => void): Promise<Outcome<void>> {
    if (this.#endedRead === this.#reads && this.#markedRead < this.#reads) {
      this.#pause = new AbortController();
      await delay(systemClock, browseIntervalMs, this.#pause.signal);
    }
    this.#reads += 1;
    const request = { filter: this.#filter, positions: this.#positions, ...pageLimits };
    const page = await this.#context.retry((limits) => this.#subscription.browse(request, limits));
    return mapDone(page, ({ records, positions, isEnd }) => {
      this.#positions = positions;
      if (isEnd) this.#endedRead = this.#reads;
      take(records.flatMap(readStored).filter((message) => !message.isExpired(Date.now())));
    });
  }

  markEnd(): Promise<Outcome<() => boolean>> {
    const marked = (this.#markedRead = this.#reads);
    this.#pause?.abort();
    return Promise.resolve(done(() => this.#endedRead > marked));
  }
}
