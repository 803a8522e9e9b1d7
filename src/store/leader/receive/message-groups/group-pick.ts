import { PropertyReader } from '../../../../model/filter/properties.ts';
import { addRedelivery, type Redeliveries } from '../../../commands/leases.ts';
import { isPlaceholderGroup, jmsGroupHash } from '../../../../model/message/jms-group.ts';
import { messageGroupHash, messageGroupOf } from '../../../../model/message/record-fields.ts';
import { addNumber } from '../../../../model/util/number-ranges.ts';
import { isOrdered } from '../../../../model/topics.ts';
import type { ReceiveRequest } from '../../../api.ts';
import { noMessageGroup } from '../../../consumers/lease.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { LeaderContext } from '../../context.ts';
import type { Holdback } from '../../leases/holdback.ts';
import type { Picked } from '../picked.ts';
import type { GroupReceives } from '../group-receives.ts';
import type { GroupPlan } from './group-plan.ts';

/** The values of JMSXGroupSeq that close a group. AMQP's `group-sequence` is unsigned. */
const closingSequences = new Set<string | undefined>(['-1', String(0xffff_ffff)]);
const sequence = new PropertyReader(['JMSXGroupSeq']);
/** The maximum number of departed owners that one lease command removes. */
const departedMax = 16;

interface Receiver {
  readonly receives: GroupReceives;
  readonly request: ReceiveRequest;
  readonly progress: QueueProgress | undefined;
}

/** Returns the hash of the message group that sticky consumers observe for a record, or `noMessageGroup`. */
export function groupOfRecord({ config }: TopicState, record: Buffer): number {
  const name = isOrdered(config.type) ? messageGroupOf(record, 0) : undefined;
  const isFifo = name !== undefined && !isPlaceholderGroup(name);
  return (isFifo ? messageGroupHash(record, 0) : jmsGroupHash(record, 0)) ?? noMessageGroup;
}

/** Decides which messages of one queue a sticky receive takes. The caller must pass the messages in offset order. */
export class GroupPick {
  /** Whether the receive takes only new messages, which must then wait for the available messages of their groups. */
  skipsAvailable = false;
  readonly #context: LeaderContext;
  readonly #receiver: Receiver;
  readonly #plan: GroupPlan | undefined;
  /** Whether this receive takes each unowned group that it has reached. */
  #claims: Map<number, boolean> | undefined;
  #competitors: number | undefined;
  readonly #members: number[] = [];
  readonly #skipped: number[] = [];
  /** How many more messages may wait for other consumers. */
  #room: number;

  constructor(context: LeaderContext, receiver: Receiver, plan: GroupPlan | undefined) {
    this.#context = context;
    this.#receiver = receiver;
    this.#plan = plan;
    this.#room = context.limits.selectorWindow - (receiver.progress?.waiting ?? 0);
  }

  admits(messageGroup: number, offset: number): boolean {
    if (messageGroup === noMessageGroup) return true;
    if (this.#followsDeferred(offset) || this.#plan?.isBlocked(messageGroup, offset) === true) return false;
    if (this.skipsAvailable && this.#plan?.hasAvailable(messageGroup) === true) return false;
    const consumer = this.#plan?.consumerOf(messageGroup);
    return consumer === undefined ? this.#claim(messageGroup) : consumer === this.#receiver.request.clientId;
  }

  /** A deferred range may hold earlier messages of any message group. */
  #followsDeferred(offset: number): boolean {
    return offset > (this.#receiver.progress?.deferred?.start ?? Infinity);
  }

  /** Returns the offsets of the waiting and redeliverable messages to take, or undefined if the queue has no message groups. */
  available(max: number): number[] | undefined {
    if (this.#plan === undefined) return undefined;
    const offsets: number[] = [];
    if (!this.#plan.hasMessagesFor(this.#receiver.request.clientId)) return offsets;
    for (const offset of this.#plan.available) {
      if (offsets.length === max) break;
      const lease = this.#receiver.progress?.leases.get(offset);
      if (lease !== undefined && this.admits(lease.messageGroup, offset)) offsets.push(offset);
    }
    return offsets;
  }

  /** Decides whether a new message is delivered now or left for later. After 'noRoom', the scan must stop at this offset. */
  place(record: Buffer, offset: number, holdback?: Holdback): 'taken' | 'waits' | 'noRoom' {
    const messageGroup = groupOfRecord(this.#receiver.receives.topic, record);
    const isHeldBack = messageGroup !== noMessageGroup && holdback?.covers(messageGroup, offset) === true;
    const isTaken = !isHeldBack && this.admits(messageGroup, offset);
    if (!isTaken && this.#room <= 0) return 'noRoom';
    this.addMember(messageGroup, offset);
    if (isTaken) return 'taken';
    this.#room -= 1;
    addNumber(this.#skipped, offset);
    return 'waits';
  }

  /** Records the group of a new message that the receive takes or skips. */
  addMember(messageGroup: number, offset: number): void {
    if (messageGroup !== noMessageGroup) this.#members.push(offset, messageGroup);
  }

  /** Adds the fields for message groups to the lease command, unless the queue has no groups. */
  finish(picked: Picked): void {
    const { topic } = this.#receiver.receives;
    if (this.#plan === undefined && this.#members.length === 0 && !isOrdered(topic.config.type)) return;
    const lastRecords = new Map(picked.picks.map(({ record }) => [groupOfRecord(topic, record), record]));
    lastRecords.delete(noMessageGroup);
    const closed = [...lastRecords].filter(([, record]) => closesGroup(record)).map(([group]) => group);
    picked.grouping = { members: this.#members, closed, departed: this.#departed() };
    if (this.#skipped.length > 0) picked.skipped = this.#skipped;
    const revoked = this.#revoked(picked, lastRecords);
    if (revoked.length > 0) picked.revoked = revoked;
  }

  /** With n waiting consumers, a receive takes every n-th unowned group. The first would otherwise own all the groups of a burst. */
  #claim(messageGroup: number): boolean {
    const { receives, request } = this.#receiver;
    if (request.isSelective === true) return true;
    this.#claims ??= new Map();
    this.#competitors ??= [...receives.polls, ...receives.peeks].filter(
      (other) => other.selector === undefined && other.request.clientId !== request.clientId,
    ).length;
    const isClaimed = this.#claims.get(messageGroup) ?? this.#claims.size % (this.#competitors + 1) === 0;
    this.#claims.set(messageGroup, isClaimed);
    return isClaimed;
  }

  #departed(): string[] {
    const { clients, clock } = this.#context;
    const nowMs = clock();
    const owners = this.#receiver.progress?.owners?.clientIds ?? [];
    return owners.filter((clientId) => !clients.mayBeAlive(clientId, nowMs)).slice(0, departedMax);
  }

  /** An expired lease is valid again if its consumer returns, so a takeover must end all such leases of the group (S62). */
  #revoked({ picks, progress }: Picked, taken: ReadonlyMap<number, unknown>): Redeliveries {
    const abandoned = this.#plan?.abandoned ?? [];
    if (abandoned.length === 0) return [];
    const replaced = new Set(picks.map(({ offset }) => offset));
    const revoked: number[] = [];
    for (const offset of abandoned) {
      const lease = progress?.leases.get(offset);
      const isRevoked = lease?.autoRenew === true && taken.has(lease.messageGroup) && !replaced.has(offset);
      if (isRevoked) addRedelivery(revoked, offset, lease.generation, lease.attempt);
    }
    return revoked;
  }
}

function closesGroup(record: Buffer): boolean {
  sequence.load(record);
  return closingSequences.has(sequence.text(0));
}
