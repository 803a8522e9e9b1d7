import type { ReopenCommand, SetOffsetCommand } from '../commands/classic.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { pick, Reader, Writer } from '../../bytes/bytes.ts';
import { addNumber, numbersOf } from '../../model/util/number-ranges.ts';
import {
  forEachRange,
  forEachRedelivery,
  redeliveryCount,
  type AckCommand,
  type AckRangesCommand,
  type ChangeInvisibleCommand,
  type DoubtLeasesCommand,
  type FifoLeaseCommand,
  type Grouping,
  type LeaseCommand,
  type LeasingCommand,
  type ParkLeasesCommand,
  type QueueRef,
  type RecordCrashCommand,
} from '../commands/leases.ts';
import { AttemptIndex } from './attempt-index.ts';
import { earliestEndMs } from './lease-limits.ts';
import { QueueLeases } from './queue-leases.ts';
import { GroupOwners } from './group-owners.ts';
import {
  extensionPrefix,
  inheriting,
  isHeld,
  neverDelivered,
  noMessageGroup,
  readLeaseRun,
  sharing,
  withGroup,
  writeLeases,
  type Grant,
  type Lease,
} from './lease.ts';
import { DeferredRanges } from './deferred-ranges.ts';
import { FinishedRanges } from './finished-ranges.ts';
import { readGroupFilters, writeGroupFilters } from '../codecs/group-filters.ts';
import type { RecoverSkippedCommand } from '../commands/offsets.ts';
import { modes, ProgressFields } from './progress-fields.ts';

export type { Lease };

/*
 * The replicated side of leases: what each consumer group has received and acknowledged. The leader's side is described in
 * `leader/leases/lease-work.ts`.
 *
 * `QueueProgress` maintains these invariants. The rule ids refer to docs/internals/rules.md.
 * - Only committed commands change the stored progress (I13), and applying them reads no clock. All replicas therefore hold the
 *   same leases. `nextExpiryMs` is only a cache for the leader and is not stored.
 * - Every offset below `next` has a lease, is deferred, or is finished, which means acknowledged or filtered out. No offset at or
 *   above `next` has a lease.
 * - A finished message is never leased again, unless an operator resets the consumer group, a classic consumer has asked for a
 *   retry, or a new filter recovers it before its first delivery.
 * - Only a reset or a classic consumer's commit can decrease `next`, and both first remove all leases.
 * - A message has at most one lease. A new lease or a consumer's change of its deadline has a new generation, and a command
 *   that names an older generation has no effect on it. A late ack therefore cannot end another consumer's lease.
 * - A command leases new messages only if its `fromNext` equals `next`, so no message gets two first deliveries.
 * - If a command for message groups cannot grant the lease of one message, it grants no later message of the same message group.
 */

interface Granting {
  readonly grant: Grant;
  readonly granted: number[];
  readonly held: Set<number> | undefined;
}

const fenceModes: Partial<Record<SetOffsetCommand['reason'], QueueProgress['mode']>> = {
  fence: 'fenced',
  restore: 'restored',
};

/** A flag in the encoded mode. If it is set, `finishedAhead` follows (data format 8). */
const finishedFlag = 0x80;
/** Likewise for `filters`. */
const filtersFlag = 0x40;
/** Likewise for `deferred` (data format 9). */
const deferredFlag = 0x20;
/** Sizes the buffer of a checkpoint, so that encoding thousands of leases does not grow it repeatedly. */
const typicalLeaseBytes = 128;

/** The part of a queue's progress that exists only while the queue has leases. */
class LeaseState {
  readonly leases = new QueueLeases();
  readonly attempts = new AttemptIndex();
  waiting = 0;
  skipped = 0;
  parkable = 0;
  nextExpiryMs = 0;
}

/** All idle queues read this state, and none modifies it. */
const idle = new LeaseState();

/** One consumer group's progress on one queue. */
export class QueueProgress extends ProgressFields {
  next: number;
  /** Undefined while the queue has no leases, because a broker may hold hundreds of thousands of idle queues. */
  #state: LeaseState | undefined;
  /** Changes whenever finished messages may have become unfinished, which invalidates the leader's caches. It is not stored. */
  rewinds = 0;
  /** The idle time that a leader last recorded for the consumer group on this topic. Consuming resets it. */
  idleMs = 0;
  /** The number of messages acknowledged since the last history sample, which resets it. It is not stored. */
  recentlyConsumed = 0;

  constructor(ref: QueueRef, next: number) {
    super(ref);
    this.next = next;
  }

  /** The leases by offset, in ascending order. Do not keep the table, because an idle queue replaces it. */
  get leases(): QueueLeases {
    return (this.#state ?? idle).leases;
  }

  get attempts(): Pick<AttemptIndex, 'get'> {
    return (this.#state ?? idle).attempts;
  }

  /** The number of active leases with attempt number 0, such as those of FIFO messages that wait behind an earlier message. */
  get waiting(): number {
    return (this.#state?.waiting ?? 0) - this.leases.parked.undelivered;
  }

  /** How many of the waiting leases belong to messages that selective receives have skipped. */
  get skipped(): number {
    return this.#state?.skipped ?? 0;
  }

  /**
   * The earliest time at which a leased message may need redelivery, or infinity without leases. The leader does not scan the
   * leases before this time, and recalculates the time on each scan.
   */
  get nextExpiryMs(): number {
    return this.#state?.nextExpiryMs ?? Infinity;
  }

  set nextExpiryMs(atMs: number) {
    if (this.#state !== undefined) this.#state.nextExpiryMs = atMs;
  }

  /** Estimates how many leases may have become ready for parking since the leader last checked. It is not stored. */
  get parkable(): number {
    return this.#state?.parkable ?? 0;
  }

  set parkable(count: number) {
    if (this.#state !== undefined) this.#state.parkable = count;
  }

  get #writable(): LeaseState {
    return (this.#state ??= new LeaseState());
  }

  /** Sets the lease of messages in a progress that is being decoded or copied. */
  restoreLease(offset: number, lease: Lease, count = 1): void {
    if (lease.attempt === 0 && !this.leases.has(offset)) this.#countWaiting(lease, count);
    this.#writable.leases.set(offset, lease, count);
    if (!isHeld(lease)) this.parkable += count;
  }

  /** Appends rows that a `RetryTable` has captured. */
  restoreParked(rows: Buffer): void {
    if (rows.length === 0) return;
    const { waiting } = this;
    this.#writable.leases.loadParked(rows);
    this.#writable.waiting = waiting + this.leases.parked.undelivered;
  }

  /** Copies the stored state, without reading the parked leases. */
  copy(): QueueProgress {
    const copy = QueueProgress.decode(this.encode(true));
    if (this.leases.parked.size === 0) return copy;
    copy.#writable.leases.copyParked(this.leases);
    copy.#writable.waiting += this.leases.parked.undelivered;
    return copy;
  }

  /** The committed offset. Every message below it is acknowledged. */
  get committed(): number {
    return Math.min(this.leases.first, this.deferred?.start ?? this.next);
  }

  /** Whether every message below `next` is finished. */
  get isSettled(): boolean {
    return this.leases.size === 0 && this.deferred === undefined;
  }

  /** Counts the leased and the deferred messages in [from, to). */
  countUnfinished(from: number, to: number): number {
    return this.leases.count(from, to) + (this.deferred?.count(from, to) ?? 0);
  }

  /** The number of messages that are delivered and unacknowledged. */
  get leased(): number {
    return this.leases.size - (this.#state?.waiting ?? 0);
  }

  /** The number of delivered messages that count against the lease limit. */
  get outstanding(): number {
    return this.leases.active.size - this.waiting;
  }

  get isFenced(): boolean {
    return this.mode === 'fenced' || this.mode === 'restored';
  }

  isFinished(offset: number): boolean {
    if (offset >= this.next) return this.finishedAhead?.has(offset) === true;
    return !this.leases.has(offset) && this.deferred?.has(offset) !== true;
  }

  /** A running classic consumer holds its own offset, so a fence makes it follow. */
  skipFinished(): void {
    if (this.finishedAhead === undefined) return;
    const next = this.finishedAhead.skip(this.next);
    if (next > this.next && this.mode === 'offsets') this.mode = 'fenced';
    this.next = next;
    if (this.finishedAhead.start === Infinity) this.finishedAhead = undefined;
  }

  applyLease(command: LeaseCommand | FifoLeaseCommand, generation: number, nowMs: number): void {
    if (command.clientId !== '') this.idleMs = 0;
    const granted: number[] = [];
    const grant = (attempt: number, messageGroup: number): Lease => ({
      attempt,
      generation,
      deadlineMs: command.deadlineMs,
      leasedAtMs: nowMs,
      autoRenew: command.autoRenew,
      doubtful: false,
      clientId: command.clientId,
      attemptId: command.attemptId,
      operationId: '',
      messageGroup,
    });
    // Collects each message group in which this command fails to lease a message. To preserve order, the command then leases no
    // later message of that message group.
    const { grouping } = command;
    const held = command.kind === 'leaseFifo' || grouping !== undefined ? new Set<number>() : undefined;
    this.#redeliver(command, { grant, granted, held });
    const { waiting } = this;
    if (grouping === undefined || held?.size === 0) this.#advance(command, { grant, granted, held });
    if (held !== undefined) this.parkable += this.waiting - waiting;
    if (command.attemptId === '') this.#givenBack(redeliveryCount(command.redeliveries));
    if (grouping !== undefined) this.#updateOwners(grouping, command.clientId, granted);
    this.nextExpiryMs = Math.min(this.nextExpiryMs, earliestEndMs(command, nowMs));
    if (command.attemptId !== '') this.#state?.attempts.set(command.attemptId, granted, this.leases);
  }

  /** Even a give-back without a delay may wait behind a retry, and a retry may block the waiting messages of its group. */
  #givenBack(count: number): void {
    if (count > 0) this.parkable += count + this.waiting - this.skipped;
  }

  #advance(command: LeaseCommand | FifoLeaseCommand, { grant, granted, held }: Granting): void {
    if (command.fromNext === this.next) {
      if (command.kind === 'lease') this.#leaseFresh(command, grant, granted);
      else this.#leaseFreshInOrder(command, { grant, granted, held: held ?? new Set() });
      if (command.skipped !== undefined) this.#keepSkipped(command.skipped, grant);
      if (command.grouping !== undefined) this.#setGroups(command.grouping);
      if (command.next < this.next) this.rewinds += 1;
      this.next = command.next;
      this.skipFinished();
    }
  }

  #setGroups({ members }: Grouping): void {
    let shared: Lease | undefined;
    for (let i = 0; i + 1 < members.length; i += 2) {
      const offset = members[i] ?? 0;
      const lease = this.leases.get(offset);
      assert(lease?.messageGroup === noMessageGroup, 'message group of a message that is not new');
      if (lease.attempt === 0) this.#writable.skipped -= 1;
      const messageGroup = members[i + 1] ?? 0;
      if (shared?.messageGroup !== messageGroup || shared.attempt !== lease.attempt)
        shared = withGroup(lease, messageGroup);
      this.#writable.leases.set(offset, shared);
    }
  }

  #updateOwners({ closed, departed }: Grouping, clientId: string, granted: readonly number[]): void {
    const owners = this.owners ?? new GroupOwners();
    for (const other of departed) owners.removeClient(other);
    for (const offset of numbersOf(granted)) {
      const messageGroup = this.leases.get(offset)?.messageGroup ?? noMessageGroup;
      if (messageGroup !== noMessageGroup) owners.assign(messageGroup, clientId);
    }
    for (const messageGroup of closed) owners.close(messageGroup);
    owners.evictExcess();
    const hasGroups =
      owners.size > 0 ||
      this.leases.parked.hasMessageGroups ||
      [...this.leases.active.values()].some(({ messageGroup }) => messageGroup !== noMessageGroup);
    this.owners = hasGroups ? owners : undefined;
  }

  #redeliver(
    { redeliveries, isByPolicy }: LeaseCommand | FifoLeaseCommand,
    { grant, granted, held }: Granting,
  ): void {
    const sharedGrant = sharing(isByPolicy === true ? (...of) => ({ isByPolicy, ...grant(...of) }) : grant);
    let last: Lease | undefined;
    forEachRedelivery(redeliveries, (offset, replaced, attempt) => {
      const lease = this.leases.get(offset);
      // The message was acknowledged after the leader built this command, so it must not be leased again.
      if (lease === undefined) return;
      if (lease.generation !== replaced || held?.has(lease.messageGroup) === true) {
        held?.add(lease.messageGroup);
        return;
      }
      if (lease.attempt === 0) this.#countWaiting(lease, -1);
      if (attempt === 0) this.#writable.waiting += 1;
      if (attempt > 1) this.recentlyRedelivered += 1;
      last = inheriting(sharedGrant(attempt, lease.messageGroup), lease, last);
      this.#writable.leases.set(offset, last);
      addNumber(granted, offset);
    });
  }

  /** Applies a command that changes or ends existing leases. */
  applyChange(command: Exclude<LeasingCommand, LeaseCommand | FifoLeaseCommand>, generation: number): void {
    if (command.kind === 'changeInvisible') this.applyChangeInvisible(command, generation);
    else if (command.kind === 'doubtLeases') this.applyDoubt(command);
    else if (command.kind === 'recordCrash') this.applyCrash(command);
    else if (command.kind === 'parkLeases') this.#park(command);
    else if (command.kind === 'clearParked') this.#clearParked();
    else if (command.kind === 'hastenRetries') this.#hasten(command.entries);
    else this.applyAck(command);
  }

  /** Removes each lease that the ack names, provided that the lease's generation still matches (S72). */
  applyAck(command: AckCommand | AckRangesCommand): void {
    forEachRange(command, (first, count, generation) => {
      for (let offset = first, end = first; offset < first + count; offset = end) {
        const lease = this.leases.get(offset);
        end = this.leases.runEnd(offset, first + count);
        if (lease?.generation !== generation) continue;
        this.#writable.leases.delete(offset, end - offset);
        this.recentlyConsumed += end - offset;
        if (lease.attempt === 0) this.#countWaiting(lease, offset - end);
        // The ack may have unblocked later messages of the same message group.
        if (lease.messageGroup !== noMessageGroup) this.nextExpiryMs = 0;
      }
    });
    this.#afterRelease();
  }

  #park(command: ParkLeasesCommand): void {
    forEachRange(command, (offset, _count, generation) => {
      const lease = this.leases.active.get(offset);
      if (lease?.generation === generation) this.leases.park(offset, lease, command.isBehindHeld);
    });
    this.#afterRelease();
  }

  #hasten(entries: readonly number[]): void {
    this.leases.hasten(entries);
    this.nextExpiryMs = 0;
  }

  #clearParked(): void {
    this.#writable.waiting = this.waiting;
    this.leases.clearParked();
    this.deferred = undefined;
    this.#afterRelease();
  }

  /** Fewer active leases leave room for the parked ones that are due. */
  #afterRelease(): void {
    if (this.leases.size === 0) this.#state = undefined;
    else this.nextExpiryMs = Math.min(this.nextExpiryMs, this.leases.parked.nextDueMs);
  }

  /** Invalidates what the leader has derived from the leases, because a message group that waits for another queue may be free. */
  recheck(): void {
    this.#state?.leases.active.touch();
    this.nextExpiryMs = 0;
  }

  /** Ends all leases, and forgets the deferred ranges. */
  clearLeases(): void {
    this.deferred = undefined;
    this.#state = undefined;
  }

  applyChangeInvisible(command: ChangeInvisibleCommand, generation: number): void {
    const lease = this.leases.get(command.offset);
    if (lease === undefined || lease.generation !== command.generation) return;
    const { offset, deadlineMs, operationId } = command;
    this.#writable.leases.set(offset, { ...lease, generation, deadlineMs, autoRenew: false, operationId });
    this.nextExpiryMs = Math.min(this.nextExpiryMs, command.deadlineMs);
    if (!operationId.startsWith(extensionPrefix)) this.#givenBack(1);
  }

  applyDoubt({ entries }: Pick<DoubtLeasesCommand, 'entries'>): void {
    for (let i = 0; i + 1 < entries.length; i += 2) {
      const offset = entries[i] ?? 0;
      const lease = this.leases.get(offset);
      if (lease === undefined || lease.generation !== entries[i + 1]) continue;
      this.#writable.leases.set(offset, { ...lease, doubtful: true });
      this.nextExpiryMs = Math.min(this.nextExpiryMs, lease.deadlineMs);
    }
  }

  applyCrash({ entries }: RecordCrashCommand): void {
    for (let i = 0; i + 4 < entries.length; i += 5) {
      const [first = 0, count = 0, generation, level = 0, excused = 0] = entries.slice(i, i + 5);
      for (let offset = first, end = first; offset < first + count; offset = end) {
        const lease = this.leases.get(offset);
        end = this.leases.runEnd(offset, first + count);
        if (lease !== undefined && lease.generation === generation)
          this.#writable.leases.set(
            offset,
            { ...lease, crashes: { level, excused, isCurrent: true } },
            end - offset,
          );
      }
    }
  }

  /** Fences classic consumers. Also stops renewing the leases, because their clients may have settled them in the lost history. */
  beginHistory(): void {
    if (this.mode !== 'leases') this.mode = 'restored';
    const renewed = [...this.leases.active].filter(([, { autoRenew }]) => autoRenew);
    this.applyDoubt({ entries: renewed.flatMap(([offset, { generation }]) => [offset, generation]) });
  }

  applyOffset({ reason, offset }: SetOffsetCommand): void {
    const { isFenced } = this;
    if (reason === 'unfence' && isFenced && offset === this.next) this.mode = 'offsets';
    if (reason === 'unfence' || (reason === 'commit' && isFenced)) return;
    if (reason === 'commit') this.recentlyConsumed += Math.max(0, offset - this.next);
    if (this.mode !== 'restored') this.mode = fenceModes[reason] ?? 'offsets';
    this.next = offset;
    this.skipFinished();
    if (reason === 'commit') this.idleMs = 0;
    this.clearLeases();
    this.rewinds += 1;
  }

  applyReopen({ offset, attempt, messageGroup }: ReopenCommand, generation: number): void {
    if (offset >= this.next || !this.isFinished(offset)) return;
    const lease = {
      ...neverDelivered,
      attempt: Math.max(1, attempt),
      generation,
      operationId: '',
      messageGroup,
    };
    this.#writable.leases.set(offset, lease);
    this.rewinds += 1;
    this.nextExpiryMs = 0;
  }

  /** @param first the queue's first retained offset */
  applyRecovery({ offsets, messageGroups }: RecoverSkippedCommand, generation: number, first: number): void {
    const grant = sharing((_attempt, messageGroup) => ({
      ...neverDelivered,
      generation,
      operationId: '',
      messageGroup,
    }));
    for (const [i, offset] of offsets.entries()) {
      if (offset < first || offset >= this.next || !this.isFinished(offset)) continue;
      const lease = grant(0, messageGroups[i] ?? noMessageGroup);
      this.#writable.leases.set(offset, lease);
      this.#countWaiting(lease, 1);
    }
    this.rewinds += 1;
    this.nextExpiryMs = 0;
  }

  #keepSkipped(ranges: readonly number[], grant: Grant): void {
    const lease = { ...grant(0, noMessageGroup), ...neverDelivered };
    const offsets = numbersOf(ranges);
    for (const offset of offsets) this.#writable.leases.set(offset, lease);
    this.#countWaiting(lease, offsets.length);
    this.nextExpiryMs = 0;
  }

  #countWaiting({ leasedAtMs, messageGroup }: Lease, change: number): void {
    this.#writable.waiting += change;
    if (leasedAtMs === neverDelivered.leasedAtMs && messageGroup === noMessageGroup)
      this.#writable.skipped += change;
  }

  #leaseFresh(command: LeaseCommand, grant: Grant, granted: number[]): void {
    const lease = grant(1, noMessageGroup);
    let lowest = this.next;
    for (let i = 0; i + 1 < command.fresh.length; i += 2) {
      const first = command.fresh[i] ?? 0;
      const count = command.fresh[i + 1] ?? 0;
      assert(first >= lowest && first + count <= command.next, 'lease outside of the offsets it consumes');
      lowest = first + count;
      this.#writable.leases.set(first, lease, count);
      if (count > 0) addNumber(granted, first, count);
    }
  }

  #leaseFreshInOrder(
    { fresh, next }: FifoLeaseCommand,
    { grant, granted, held }: { grant: Grant; granted: number[]; held: Set<number> },
  ): void {
    let lowest = this.next;
    for (let i = 0; i + 2 < fresh.length; i += 3) {
      const [offset = 0, messageGroup = 0, isLeased] = fresh.slice(i, i + 3);
      assert(offset >= lowest && offset < next, 'lease outside of the offsets it consumes');
      lowest = offset + 1;
      const lease = grant(1, messageGroup);
      const isGranted = isLeased === 1 && !held.has(messageGroup);
      if (isGranted) addNumber(granted, offset);
      else {
        held.add(messageGroup);
        this.#writable.waiting += 1;
      }
      this.#writable.leases.set(offset, isGranted ? lease : { ...lease, ...neverDelivered });
    }
  }

  /**
   * Encodes everything but the parked leases.
   * @param hasRuns whether to store equal leases as runs, which requires data format 7
   */
  encode(hasRuns = false): Buffer {
    const writer = new Writer({
      capacity: ((hasRuns ? 0 : this.leases.active.size) + 2) * typicalLeaseBytes,
    });
    this.write(writer.string(this.ref.group).string(this.ref.topic), hasRuns);
    return writer.finish();
  }

  /** Writes what follows the names of the consumer group and the topic. */
  write(writer: Writer, hasRuns: boolean): void {
    writer.varint(this.ref.queueId).varint(this.next);
    writeLeases(writer, this.leases.active, hasRuns);
    const hasIdleTime = this.idleMs > 0 || this.owners !== undefined;
    const mode =
      modes.indexOf(this.mode) +
      (this.finishedAhead === undefined ? 0 : finishedFlag) +
      (this.deferred === undefined ? 0 : deferredFlag) +
      (this.filters === undefined ? 0 : filtersFlag);
    if (mode > 0 || hasIdleTime) writer.u8(mode);
    this.finishedAhead?.write(writer);
    if (this.filters !== undefined) writeGroupFilters(writer, this.filters);
    this.deferred?.write(writer);
    if (hasIdleTime) writer.varint(this.idleMs);
    this.owners?.write(writer);
  }

  static decode(data: Buffer): QueueProgress {
    const reader = new Reader(data);
    return QueueProgress.read(reader, { group: reader.string(), topic: reader.string() });
  }

  /** Reads the output of `write`, which must extend to the reader's end. */
  static read(reader: Reader, { group, topic }: Omit<QueueRef, 'queueId'>): QueueProgress {
    const ref = { group, topic, queueId: reader.varint() };
    const progress = new QueueProgress(ref, reader.varint());
    for (let runs = reader.varint(); runs > 0; runs--) {
      const { offset, lease, count } = readLeaseRun(reader);
      progress.restoreLease(offset, lease, count);
    }
    const mode = reader.remaining > 0 ? reader.u8() : 0;
    progress.mode = pick(modes, mode % deferredFlag);
    if (mode >= finishedFlag) progress.finishedAhead = FinishedRanges.read(reader);
    if ((mode & filtersFlag) !== 0) progress.filters = readGroupFilters(reader);
    if ((mode & deferredFlag) !== 0) progress.deferred = DeferredRanges.read(reader);
    if (reader.remaining > 0) progress.idleMs = reader.varint();
    if (reader.remaining > 0) progress.owners = GroupOwners.read(reader);
    progress.#state?.attempts.restore(progress.leases);
    return progress;
  }
}
