import { noMessageGroup, type Lease } from '../../../consumers/lease.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { LeaderContext } from '../../context.ts';
import { maxAttemptsOf } from '../../leases/attempt-limit.ts';
import { dueBatch, DueLeases, recheckMs } from '../../leases/due-leases.ts';

/** What the leases of one message group allow. */
interface GroupState {
  /** The only consumer that may receive the group's messages, or undefined if any consumer may. */
  consumer: string | undefined;
  /** The messages from this offset on must wait. */
  blockedFrom: number;
  isHeld: boolean;
  hasAvailable: boolean;
  /** Whether an available message has been delivered before. */
  hasReturned: boolean;
}

/** Determines from one queue's leases which consumer may receive which message (S62, S63). */
export class GroupPlan {
  /** The offsets of the waiting and redeliverable messages, in ascending order. Their groups may still be blocked. */
  readonly available: number[] = [];
  /** The offsets of the grouped messages whose leases expired while a consumer held them. */
  readonly abandoned: number[] = [];
  readonly #context: LeaderContext;
  readonly #progress: QueueProgress;
  readonly #due: DueLeases;
  /** The keys are signed, because V8 would allocate a number for each lookup of a hash above 2^31. */
  readonly #groups = new Map<number, GroupState>();
  /** The consumers that can receive an available message. Undefined stands for every consumer. */
  readonly #recipients = new Set<string | undefined>();
  readonly #changes: number;
  readonly #unreadableVersion: number;
  readonly #nowMs: number;
  #validUntilMs: number;

  constructor(context: LeaderContext, topic: TopicState, progress: QueueProgress) {
    this.#context = context;
    this.#progress = progress;
    this.#changes = progress.leases.changes;
    this.#unreadableVersion = context.unreadable.version;
    this.#nowMs = context.clock();
    this.#due = new DueLeases(context, { topic, progress, max: dueBatch, isSticky: true }, this.#nowMs);
    this.#validUntilMs = Math.min(this.#nowMs + recheckMs, this.#due.nextDueMs);
    const maxAttempts = maxAttemptsOf(context.state, topic, progress.ref.group);
    let waiting: Lease | undefined;
    this.#due.each((offset, lease) => {
      if (context.unreadable.has(progress.ref, offset) && context.clients.leaseEnd(lease) <= this.#nowMs) {
        this.#addUnreadable(offset, lease);
        return;
      }
      // The backlog of a busy group consists of runs that share a lease, and only a run's first message affects the group's state.
      if (lease === waiting) {
        this.available.push(offset);
        return;
      }
      if (lease.leasedAtMs === 0 && lease.attempt === 0 && lease.deadlineMs === 0) waiting = lease;
      const group = this.#stateOf(lease.messageGroup);
      const endMs = context.clients.leaseEnd(lease);
      if (endMs > this.#nowMs) {
        this.#validUntilMs = Math.min(this.#validUntilMs, endMs);
        if (group !== undefined) addUnexpired(group, offset, lease);
      } else if (!context.crashes.isExhausted(lease, maxAttempts)) this.#addAvailable(group, offset, lease);
      else {
        context.onExhausted(topic, progress, offset);
        if (group !== undefined) group.blockedFrom = 0;
      }
    });
    for (const { hasAvailable, blockedFrom, consumer } of this.#groups.values())
      if (hasAvailable && blockedFrom > 0) this.#recipients.add(consumer);
  }

  get validUntilMs(): number {
    return this.#validUntilMs;
  }

  get isCurrent(): boolean {
    if (this.#unreadableVersion !== this.#context.unreadable.version) return false;
    return this.#changes === this.#progress.leases.changes && this.#context.clock() < this.#validUntilMs;
  }

  hasMessagesFor(clientId: string): boolean {
    return this.#recipients.has(undefined) || this.#recipients.has(clientId);
  }

  hasAvailable(messageGroup: number): boolean {
    return this.#stateOf(messageGroup)?.hasAvailable === true;
  }

  isBlocked(messageGroup: number, offset: number): boolean {
    return offset >= (this.#stateOf(messageGroup)?.blockedFrom ?? Infinity);
  }

  /** Returns the only consumer that may receive the group's messages, or undefined if any consumer may. */
  consumerOf(messageGroup: number): string | undefined {
    return this.#stateOf(messageGroup)?.consumer;
  }

  #stateOf(messageGroup: number): GroupState | undefined {
    if (messageGroup === noMessageGroup) return undefined;
    const known = this.#groups.get(messageGroup | 0);
    if (known !== undefined) return known;
    const owner = this.#progress.owners?.ownerOf(messageGroup);
    const isOwned = owner !== undefined && this.#context.clients.mayBeAlive(owner, this.#nowMs);
    const group = {
      consumer: isOwned ? owner : undefined,
      blockedFrom: Math.min(this.#due.blockedFrom(messageGroup), this.#progress.deferred?.start ?? Infinity),
      isHeld: false,
      hasAvailable: false,
      hasReturned: false,
    };
    this.#groups.set(messageGroup | 0, group);
    return group;
  }

  #addUnreadable(offset: number, { messageGroup, autoRenew }: Lease): void {
    const group = this.#stateOf(messageGroup);
    if (group === undefined) return;
    group.blockedFrom = Math.min(group.blockedFrom, offset);
    if (autoRenew) this.abandoned.push(offset);
  }

  #addAvailable(group: GroupState | undefined, offset: number, { autoRenew, leasedAtMs }: Lease): void {
    this.available.push(offset);
    if (group === undefined) this.#recipients.add(undefined);
    else {
      group.hasAvailable ||= offset < group.blockedFrom;
      group.hasReturned ||= leasedAtMs > 0;
      if (autoRenew) this.abandoned.push(offset);
    }
  }
}

function addUnexpired(group: GroupState, offset: number, { autoRenew, clientId }: Lease): void {
  // A lease that is not renewed is a retry delay, or belongs to a consumer of another protocol.
  if (!autoRenew || (group.isHeld && group.consumer !== clientId)) group.blockedFrom = 0;
  // A rollback gives messages back with several commands. Later messages must not overtake those that are still held.
  else if (group.hasReturned) group.blockedFrom = Math.min(group.blockedFrom, offset);
  group.isHeld = true;
  group.consumer = clientId;
}
