import { refusedAtLimit, type Outcome } from '../../../../errors/outcome.ts';
import type { MessageFilter } from '../../../../model/filter/message-filter.ts';
import type { ReceiveRequest } from '../../../api.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import type { LeaderContext } from '../../context.ts';
import { maxAttemptsOf } from '../../leases/attempt-limit.ts';
import { Allowance } from '../../../queues/allowance.ts';
import { tooManyLeases } from '../availability.ts';
import type { Selected } from '../picked.ts';
import type { GroupReceives } from '../group-receives.ts';
import type { MixedFilters } from '../mixed-filters.ts';
import { SelectorIndex, type ScanHooks, type Search } from './selector-index.ts';
import { SelectorWindow } from './selector-window.ts';
import type { GroupPick } from '../message-groups/group-pick.ts';
import type { MessageGroups } from '../message-groups/message-groups.ts';
import { isOrdered } from '../../../../model/topics.ts';
import { OrderedMatches } from './ordered-matches.ts';
import { leaseRoom } from '../../leases/lease-room.ts';
import { DueRetries } from './due-retries.ts';
import { userOf } from '../../../../model/identity/client-key.ts';

/** How long a full window may stand still before waiting receives are refused. Other consumers may free it in the meantime. */
const stalledMaxMs = 5000;
/** Unless the window is full, expired messages are discarded at this interval, so that one command covers many of them. */
const discardIntervalMs = 1000;
/** A scan finds matches before it reports them, for example if it then waits for the disk. The leader checks at this interval. */
const scanCheckMs = 100;

/** What a queue has for a selective receive. `pending` means that a scan or another receive must finish first. */
export type Finding =
  | { readonly kind: 'none' | 'pending' }
  | ({ readonly kind: 'selected' } & Selected)
  | { readonly kind: 'failed'; readonly refuse: () => Outcome<never> };

export const none: Finding = { kind: 'none' };
export const pending: Finding = { kind: 'pending' };

export interface Wanted {
  readonly request: ReceiveRequest;
  readonly selector: MessageFilter;
  /** Whether this request discards expired messages on behalf of all waiting requests. */
  readonly discards: boolean;
}

interface Parts extends ScanHooks {
  readonly groups: MessageGroups;
  readonly mixed: MixedFilters | undefined;
}

/** Selects the messages of one queue for a consumer group's selective receives. */
export class QueueSelector {
  readonly #context: LeaderContext;
  readonly #receives: GroupReceives;
  readonly #window: SelectorWindow;
  readonly #index: SelectorIndex;
  readonly #retries: DueRetries;
  readonly #groups: MessageGroups;
  readonly #ordered: OrderedMatches | undefined;
  readonly #pump: () => void;
  #stalled = { end: -1, sinceMs: 0 };

  constructor(
    context: LeaderContext,
    receives: GroupReceives,
    queueId: number,
    { groups, mixed, ...hooks }: Parts,
  ) {
    this.#groups = groups;
    this.#pump = hooks.onScanned;
    this.#context = context;
    this.#receives = receives;
    this.#window = new SelectorWindow(context, receives, queueId, mixed);
    this.#index = new SelectorIndex(context, this.#window, hooks);
    this.#retries = new DueRetries(context, this.#window);
    this.#ordered = isOrdered(receives.topic.config.type)
      ? new OrderedMatches(this.#window, this.#index)
      : undefined;
  }

  get isStale(): boolean {
    const { isStale, mixed } = this.#window;
    return isStale || (mixed !== undefined && mixed !== this.#receives.filters.mixed);
  }

  find(wanted: Wanted, nowMs: number): Finding {
    const finding = this.#find(wanted, nowMs);
    if (this.#index.isScanning) this.#receives.waiter.wakeAt(nowMs + scanCheckMs);
    return finding;
  }

  #find({ request, selector, discards }: Wanted, nowMs: number): Finding {
    const { queueId } = this.#window;
    const { polls, peeks } = this.#receives;
    const search = this.#index.searchOf(selector, polls.size + peeks.size, userOf(request.clientId));
    // A later message must not overtake one that has returned from the retry table.
    if (this.#index.hasRetests(search)) return this.#continue(search) ?? pending;
    const matches: number[] = [];
    const blocked = search.matches.length > 0 ? this.#collect(search, request, matches, nowMs) : undefined;
    const draining = this.#deadLetterUnclaimed(nowMs);
    const resuming = this.#resume(request, matches, nowMs) ?? draining;
    const isExpiry = discards && this.#window.mixed === undefined;
    const expired = isExpiry ? this.#expired(nowMs) : this.#index.findUnwanted();
    // A new message needs a lease before it can become a dead letter.
    const skipTo = this.#index.newUnclaimedEnd;
    if (matches.length + expired.length > 0 || skipTo > 0)
      return this.#mayLease()
        ? { kind: 'selected', queueId, matches, expired, isExpiry, groupOf: this.#index.groupOf, skipTo }
        : pending;
    return blocked ?? this.#continue(search) ?? this.#afterSearch(search, request, nowMs, resuming);
  }

  /** Returns `pending` if the window is full, but the dead letters in progress will make room. */
  #deadLetterUnclaimed(nowMs: number): Finding | undefined {
    const { mixed, progress } = this.#window;
    if (mixed === undefined || progress === undefined) return undefined;
    const offsets = this.#index.findUnclaimed(nowMs);
    if (offsets.length === 0) return undefined;
    const retryAtMs = mixed.deadLetter(progress, offsets, this.#pump);
    if (retryAtMs > 0) this.#receives.waiter.wakeAt(retryAtMs);
    return retryAtMs === 0 && this.#window.isFull ? pending : undefined;
  }

  /** Fetches more due retries only once the receive has reached the new messages, so that the two take turns. */
  #resume(request: ReceiveRequest, matches: readonly number[], nowMs: number): Finding | undefined {
    const isBehind = (matches.at(-1) ?? Infinity) < this.#window.firstNew;
    const { queueId, progress, mixed } = this.#window;
    if (isBehind || progress === undefined) return undefined;
    const hasOwners = mixed === undefined && progress.leases.parked.behindHeld > 0;
    const groups = hasOwners ? this.#groups.startPick(this.#receives, queueId, request) : undefined;
    return this.#retries.resume(nowMs, groups, this.#makeRoom) ? pending : undefined;
  }

  /** Parks the returned messages of busy owners again. The health check reports the queue if that does not help. */
  readonly #makeRoom = (progress: QueueProgress): void => {
    this.#waitAtWindow(progress);
    this.#context.blockedParking.review(
      progress,
      this.#window.waiter,
      this.#groups.parkableOf(this.#receives, progress),
    );
  };

  /** Appends the available matches to `matches`. Returns the reason if it had to stop at a match that must not be overtaken. */
  #collect(search: Search, request: ReceiveRequest, matches: number[], nowMs: number): Finding | undefined {
    const { queueId, progress, end } = this.#window;
    const { ahead } = this.#receives;
    const { messages } = new Allowance(request);
    const next = progress?.next ?? 0;
    const room = leaseRoom(this.#context, progress, request.clientId, ahead.of(queueId).messages);
    const groups = this.#groups.startPick(this.#receives, queueId, request);
    const inOrder = this.#ordered?.of(search, request, nowMs, (offset) => this.#isAvailable(offset, nowMs));
    for (const offset of inOrder ?? search.matches) {
      if (offset >= end || matches.length === messages) break;
      if (!this.#isAvailable(offset, nowMs, groups)) continue;
      if (ahead.covers(queueId, offset)) return pending;
      if (offset >= next && matches.length >= room) return this.#atLeaseLimit(request);
      matches.push(offset);
    }
    return undefined;
  }

  #atLeaseLimit({ isDrain }: ReceiveRequest): Finding {
    const { progress } = this.#window;
    if (progress !== undefined && this.#context.parking.isPending(progress)) return pending;
    return isDrain === true
      ? none
      : { kind: 'failed', refuse: () => tooManyLeases(this.#context, this.#receives) };
  }

  #followsParked(offset: number): boolean {
    const parked = this.#window.progress?.leases.parked;
    return parked?.hasMessageGroups === true && parked.firstOf(this.#index.groupOf(offset)) < offset;
  }

  /** Whether an unfinished message may be delivered now. Reports a message that has used all its attempts to `onExhausted`. */
  #isAvailable(offset: number, nowMs: number, groups?: GroupPick): boolean {
    if (!this.#window.isReadable(offset) || this.#followsParked(offset)) return false;
    if (groups?.admits(this.#index.groupOf(offset), offset) === false) return false;
    if (this.#window.isLeased(offset, nowMs) || this.#index.hasExpired(offset, nowMs)) return false;
    const { topic, progress } = this.#window;
    const lease = progress?.leases.get(offset);
    if (progress === undefined || lease === undefined) return true;
    if (
      !this.#context.crashes.isExhausted(
        lease,
        maxAttemptsOf(this.#context.state, topic, this.#receives.group),
      )
    )
      return true;
    this.#context.onExhausted(topic, progress, offset);
    return false;
  }

  #expired(nowMs: number): number[] {
    if (!this.#receives.isFree(this.#window.queueId)) return [];
    const stepMs = this.#window.isFull ? 1 : discardIntervalMs;
    const expired = this.#index.findExpired(nowMs - (nowMs % stepMs));
    this.#receives.waiter.wakeAt(Math.ceil(this.#index.nextExpiryMs / stepMs) * stepMs);
    return expired;
  }

  /** An ordinary receive gets skipped messages only while no command redelivers any, so overlapping commands could starve it. */
  #mayLease(): boolean {
    const [receives, { queueId }] = [this.#receives, this.#window];
    if (receives.isTaken(queueId)) return false;
    // A command in flight may already pass the unwanted messages.
    if (this.#window.mixed !== undefined) return receives.isFree(queueId);
    return (
      receives.isFree(queueId) ||
      ![...receives.polls].some(({ active, selector }) => !active && selector === undefined)
    );
  }

  /** Continues a search. Returns undefined if it has reached the end of the window. */
  #continue(search: Search): Finding | undefined {
    const { failure } = search;
    if (failure !== undefined) {
      const refuse = (): Outcome<never> => {
        search.failure = undefined;
        return failure;
      };
      return { kind: 'failed', refuse };
    }
    if (search.next >= this.#window.end && !this.#index.hasRetests(search)) return undefined;
    this.#index.scan(search);
    return pending;
  }

  #afterSearch(
    search: Search,
    request: ReceiveRequest,
    nowMs: number,
    resuming: Finding | undefined,
  ): Finding {
    const parking =
      this.#window.mixed === undefined ? (resuming ?? this.#parkOwned(nowMs)) : this.#parkWindow(nowMs);
    return parking ?? resuming ?? this.#atWindowEnd(search, request, nowMs);
  }

  /** Moves a full window past the messages of busy owners. The new ones are skipped first, because only leases can be parked. */
  #parkOwned(nowMs: number): Finding | undefined {
    const { isFull, firstNew, progress, waiter } = this.#window;
    const { blockedParking } = this.#context;
    if (!isFull || progress?.owners === undefined || !blockedParking.hasRoom(progress)) return undefined;
    const mayPark = this.#groups.parkableOf(this.#receives, progress);
    const last = this.#window
      .unfinishedFrom(0)
      .findLast(
        (offset) =>
          mayPark(this.#index.groupOf(offset)) &&
          (progress.leases.get(offset)?.attempt ?? 0) === 0 &&
          !this.#window.isLeased(offset, nowMs),
      );
    if (last === undefined) return undefined;
    if (!blockedParking.isStalled(progress, waiter)) return this.#waitAtWindow(progress);
    if (last >= firstNew) return this.#skipWindow();
    blockedParking.review(progress, waiter, mayPark);
    return blockedParking.isPending(progress) ? pending : this.#waitAtWindow(progress);
  }

  #waitAtWindow(progress: QueueProgress | undefined): Finding {
    this.#context.quotas.blocked.record('limits.selectorWindow', progress, 'waits');
    return none;
  }

  /** Skips a full window whose FIFO messages wait behind retries or held messages, because parking them moves the window on. */
  #parkWindow(nowMs: number): Finding | undefined {
    const { isFull, progress, waiter } = this.#window;
    if (!isFull || progress === undefined || this.#ordered === undefined) return undefined;
    const { blockedParking } = this.#context;
    if (!this.#ordered.hasParkable(nowMs, blockedParking.isStalled(progress, waiter))) {
      blockedParking.review(progress, waiter);
      return blockedParking.isPending(progress) ? pending : undefined;
    }
    return this.#skipWindow();
  }

  #skipWindow(): Finding {
    const [{ queueId, end }, { groupOf }] = [this.#window, this.#index];
    return this.#mayLease()
      ? { kind: 'selected', queueId, matches: [], expired: [], groupOf, skipTo: end }
      : pending;
  }

  #atWindowEnd({ matches }: Search, { pollMs, topic, group }: ReceiveRequest, nowMs: number): Finding {
    if (!this.#window.isFull) return none;
    const { end, queueId, progress } = this.#window;
    const { blocked } = this.#context.quotas;
    // The selector has matches, but they wait for their message groups.
    if (
      matches.some(
        (offset) => offset < end && (this.#followsParked(offset) || this.#isAvailable(offset, nowMs)),
      )
    )
      return this.#waitAtWindow(progress);
    if (!this.#receives.isFree(queueId) || this.#index.nextExpiryMs <= nowMs) return pending;
    if (end !== this.#stalled.end) this.#stalled = { end, sinceMs: nowMs };
    this.#receives.waiter.wakeAt(nowMs + stalledMaxMs - ((nowMs - this.#stalled.sinceMs) % stalledMaxMs));
    if (this.#window.mixed !== undefined) {
      if (nowMs - this.#stalled.sinceMs >= stalledMaxMs) this.#window.mixed.onBlocked();
      return none;
    }
    if (pollMs > 0 && nowMs - this.#stalled.sinceMs < stalledMaxMs) return none;
    const text =
      `the selector matches none of the oldest ${this.#context.limits.selectorWindow} messages that wait for consumer group ` +
      `${group} in topic ${topic}, and cannot search further; consume those messages without a selector, send replies ` +
      'with a time to live or to temporary queues, or raise limits.selectorWindow';
    const refuse = (): Outcome<never> => {
      blocked.record('limits.selectorWindow', progress, 'fails');
      return refusedAtLimit('limits.selectorWindow', 'LIMIT_EXCEEDED', text);
    };
    return { kind: 'failed', refuse };
  }
}
