import type { Qos, StoredMqttMessage } from '../../../model/mqtt/message.ts';
import { matchesFilter } from '../../../model/mqtt/names.ts';
import type { StoredSubscription } from '../../../model/mqtt/subscriptions.ts';
import type { FilterTrie } from '../../../model/mqtt/filter-trie.ts';
import { indexAt, type Page } from './source.ts';
import { noIds, type Window } from './window.ts';
import { deliveryLimits } from './limits.ts';

/** A subscription that is not shared, as the trie holds it. */
export interface Route {
  readonly filter: string;
  readonly subscription: StoredSubscription;
  readonly cursor: Cursor;
}

/**
 * A `live` cursor receives messages as the tail reads them, and one that is `behind` is catching up. A `stopped` cursor costs
 * nothing until its owner runs it again, for example because its window has room.
 */
export type CursorState = 'live' | 'behind' | 'stopped';

export interface CursorOwner {
  readonly clientId: string;
  readonly window: Window;
  readonly recipient: { readonly isPersistent: boolean; readonly ruleChars?: number };
  /** Called when the cursor has repeated all deliveries of an earlier connection. */
  onResent(): void;
  /** Called if the cursor cannot continue, because the leader cannot be read or retention has deleted its messages. */
  fail(cause: 'unreadable' | 'gap'): void;
}

/** A session's position in the queue. Instead of buffering a message that does not fit the window, the cursor stops at it. */
export class Cursor {
  readonly owner: CursorOwner;
  state: CursorState = 'stopped';
  /** The offset of the next message to consider. A live cursor has also passed everything in the tail. */
  next: number;
  /** The end of the queue when the client connected. Messages below it are not delivered at QoS 0. */
  connectedAt = 0;
  /** By topic filter. */
  readonly routes = new Map<string, Route>();
  /** The QoS of the message that the cursor stopped at. */
  blockedQos: Qos = 0;
  #isMatched = false;
  /** The combined options of the subscriptions that match the current message. The object is reused for every message. */
  readonly #match = { qos: 0 as Qos, retain: false, subscriptionIds: noIds };

  constructor(owner: CursorOwner, next: number) {
    this.owner = owner;
    this.next = next;
  }

  get hasResends(): boolean {
    return this.owner.window.restored('queue') !== undefined;
  }

  /** The offset that the cursor must read next. */
  get needs(): number {
    return this.owner.window.restored('queue')?.offset ?? this.next;
  }

  canUse({ from, next, filters }: Page, needs = this.needs): boolean {
    if (needs < from || needs >= next) return false;
    if (filters === undefined) return true;
    for (const filter of this.routes.keys()) if (!filters.has(filter)) return false;
    return !this.hasResends;
  }

  /** Repeats the page's deliveries that an earlier connection left unacknowledged, even if their subscription has ended. */
  resend(page: Page): void {
    const { window } = this.owner;
    for (let each = window.restored('queue'); each !== undefined; each = window.restored('queue')) {
      if (!this.canUse(page)) return;
      if (!window.hasRoom(each.qos)) return this.#block(each.qos);
      const message = page.messages[indexAt(page, each.offset)];
      if (message?.offset === each.offset) {
        if (!window.admit(message)) return this.#block(each.qos);
        for (const { filter, subscription } of this.routes.values())
          if (matchesFilter(filter, message.name)) this.match(subscription, message);
        window.resend(each, message, this.#match);
        this.#clear();
      } else window.abandon(each);
    }
    this.owner.onResent();
  }

  /** Notes a subscription whose filter matches the message. Overlapping subscriptions yield one delivery, at their highest QoS. */
  match(subscription: StoredSubscription, message: StoredMqttMessage): void {
    if (message.offset < subscription.from) return;
    if (subscription.noLocal && message.sender === this.owner.clientId) return;
    const qos = lowerQos(subscription.qos, message.qos);
    const match = this.#match;
    this.#isMatched = true;
    if (qos > match.qos) match.qos = qos;
    if (subscription.retainAsPublished && message.retain) match.retain = true;
    if (subscription.identifier !== 0)
      match.subscriptionIds = [...match.subscriptionIds, subscription.identifier];
  }

  /** Delivers the message if `match` has noted a subscription. */
  deliver(message: StoredMqttMessage): void {
    if (!this.#isMatched) return;
    const { qos } = this.#match;
    const { window } = this.owner;
    if (qos > 0 || message.offset >= this.connectedAt) {
      if (window.hasRoom(qos) && window.admit(message)) {
        this.next = message.offset + 1;
        window.send(message, this.#match, 'queue');
      } else {
        this.next = message.offset;
        this.#block(qos);
      }
    }
    this.#clear();
  }

  #block(qos: Qos): void {
    this.state = 'stopped';
    this.blockedQos = qos;
  }

  #clear(): void {
    this.#isMatched = false;
    this.#match.qos = 0;
    this.#match.retain = false;
    this.#match.subscriptionIds = noIds;
  }
}

export function lowerQos(a: Qos, b: Qos): Qos {
  return a < b ? a : b;
}

/** Returns the Subscription Identifiers of a message that matches only this subscription. */
export function idsOf({ identifier }: StoredSubscription): readonly number[] {
  return identifier === 0 ? noIds : [identifier];
}

const matched: Route[] = [];

/**
 * Offers a message to the trie's cursors that are in the given state, and returns a measure of the work done.
 * @param only restricts the offer to these cursors
 */
export function dispatch(
  trie: FilterTrie<Route>,
  message: StoredMqttMessage,
  state: CursorState,
  only?: ReadonlySet<Cursor>,
): number {
  const visited = trie.match(message.name, matched);
  for (const { cursor, subscription } of matched)
    if (cursor.state === state && cursor.next <= message.offset && only?.has(cursor) !== false)
      cursor.match(subscription, message);
  let ruleChars = 0;
  for (const { cursor } of matched) {
    cursor.deliver(message);
    ruleChars += cursor.owner.recipient.ruleChars ?? 0;
  }
  const work = visited + matched.length + Math.floor(ruleChars / deliveryLimits.ruleCharsPerStep);
  matched.length = 0;
  return work;
}
