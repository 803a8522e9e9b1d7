import { done, mapDone, refused, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import type { Subscription } from '../../../gateway/api.ts';
import type { DiscardReason } from '../../../model/discards.ts';
import { partOfQueue, versionOf } from '../../../model/placement.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { Admission } from '../../../net/memory/admission.ts';
import type { QueuePosition } from '../../../proto/read-wire.ts';
import { delay } from '../../../runtime/clock.ts';
import type { BrokerContext, ClientContext } from '../context.ts';
import { readStored, type StoredMessage } from '../stored/decode.ts';
import type { Selection, Selects } from './selection.ts';
import { pageLimits, type Histories, type Page, type SharedReads } from './shared-reads.ts';
import type { TagReads, TagWait } from './tag-reads.ts';
import { departedOf, followQueues } from '../../../model/queue-aliases.ts';

/** Reads messages from a position that is kept only in memory. */
export interface Cursor {
  /**
   * Reads the next page, which may be empty, and passes it to `take` in the same turn in which the position advances. If `admission`
   * refuses the page, the position stays.
   */
  next(take: (messages: readonly StoredMessage[]) => void, admission: Admission): Promise<Outcome<void>>;
  /** Returns a function that reports whether the cursor has passed all messages that are stored now. */
  markEnd(): Promise<Outcome<() => boolean>>;
  /** Abandons the read in progress, which might otherwise wait for a message indefinitely. */
  close?(): void;
  /** Reports messages that the cursor's consumers will never receive. A browser lacks it, because it consumes nothing. */
  discard?(reason: DiscardReason, count: number): void;
  /** Returns how many deleted messages the cursor has passed since the previous call, or undefined if there were none. */
  takeSkipped?(): number | undefined;
}

interface TopicSource {
  readonly topic: string;
  /** Set for a temporary destination, which waits for the messages with its tag. */
  readonly tagged?: { readonly tag: string; readonly reads: TagReads };
  readonly accepts: Selects;
  readonly authorize: () => Refusal | undefined;
}

/** Follows a topic from its end. */
export class TopicCursor implements Cursor {
  readonly #context: ClientContext;
  readonly #reads: SharedReads;
  readonly #source: TopicSource;
  /** The next offset by queue id, in the order in which the queues are read. */
  readonly #offsets = new Map<number, number>();
  readonly #histories = new Map<number, number>();
  #layout = '';
  /** The ends that the latest `markEnd` found. */
  #marked: readonly QueuePosition[] = [];
  /** The ends in the latest listing of the queues. */
  #ends: QueuePosition[] = [];
  #wait: TagWait | undefined;
  #skipped: number | undefined;
  #isClosed = false;

  constructor(context: ClientContext, reads: SharedReads, source: TopicSource) {
    this.#context = context;
    this.#reads = reads;
    this.#source = source;
  }

  async start(): Promise<Outcome<Cursor>> {
    const ends = await this.#findEnds();
    if (ends.kind !== 'done') return ends;
    this.#advance(ends.value);
    const histories = await this.#reads.histories(this.#source.topic, ends.value);
    return histories.kind === 'done' ? (this.#verify(histories.value) ?? done(this)) : histories;
  }

  async next(
    take: (messages: readonly StoredMessage[]) => void,
    admission: Admission,
  ): Promise<Outcome<void>> {
    const { authorize } = this.#source;
    const refreshed = this.#isLayoutCurrent ? done(null) : await this.#findEnds();
    if (refreshed.kind !== 'done') return refreshed;
    const from = Array.from(this.#offsets, ([queueId, queueOffset]) => ({ queueId, queueOffset }));
    const page = await this.#read(from);
    this.#wait = undefined;
    const followed = this.#mayHaveMoved(page) ? await this.#followMove(from) : undefined;
    if (followed !== undefined) return followed;
    const accepted = page.kind === 'done' ? await this.#select(page.value, admission) : [];
    if (accepted === undefined) return done(undefined);
    return (
      authorize() ??
      (page.kind === 'done' ? this.#verify(page.value.histories) : undefined) ??
      mapDone(page, ({ messages, positions, skipped }) => {
        this.#noteSkipped(skipped);
        this.#advance(positions);
        take(accepted.length < messages.length / 2 ? accepted.map((message) => message.copy()) : accepted);
      })
    );
  }

  /** Returns the accepted messages, or undefined if the cursor has been closed or `admission` refuses the page. */
  async #select({ messages, records }: Page, admission: Admission): Promise<StoredMessage[] | undefined> {
    const accepted: StoredMessage[] = [];
    for (const message of messages) {
      if (this.#isClosed) return undefined;
      const isAccepted = this.#source.accepts(message);
      if (isAccepted instanceof Promise ? await isAccepted : isAccepted) accepted.push(message);
    }
    return accepted.length > 0 && (await admission.admit(records)) === undefined ? undefined : accepted;
  }

  close(): void {
    this.#isClosed = true;
    this.#interrupt();
  }

  async markEnd(): Promise<Outcome<() => boolean>> {
    return mapDone(await this.#findEnds(), (ends) => {
      this.#marked = ends;
      this.#interrupt();
      return () => this.#hasPassed(ends);
    });
  }

  /** All temporary destinations share one topic, so its gaps say nothing about one of them. */
  #noteSkipped(count = 0): void {
    if (this.#source.tagged !== undefined || count === 0) return;
    this.discard('subscriber-behind', count);
    this.#skipped = (this.#skipped ?? 0) + count;
  }

  takeSkipped(): number | undefined {
    const skipped = this.#skipped;
    this.#skipped = undefined;
    return skipped;
  }

  discard(reason: DiscardReason, count: number): void {
    this.#context.discards?.record({ topic: this.#source.topic, reader: '', reason, count });
  }

  #interrupt(): void {
    if (this.#wait !== undefined) this.#source.tagged?.reads.end(this.#wait);
  }

  /** Up to a marked end, the cursor needs every page, because a drain waits for its position. */
  #read(from: readonly QueuePosition[]): Promise<Outcome<Page>> {
    const { topic, tagged } = this.#source;
    if (tagged === undefined || !this.#hasPassed(this.#marked)) return this.#reads.read(topic, from);
    return new Promise((resolve) => (this.#wait = tagged.reads.wait(tagged.tag, from, resolve)));
  }

  get #isLayoutCurrent(): boolean {
    const config = this.#context.store.knownTopic(this.#source.topic);
    return config === undefined || layoutOf(config) === this.#layout;
  }

  /** Lists the queues again. Returns undefined if the positions have not changed, so that the read's outcome still applies. */
  async #followMove(from: readonly QueuePosition[]): Promise<Outcome<void> | undefined> {
    const found = await this.#findEnds();
    if (found.kind !== 'done') return found;
    const hasMoved = from.some(({ queueId, queueOffset }) => this.#offsets.get(queueId) !== queueOffset);
    return hasMoved ? done(undefined) : undefined;
  }

  /** A broker group refuses the read of messages that have moved. Once it has left the cluster, gateways ignore its positions. */
  #mayHaveMoved(page: Outcome<Page>): boolean {
    if (this.#source.tagged !== undefined || page.kind === 'unknown') return false;
    if (page.kind === 'refused') return page.code === 'POSITION_INVALID' || page.code === 'INVALID_ARGUMENT';
    const behind = this.#ends.filter((end) => !this.#hasPassed([end]));
    if (behind.length === 0) return false;
    const advanced = page.value.positions.filter((position) => !this.#hasPassed([position]));
    const served = new Set(advanced.map(({ queueId }) => partOfQueue(queueId)));
    return behind.some(({ queueId }) => !served.has(partOfQueue(queueId)));
  }

  #hasPassed(ends: readonly QueuePosition[]): boolean {
    return ends.every(({ queueId, queueOffset }) => (this.#offsets.get(queueId) ?? Infinity) >= queueOffset);
  }

  /** Also adds the queues that the topic has gained, starting at their first unread message. */
  async #findEnds(): Promise<Outcome<QueuePosition[]>> {
    const { caller, retry } = this.#context;
    return mapDone(
      await retry((limits) => caller.topics.describe(this.#source.topic, false, limits)),
      ({ value }) => {
        const { config, queues } = value;
        const departed = departedOf(value);
        this.#layout = layoutOf(config);
        const next = followQueues([...queues, ...departed], this.#offsets);
        const listed = new Set(queues.map(({ queueId }) => queueId));
        const finalEnds = new Map(departed.map(({ queueId, maxOffset }) => [queueId, maxOffset]));
        for (const { queueId, queueOffset } of this.#ends.filter((end) => !listed.has(end.queueId))) {
          const end = finalEnds.get(queueId) ?? queueOffset;
          this.#noteSkipped(Math.max(0, end - (next.get(queueId) ?? end)));
        }
        this.#offsets.clear();
        for (const [queueId, offset] of next) if (listed.has(queueId)) this.#offsets.set(queueId, offset);
        return (this.#ends = queues.map(({ queueId, maxOffset }) => ({ queueId, queueOffset: maxOffset })));
      },
    );
  }

  /** Returns a refusal if the offsets predate a restore or recovery, because the cursor would skip new messages (S48). */
  #verify(histories: Histories): Refusal | undefined {
    for (const [queueId, history] of histories) {
      if (history !== (this.#histories.get(queueId) ?? history))
        return refused(
          'POSITION_INVALID',
          `topic ${this.#source.topic} was restored or recovered; subscribe again`,
        );
      this.#histories.set(queueId, history);
    }
    return undefined;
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
  readonly #selection: Selection;
  #positions: readonly QueuePosition[] | undefined;
  #reads = 0;
  /** The number of the last read that reached the end, and of the last read before the newest `markEnd`. */
  #endedRead = -1;
  #markedRead = -1;
  #pause: AbortController | undefined;

  constructor(context: BrokerContext, subscription: Subscription, selection: Selection) {
    this.#context = context;
    this.#subscription = subscription;
    this.#selection = selection;
  }

  async next(take: (messages: readonly StoredMessage[]) => void): Promise<Outcome<void>> {
    if (this.#endedRead === this.#reads && this.#markedRead < this.#reads) {
      this.#pause = new AbortController();
      await delay(this.#context.clock, browseIntervalMs, this.#pause.signal);
    }
    this.#reads += 1;
    const request = { filter: this.#selection.filter, positions: this.#positions, ...pageLimits };
    const page = await this.#context.retry((limits) => this.#subscription.browse(request, limits));
    return mapDone(page, ({ records, positions, isEnd }) => {
      this.#positions = positions;
      if (isEnd) this.#endedRead = this.#reads;
      take(
        records
          .flatMap(readStored)
          .filter((message) => !this.#selection.omits(message) && !message.isExpired(this.#context.wallMs())),
      );
    });
  }

  markEnd(): Promise<Outcome<() => boolean>> {
    const marked = (this.#markedRead = this.#reads);
    this.#pause?.abort();
    return Promise.resolve(done(() => this.#endedRead > marked));
  }
}
