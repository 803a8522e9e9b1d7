import {
  decodeSubscriptions,
  encodeSubscriptions,
  type StoredSubscription,
} from '../../../model/mqtt/subscriptions.ts';
import type { Session } from '../../../model/sessions/session.ts';
import {
  type Acknowledgement,
  type Problem,
  reason,
  type Subscribe,
  type Unsubscribe,
} from '../wire/packets.ts';
import {
  type Progress,
  type Recipient,
  sessionField,
  type Subscriber,
  type SubscribersOptions,
} from './contracts.ts';
import { Cursor, type CursorOwner } from './cursor.ts';
import type { TailFeed } from './feed.ts';
import { deliveryLimits } from './limits.ts';
import { Memberships, type MembershipsOwner } from './memberships.ts';
import { decodeOutgoing, encodeOutgoing } from '../../../model/mqtt/outgoing.ts';
import type { FirstPages, RetainedReads } from './retained-reads.ts';
import { RetainedReplay } from './retained-replay.ts';
import { unreadable } from './source.ts';
import { decide, type Grant, isGrant, isShared, withGrants } from './subscribe-plan.ts';
import { Window, type WindowOwner } from './window.ts';

/** What the subscribers of one broker share. */
export interface DeliveryContext {
  readonly options: SubscribersOptions;
  readonly feed: TailFeed;
  readonly retained: RetainedReads;
  readonly attached: Set<SessionSubscriber>;
}

const problems = {
  gap: {
    code: reason.quotaExceeded,
    text: 'retention deleted messages before this client received them, so its session has ended; connect and subscribe again',
  },
  full: {
    code: reason.quotaExceeded,
    text: "the session or the broker group's session table is full; remove subscriptions or delete unused sessions",
  },
  busy: {
    code: reason.quotaExceeded,
    text: `more than ${deliveryLimits.pendingChanges} SUBSCRIBE and UNSUBSCRIBE packets await a response; wait for the responses`,
  },
  noLocal: { code: reason.protocolError, text: 'a shared subscription cannot have the No Local option' },
} satisfies Record<string, Problem>;

/**
 * Delivers to one connection, in this order: what an earlier connection left unacknowledged, retained messages, and the queue.
 * Nothing new is delivered while the subscriptions change, so the cursor cannot pass the offset at which a new one starts.
 */
export class SessionSubscriber implements Subscriber, WindowOwner, CursorOwner, MembershipsOwner {
  readonly recipient: Recipient;
  readonly window: Window;
  subscriptions: readonly StoredSubscription[] = [];
  readonly #context: DeliveryContext;
  readonly #cursor: Cursor;
  /** Exists until the client has acknowledged all retained messages. */
  #replay: RetainedReplay | undefined;
  #memberships: Memberships | undefined;
  #changes: Promise<void> | undefined;
  #changeCount = 0;
  #savedPosition: number | null;
  #followsMark = false;
  #hasGap = false;
  #isDetached = false;

  constructor(context: DeliveryContext, recipient: Recipient, session: Session) {
    this.#context = context;
    this.recipient = recipient;
    this.#savedPosition = session.position ?? null;
    const outgoing = decodeOutgoing(session.fields[sessionField.outgoing], session.position);
    const { next, deliveries, replayed } = outgoing;
    this.window = new Window(this, outgoing, session.fields[sessionField.staleIds]);
    this.#cursor = new Cursor(this, next);
    const subscriptions = decodeSubscriptions(session.fields[sessionField.subscriptions]);
    if (subscriptions.length === 0 && deliveries.length === 0) return;
    this.#setSubscriptions(subscriptions);
    if (this.window.hasRetained) this.#startReplay();
    for (const [index, { filter, retainedBelow }] of subscriptions.entries()) {
      if (retainedBelow === 0) continue;
      const replay = this.#startReplay();
      replay.add(filter);
      replay.progress.set(filter, replayed[index] ?? '');
    }
    this.#change(() => this.#resume());
  }

  get options(): SubscribersOptions {
    return this.#context.options;
  }

  get clientId(): string {
    return this.recipient.clientId;
  }

  /** Shared subscriptions leave half of the window to the session's other subscriptions, so that they cannot starve them. */
  get acceptsShared(): boolean {
    if (this.#changeCount > 0 || this.#cursor.hasResends) return false;
    return this.#cursor.routes.length === 0 || !this.window.isHalfShared;
  }

  subscribe(packet: Subscribe, then?: () => void): void {
    if (packet.subscriptions.some(({ filter, noLocal }) => noLocal && isShared(filter)))
      this.recipient.link.close(problems.noLocal);
    else this.#change(() => this.#subscribe(packet), then);
  }

  unsubscribe(packet: Unsubscribe, then?: () => void): void {
    this.#change(() => this.#unsubscribe(packet), then);
  }

  acknowledge(packet: Acknowledgement): void {
    this.window.acknowledge(packet);
    this.advance();
  }

  drained(): void {
    this.advance();
  }

  detach(): Progress {
    const progress = this.#progress();
    this.#isDetached = true;
    this.#context.attached.delete(this);
    this.#context.feed.route(this.#cursor, []);
    this.#memberships?.close();
    this.window.close();
    if (!this.recipient.isPersistent) return {};
    return { ...progress, followsMark: false, ...(this.#hasGap && { expiryMs: 0 }) };
  }

  advance(): void {
    this.window.flush();
    if (this.#isDetached || this.#changeCount > 0) return;
    const cursor = this.#cursor;
    const mayRun =
      this.#replay === undefined || this.window.resendsQueueFirst || this.#advanceReplay(this.#replay);
    if (mayRun && cursor.state === 'stopped' && this.window.hasRoom(cursor.blockedQos))
      this.#context.feed.run(cursor);
    this.#memberships?.ready();
  }

  /** Returns whether the session follows the mark. Saves the position if that changes, or if a session that does not follow has moved. */
  prepareForMark(mark: number): boolean {
    const position = this.#position();
    const followsMark = position !== null && position >= mark;
    if (followsMark !== this.#followsMark || (!followsMark && position !== this.#savedPosition)) {
      this.#followsMark = followsMark;
      this.#savedPosition = position;
      this.recipient.save({ position, followsMark });
    }
    return followsMark;
  }

  saveProgress(then: () => void): void {
    this.#save(this.#progress(), (isStored) =>
      isStored ? then() : this.recipient.link.close(problems.full),
    );
  }

  onResent(): void {
    this.#context.feed.stop(this.#cursor);
    this.advance();
  }

  fail(cause: 'unreadable' | 'gap'): void {
    if (this.#isDetached) return;
    if (cause === 'gap') {
      this.#hasGap = true;
      this.options.onWarning?.(
        `ending the MQTT session "${this.clientId}", because retention deleted messages that it had not received`,
      );
    }
    this.recipient.link.close(cause === 'gap' ? problems.gap : unreadable);
  }

  /** Returns whether all retained messages have been sent. */
  #advanceReplay(replay: RetainedReplay): boolean {
    if (!replay.advance()) return false;
    if (!this.window.hasRetained && !this.#isDetached) {
      this.#replay = undefined;
      this.#setSubscriptions(this.subscriptions.map((each) => ({ ...each, retainedBelow: 0 })));
      void this.#saveSubscriptions();
    }
    return true;
  }

  /** Runs the changes of the subscriptions one after the other. */
  #change(run: () => Promise<void>, then?: () => void): void {
    if (this.#changeCount >= deliveryLimits.pendingChanges) return this.recipient.link.close(problems.busy);
    this.#changeCount += 1;
    this.#context.feed.stop(this.#cursor);
    this.#changes = this.#runAfter(this.#changes, run, then);
  }

  async #runAfter(
    previous: Promise<void> | undefined,
    run: () => Promise<void>,
    then?: () => void,
  ): Promise<void> {
    await previous;
    if (!this.#isDetached) await run();
    this.#changeCount -= 1;
    if (this.#changeCount === 0) this.#changes = undefined;
    this.advance();
    then?.();
  }

  async #resume(): Promise<void> {
    const { feed, retained } = this.#context;
    const end = feed.end ?? (await retained.read([]))?.end;
    if (end === undefined) return this.fail('unreadable');
    this.#cursor.connectedAt = end;
    for (const { filter } of this.subscriptions) {
      const problem = isShared(filter) ? await this.#join(filter) : undefined;
      if (problem !== undefined) return this.recipient.link.close(problem);
    }
  }

  async #subscribe({ id, subscriptions: requests }: Subscribe): Promise<void> {
    const decisions = decide(requests, this.subscriptions, this.recipient);
    for (const [index, each] of decisions.entries())
      if (isGrant(each) && isShared(each.filter)) decisions[index] = (await this.#join(each.filter)) ?? each;
    const grants = decisions.filter(isGrant);
    const filters = grants.filter((each) => each.sendsRetained).map(({ filter }) => filter);
    const read = await this.#context.retained.firstPages(filters);
    if (read === undefined) return this.fail('unreadable');
    const isStored = grants.length === 0 || (await this.#grant(grants, read));
    const results = decisions.map((each) => (isGrant(each) ? (isStored ? each.qos : problems.full) : each));
    for (const result of results) if (typeof result !== 'number') this.options.onRefused?.();
    this.recipient.link.respond('suback', id, results);
  }

  /** Stores the subscriptions, and then queues their retained messages. Returns false if the session would be too large. */
  async #grant(grants: readonly Grant[], { end, pages }: FirstPages): Promise<boolean> {
    for (const filter of pages.keys()) this.#replay?.progress.delete(filter);
    const owing = grants.map((grant) => ({ ...grant, sendsRetained: pages.has(grant.filter) }));
    const isStored = await this.#commit(withGrants(this.subscriptions, owing, end));
    if (isStored) for (const [filter, page] of pages) this.#startReplay().add(filter, page);
    return isStored;
  }

  async #unsubscribe({ id, filters }: Unsubscribe): Promise<void> {
    const remaining = new Map(this.subscriptions.map((each) => [each.filter, each]));
    const results = filters.map((filter) =>
      remaining.delete(filter) ? reason.success : reason.noSubscriptionExisted,
    );
    const isStored =
      remaining.size === this.subscriptions.length || (await this.#commit([...remaining.values()]));
    // MQTT 3.1.1 cannot report a failed UNSUBSCRIBE.
    if (!isStored) return this.recipient.link.close(problems.full);
    for (const filter of filters) this.#replay?.delete(filter);
    this.recipient.link.respond('unsuback', id, results);
  }

  /** Replaces and stores the subscriptions. If the session would be too large, it keeps the old ones and returns false. */
  async #commit(subscriptions: readonly StoredSubscription[]): Promise<boolean> {
    if (this.#isDetached) return false;
    const old = this.subscriptions;
    this.#setSubscriptions(subscriptions);
    const isStored = await this.#saveSubscriptions();
    if (!isStored) this.#setSubscriptions(old);
    this.#memberships?.prune();
    return isStored;
  }

  #setSubscriptions(subscriptions: readonly StoredSubscription[]): void {
    this.subscriptions = subscriptions;
    this.#context.feed.route(
      this.#cursor,
      subscriptions.filter(({ filter }) => !isShared(filter)),
    );
  }

  #startReplay(): RetainedReplay {
    return (this.#replay ??= new RetainedReplay(this.#cursor, this.#context.retained, () => this.advance()));
  }

  #join(filter: string): Promise<Problem | undefined> {
    if (this.#isDetached) return Promise.resolve(undefined);
    return (this.#memberships ??= new Memberships(this)).join(filter);
  }

  #position(): number | null {
    const next = this.#cursor.routes.length > 0 ? this.#context.feed.nextOf(this.#cursor) : Infinity;
    const position = Math.min(next, this.window.lowestOffset);
    return position === Infinity ? null : position;
  }

  #progress(subscriptions?: Buffer): Progress {
    const progress = this.#replay?.progress;
    const outgoing = encodeOutgoing({
      next: this.#context.feed.nextOf(this.#cursor),
      deliveries: this.window.stored(),
      lastId: this.window.lastId,
      replayed:
        progress === undefined ? [] : this.subscriptions.map(({ filter }) => progress.get(filter) ?? ''),
    });
    const fields = [subscriptions, outgoing];
    if (this.window.staleIds !== undefined) fields.push(undefined, this.window.staleIds.field);
    return { position: this.#position(), fields };
  }

  #saveSubscriptions(): Promise<boolean> {
    if (!this.recipient.isPersistent) return Promise.resolve(true);
    return new Promise((resolve) =>
      this.#save(this.#progress(encodeSubscriptions(this.subscriptions)), resolve),
    );
  }

  #save(progress: Progress, then: (isStored: boolean) => void): void {
    this.#savedPosition = progress.position ?? null;
    this.recipient.save(progress, (isStored) => {
      if (!this.#isDetached) then(isStored);
    });
  }
}
