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
import {
  changesOf,
  decide,
  type Grant,
  isGrant,
  isShared,
  needsMembership,
  type SubscriptionLimits,
} from './subscribe-plan.ts';
import { type SubscriptionChanges, SubscriptionTable } from './subscription-table.ts';
import { Window, type WindowOwner } from './window.ts';

/** What the subscribers of one broker share. */
export interface DeliveryContext extends SubscriptionLimits {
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
  readonly subscriptions: SubscriptionTable;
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
    const { next, deliveries } = outgoing;
    this.subscriptions = new SubscriptionTable(session.fields, context.budget);
    this.window = new Window(this, outgoing, session.fields[sessionField.staleIds]);
    this.#cursor = new Cursor(this, next);
    const subscriptions = this.subscriptions.all();
    if (subscriptions.length === 0 && deliveries.length === 0) return;
    this.#route(new Map(subscriptions.map((each) => [each.filter, each])));
    if (this.window.hasRetained || subscriptions.some(({ retainedBelow }) => retainedBelow > 0))
      this.#startReplay().restore(this.subscriptions, outgoing);
    this.#change(() => this.#resume());
  }

  get options(): SubscribersOptions {
    return this.#context.options;
  }

  get clientId(): string {
    return this.recipient.clientId;
  }

  get hasSubscriptions(): boolean {
    return this.subscriptions.size > 0;
  }

  /** Shared subscriptions leave half of the window to the session's other subscriptions, so that they cannot starve them. */
  get acceptsShared(): boolean {
    if (this.#changeCount > 0 || this.#cursor.hasResends) return false;
    return this.#cursor.routes.size === 0 || !this.window.isHalfShared;
  }

  /** Deliveries that are saved ahead fill the window, so they would starve shared subscriptions. */
  get savesAhead(): boolean {
    return this.recipient.isPersistent && this.#memberships === undefined;
  }

  subscribe(packets: readonly Subscribe[], then?: () => void): void {
    if (
      packets
        .flatMap((packet) => packet.subscriptions)
        .some(({ filter, noLocal }) => noLocal && isShared(filter))
    )
      this.recipient.link.close(problems.noLocal);
    else this.#change(() => this.#subscribe(packets), then);
  }

  unsubscribe(packets: readonly Unsubscribe[], then?: () => void): void {
    this.#change(() => this.#unsubscribe(packets), then);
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
    this.#context.feed.route(
      this.#cursor,
      Array.from(this.#cursor.routes.keys(), (filter) => [filter, undefined] as const),
    );
    this.subscriptions.close();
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
    const isSent = replay.advance();
    if (this.#isDetached) return false;
    if (isSent && !this.window.hasRetained) this.#replay = undefined;
    const delivered = replay.takeDelivered().flatMap((filter) => this.subscriptions.get(filter) ?? []);
    if (delivered.length === 0 && this.#replay !== undefined) return isSent;
    void this.#savePages(
      this.#apply(new Map(delivered.map((each) => [each.filter, { ...each, retainedBelow: 0 }]))),
    );
    return isSent || this.#advanceReplay(replay);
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
    for (const { filter } of this.subscriptions.all()) {
      const problem = needsMembership(filter) ? await this.#join(filter) : undefined;
      if (problem !== undefined) return this.recipient.link.close(problem);
    }
  }

  async #subscribe(packets: readonly Subscribe[]): Promise<void> {
    const subscriptions = packets.flatMap((packet) => packet.subscriptions);
    const results: (number | Problem)[] = [];
    while (results.length < subscriptions.length) {
      const requests = subscriptions.slice(results.length, results.length + deliveryLimits.filtersPerChange);
      const batch = await this.#subscribeBatch(requests);
      if (this.#isDetached) return;
      if (batch === undefined) return this.fail('unreadable');
      results.push(...batch);
    }
    for (const packet of packets)
      this.recipient.link.respond('suback', packet.id, results.splice(0, packet.subscriptions.length));
  }

  /** Returns the result of each request, or undefined if the leader cannot be read. */
  async #subscribeBatch(requests: Subscribe['subscriptions']): Promise<(number | Problem)[] | undefined> {
    const decisions = decide(requests, this.subscriptions, this.recipient, this.#context);
    for (const [index, each] of decisions.entries())
      if (isGrant(each) && needsMembership(each.filter))
        decisions[index] = (await this.#join(each.filter)) ?? each;
    const grants = decisions.filter(isGrant);
    const filters = grants.filter((each) => each.sendsRetained).map(({ filter }) => filter);
    const read = await this.#context.retained.firstPages(filters);
    if (read === undefined) return undefined;
    const isStored = grants.length === 0 || (await this.#grant(grants, read));
    const results = decisions.map((each) => (isGrant(each) ? (isStored ? each.qos : problems.full) : each));
    for (const [index, result] of results.entries())
      if (typeof result !== 'number')
        this.recipient.onSubscribeRefused(requests[index]?.filter ?? '', result);
    return results;
  }

  /** Stores the subscriptions, and then queues their retained messages. Returns false if the session would be too large. */
  async #grant(grants: readonly Grant[], { end, pages }: FirstPages): Promise<boolean> {
    for (const filter of pages.keys()) this.#replay?.progress.delete(filter);
    const owing = grants.map((grant) => ({ ...grant, sendsRetained: pages.has(grant.filter) }));
    const isStored = await this.#commit(changesOf(this.subscriptions, owing, end));
    if (isStored) for (const [filter, page] of pages) this.#startReplay().add(filter, page);
    return isStored;
  }

  async #unsubscribe(packets: readonly Unsubscribe[]): Promise<void> {
    const filters = packets.flatMap((packet) => packet.filters);
    const removed = new Map<string, undefined>();
    const results = filters.map((filter) => {
      if (removed.has(filter) || this.subscriptions.get(filter) === undefined)
        return reason.noSubscriptionExisted;
      removed.set(filter, undefined);
      return reason.success;
    });
    const isStored = removed.size === 0 || (await this.#commit(removed));
    if (!isStored) {
      // The progress is stored by position, and restoring the subscriptions has changed their order.
      this.#replay?.progress.clear();
      // MQTT 3.1.1 cannot report a failed UNSUBSCRIBE.
      return this.recipient.link.close(problems.full);
    }
    for (const filter of filters) this.#replay?.delete(filter);
    for (const packet of packets)
      this.recipient.link.respond('unsuback', packet.id, results.splice(0, packet.filters.length));
  }

  /** Changes and stores the subscriptions. If the session would be too large, it keeps the old ones and returns false. */
  async #commit(changes: SubscriptionChanges): Promise<boolean> {
    if (this.#isDetached) return false;
    const old = new Map(Array.from(changes.keys(), (filter) => [filter, this.subscriptions.get(filter)]));
    const isStored = await this.#savePages(this.#apply(changes));
    if (!isStored) this.#restore(old);
    this.#memberships?.prune();
    return isStored;
  }

  #restore(old: SubscriptionChanges): void {
    if (!this.#isDetached) this.#apply(old);
  }

  /** Returns the pages of subscriptions that have changed. */
  #apply(changes: SubscriptionChanges): ReadonlySet<number> {
    this.#route(changes);
    return this.subscriptions.apply(changes);
  }

  #route(changes: SubscriptionChanges): void {
    this.#context.feed.route(
      this.#cursor,
      [...changes].filter(([filter]) => !isShared(filter)),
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
    const next = this.#cursor.routes.size > 0 ? this.#context.feed.nextOf(this.#cursor) : Infinity;
    const position = Math.min(next, this.window.lowestOffset);
    return position === Infinity ? null : position;
  }

  #progress(pages: Iterable<number> = []): Progress {
    const fields = this.subscriptions.encode(pages);
    fields[sessionField.outgoing] = encodeOutgoing({
      next: this.#context.feed.nextOf(this.#cursor),
      deliveries: this.window.stored(),
      lastId: this.window.lastId,
      ...(this.#replay?.stored(this.subscriptions) ?? { replayed: [], moreReplayed: [] }),
    });
    if (this.window.staleIds !== undefined) fields[sessionField.staleIds] = this.window.staleIds.field;
    return { position: this.#position(), fields: Array.from(fields) };
  }

  #savePages(pages: Iterable<number>): Promise<boolean> {
    if (!this.recipient.isPersistent) return Promise.resolve(true);
    return new Promise((resolve) => this.#save(this.#progress(pages), resolve));
  }

  #save(progress: Progress, then: (isStored: boolean) => void): void {
    this.#savedPosition = progress.position ?? null;
    this.recipient.save(progress, (isStored) => {
      if (!this.#isDetached) then(isStored);
    });
  }
}
