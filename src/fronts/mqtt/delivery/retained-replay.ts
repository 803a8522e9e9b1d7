import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import type { StoredSubscription } from '../../../model/mqtt/subscriptions.ts';
import { type Cursor, idsOf, lowerQos } from './cursor.ts';
import type { ReplayProgress } from '../../../model/mqtt/outgoing.ts';
import type { RetainedMessages, RetainedReads } from './retained-reads.ts';

interface Owed {
  page: RetainedMessages;
  index: number;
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
  #isReading = false;

  constructor(cursor: Cursor, reads: RetainedReads, onRead: () => void) {
    this.#cursor = cursor;
    this.#reads = reads;
    this.#onRead = onRead;
  }

  add(filter: string, page = unread): void {
    this.#owed.set(filter, { page, index: 0 });
  }

  delete(filter: string): void {
    this.progress.delete(filter);
    this.#owed.delete(filter);
  }

  /** Sends what fits the window, and returns whether everything has been sent. */
  advance(): boolean {
    for (const [filter, owed] of this.#owed) {
      const route = this.#cursor.routes.find((each) => each.filter === filter);
      if (route !== undefined) {
        if (!this.#sendPage(route.subscription, owed)) return false;
        if (owed.page.next !== undefined) {
          if (!this.#isReading) void this.#read(filter, owed, owed.page.next);
          return false;
        }
        this.progress.set(filter, true);
      }
      this.#owed.delete(filter);
    }
    // What remains from an earlier connection has since been replaced or removed.
    const { window } = this.#cursor.owner;
    for (let each = window.restored('retained'); each !== undefined; each = window.restored('retained'))
      window.abandon(each);
    return true;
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

  async #read(filter: string, owed: Owed, after: string): Promise<void> {
    this.#isReading = true;
    const page = (await this.#reads.read([{ filter, after }]))?.pages[0];
    if (page === undefined) return this.#cursor.owner.fail('unreadable');
    this.#isReading = false;
    owed.page = page;
    owed.index = 0;
    this.#onRead();
  }
}
