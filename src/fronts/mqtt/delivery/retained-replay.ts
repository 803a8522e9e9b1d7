import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { StoredSubscription } from '../../../model/mqtt/subscriptions.ts';
import { type Cursor, idsOf, lowerQos } from './cursor.ts';
import type { Outgoing, ReplayProgress } from '../../../model/mqtt/outgoing.ts';
import { deliveryLimits } from './limits.ts';
import type { RetainedMessages, RetainedReads } from './retained-reads.ts';
import { messageOverheadBytes } from './source.ts';
import type { SubscriptionTable } from './subscription-table.ts';

type StoredProgress = Pick<Outgoing, 'replayed' | 'moreReplayed'>;

interface Owed {
  page: RetainedMessages;
  index: number;
  readonly prefetchedBytes: number;
}

const unread: RetainedMessages = { messages: [], next: '' };

/** Sends a connection the retained messages of its new subscriptions, in the order of their names and as fast as its window allows. */
export class RetainedReplay {
  readonly #cursor: Cursor;
  readonly #reads: RetainedReads;
  readonly #onRead: () => void;
  /** By topic filter. */
  readonly #owed = new Map<string, Owed>();
  /** By topic filter. The session stores it, so that the next connection does not repeat what the client has acknowledged. */
  readonly progress = new Map<string, ReplayProgress>();
  /** The topic filters whose messages have all been sent, but may be unacknowledged. */
  readonly #sent = new Set<string>();
  #prefetchedBytes = 0;
  #isReading = false;

  constructor(cursor: Cursor, reads: RetainedReads, onRead: () => void) {
    this.#cursor = cursor;
    this.#reads = reads;
    this.#onRead = onRead;
  }

  add(filter: string, firstPage = unread): void {
    this.delete(filter);
    const page = this.#prefetchedBytes < deliveryLimits.retainedPrefetchBytes ? firstPage : unread;
    const prefetchedBytes = page.messages.reduce(
      (sum, { payload, properties }) => sum + messageOverheadBytes + payload.length + properties.length,
      0,
    );
    this.#prefetchedBytes += prefetchedBytes;
    this.#owed.set(filter, { page, index: 0, prefetchedBytes });
  }

  /** Continues the replay of an earlier connection. */
  restore(subscriptions: SubscriptionTable, { replayed, moreReplayed }: StoredProgress): void {
    const stored = new Map(moreReplayed);
    for (const [index, { filter }] of subscriptions.page(0).entries())
      stored.set(filter, replayed[index] ?? '');
    for (const { filter, retainedBelow } of subscriptions.all()) {
      if (retainedBelow === 0) continue;
      this.add(filter);
      const progress = stored.get(filter);
      if (progress !== undefined) this.progress.set(filter, progress);
    }
  }

  stored(subscriptions: SubscriptionTable): StoredProgress {
    const firstPage = new Set(subscriptions.page(0).map(({ filter }) => filter));
    return {
      replayed: Array.from(firstPage, (filter) => this.progress.get(filter) ?? ''),
      moreReplayed: [...this.progress].filter(
        ([filter]) => !firstPage.has(filter) && subscriptions.get(filter) !== undefined,
      ),
    };
  }

  delete(filter: string): void {
    this.progress.delete(filter);
    this.#sent.delete(filter);
    this.#removeOwed(filter);
  }

  /** Removes and returns a batch of topic filters whose messages the client has all acknowledged, if there is one. */
  takeDelivered(): string[] {
    if ((this.#owed.size > 0 && !this.#isBatchFull) || this.#cursor.owner.window.hasRetained) return [];
    const filters = [...this.#sent];
    for (const filter of filters) this.delete(filter);
    return filters;
  }

  /** Sends what fits the window, and returns whether everything has been sent. */
  advance(): boolean {
    for (const [filter, owed] of this.#owed) {
      if (this.#isBatchFull) return false;
      const route = this.#cursor.routes.get(filter);
      if (route !== undefined) {
        if (!this.#sendPage(route.subscription, owed)) return false;
        if (owed.page.next !== undefined) {
          if (!this.#isReading) void this.#read();
          return false;
        }
        this.progress.set(filter, true);
        this.#sent.add(filter);
      }
      this.#removeOwed(filter);
    }
    // What remains from an earlier connection has since been replaced or removed.
    const { window } = this.#cursor.owner;
    for (let each = window.restored('retained'); each !== undefined; each = window.restored('retained'))
      window.abandon(each);
    return true;
  }

  /**
   * The replay waits for the acknowledgements of a full batch, which bounds the progress that every save includes. It cannot wait
   * for a delivery of an earlier connection, because a later filter may have to repeat that one first.
   */
  get #isBatchFull(): boolean {
    return (
      this.#sent.size >= deliveryLimits.filtersPerChange &&
      this.#cursor.owner.window.restored('retained') === undefined
    );
  }

  #removeOwed(filter: string): void {
    this.#prefetchedBytes -= this.#owed.get(filter)?.prefetchedBytes ?? 0;
    this.#owed.delete(filter);
  }

  /** Returns whether the whole page has been sent. */
  #sendPage(subscription: StoredSubscription, owed: Owed): boolean {
    for (; ; owed.index += 1) {
      const message = owed.page.messages[owed.index];
      if (message === undefined) return true;
      if (this.#isOwed(subscription, message) && !this.#send(subscription, message)) return false;
    }
  }

  #isOwed({ qos, noLocal, retainedBelow }: StoredSubscription, message: StoredMqttMessage): boolean {
    if (noLocal && message.sender === this.#cursor.owner.clientId) return false;
    if (message.offset < retainedBelow) return true;
    // The cursor delivers a message that is newer than the subscription, unless it has QoS 0 and predates the connection.
    return lowerQos(qos, message.qos) === 0 && message.offset < this.#cursor.connectedAt;
  }

  /** Repeats an unacknowledged delivery of the message, and sends it unless the subscription already has. Returns false without room. */
  #send(subscription: StoredSubscription, message: StoredMqttMessage): boolean {
    const { window } = this.#cursor.owner;
    const qos = lowerQos(subscription.qos, message.qos);
    const match = { qos, retain: true, subscriptionIds: idsOf(subscription) };
    const restored = window.restored('retained', message.offset);
    if (restored !== undefined) {
      if (!window.hasRoom(restored.qos)) return false;
      window.resend(restored, message, match);
    }
    const progress = this.progress.get(subscription.filter) ?? '';
    if (progress === true || message.name <= progress) return true;
    if (!window.hasRoom(qos) || !window.admit(message)) return false;
    this.progress.set(subscription.filter, message.name);
    window.send(message, match, 'retained');
    return true;
  }

  /** Reads the next page of the first filter. If that is its first page, the same read serves the unread filters that follow. */
  async #read(): Promise<void> {
    const batch: (readonly [string, Owed])[] = [];
    for (const [filter, owed] of this.#owed) {
      if (batch.length === 0 || owed.page === unread) batch.push([filter, owed]);
      if (owed.page !== unread || batch.length === deliveryLimits.retainedQueries) break;
    }
    this.#isReading = true;
    const read = await this.#reads.read(
      batch.map(([filter, { page }]) => ({ filter, after: page.next ?? '' })),
    );
    if (read === undefined) return this.#cursor.owner.fail('unreadable');
    this.#isReading = false;
    for (const [at, [, owed]] of batch.entries()) {
      owed.page = read.pages[at] ?? unread;
      owed.index = 0;
    }
    this.#onRead();
  }
}
