import { Writer, type Reader } from '../../bytes/bytes.ts';
import { isSameId } from './hashed-ids.ts';
import type { LeaseTable } from './lease-table.ts';

/**
 * The state of a delivered, unacknowledged message. A message that waits for an earlier message or for the owner of its
 * message group also has a lease, and so does a message that a selective receive has skipped.
 * Messages that were leased together share one `Lease` object, so never modify a lease in place.
 */
export interface Lease {
  /** The number of the delivery attempt, starting at 1. It is 0 if the message was never delivered, or was given back unprocessed. */
  readonly attempt: number;
  /**
   * A counter value that identifies the command that granted the lease. Receipt handles include the generation, so a new lease
   * invalidates older handles.
   */
  readonly generation: number;
  readonly deadlineMs: number;
  readonly leasedAtMs: number;
  readonly autoRenew: boolean;
  /**
   * Whether the response that delivered the message may have been lost. If so, the lease is not renewed, but its receipt handle
   * stays valid.
   */
  readonly doubtful: boolean;
  readonly clientId: string;
  readonly attemptId: string;
  readonly operationId: string;
  /** The hash of the message group, or `noMessageGroup`. */
  readonly messageGroup: number;
  /** Absent unless a consumer has died while it held the message. Each new lease of the message inherits it. */
  readonly crashes?: CrashRecord;
  /** Set if the message was given back with a delay from the consumer group's retry policy (data format 9). */
  readonly isByPolicy?: true;
}

export interface CrashRecord {
  /** How strongly the leader suspects the message of crashing consumers (`leader/leases/suspicion.ts`). */
  readonly level: number;
  /** The number of deliveries that do not count against `maxAttempts`, because another message may have caused their crashes. */
  readonly excused: number;
  /** Whether the latest delivery ended in a crash. */
  readonly isCurrent: boolean;
}

/** The start of the operation id of an extension. Any other change of the invisible time may be a nack. */
export const extensionPrefix = '+';

/** Whether a consumer has received the message and has not given it back. */
export function isHeld({ attemptId, operationId }: Lease): boolean {
  return attemptId !== '' && (operationId === '' || operationId.startsWith(extensionPrefix));
}

/**
 * The start of the operation id of a change that may be a nack or an extension, because a polling RocketMQ client uses one request
 * for both. The leader adds it only in consumer groups with an in-flight limit.
 */
export const ambiguousPrefix = '?';

/** Whether the lease takes one of its consumer group's in-flight slots until it ends, because a job may be running. */
export function takesSlot(lease: Lease): boolean {
  return isHeld(lease) || lease.operationId.startsWith(ambiguousPrefix);
}

/**
 * Returns the kind of retry that a lease delays, even if the delay has ended. An `extended` lease may instead belong to a running job, because
 * RocketMQ's gRPC clients use one request for nacks and extensions. A message that only waits for its message group has no delay.
 */
export function retryKindOf(lease: Lease): 'nacked' | 'extended' | undefined {
  const { attempt, attemptId, operationId, deadlineMs, leasedAtMs } = lease;
  if (attempt === 0 || deadlineMs <= leasedAtMs || operationId.startsWith(extensionPrefix)) return undefined;
  if (operationId !== '') return 'extended';
  return attemptId === '' && !lease.autoRenew ? 'nacked' : undefined;
}

/** Returns the granted lease with the crash record of the lease that it replaces. Reuses `neighbor` if it is equal, to keep runs. */
export function inheriting(granted: Lease, { crashes, attempt }: Lease, neighbor: Lease | undefined): Lease {
  if (crashes === undefined) return granted;
  // A give-back that refunds an excused attempt must not excuse it twice.
  const refunded = crashes.isCurrent && granted.attempt < attempt ? 1 : 0;
  const excused = Math.max(0, crashes.excused - refunded);
  const isCurrent = crashes.isCurrent && granted.attempt === attempt && !isHeld(granted);
  const lease = { crashes: { level: crashes.level, excused, isCurrent }, ...granted };
  return neighbor !== undefined && isEqual(neighbor, lease) ? neighbor : lease;
}

export const noMessageGroup = -1;

/** The lease fields of a waiting FIFO message or a skipped message. This lease has no client and counts as expired. */
export const neverDelivered = {
  attempt: 0,
  deadlineMs: 0,
  leasedAtMs: 0,
  autoRenew: false,
  doubtful: false,
  clientId: '',
  attemptId: '',
} as const satisfies Partial<Lease>;

/** The lease fields of a message from a deferred range. No filter has tested such a message yet. */
export const resumedLease = { ...neverDelivered, operationId: 'resumed' } as const;

export function isResumed(lease: Lease | undefined): boolean {
  return lease?.attempt === 0 && isSameId(lease.operationId, resumedLease.operationId);
}

/** Lists the fields instead of spreading them, so that the copy has the same object shape as a granted lease. */
export function withGroup(lease: Lease, messageGroup: number): Lease {
  const {
    attempt,
    generation,
    deadlineMs,
    leasedAtMs,
    autoRenew,
    doubtful,
    clientId,
    attemptId,
    operationId,
  } = lease;
  return {
    attempt,
    generation,
    deadlineMs,
    leasedAtMs,
    autoRenew,
    doubtful,
    clientId,
    attemptId,
    operationId,
    messageGroup,
  };
}

export type Grant = (attempt: number, messageGroup: number) => Lease;

/** Makes consecutive grants of equal leases return one object, so that their messages form a run in the lease table. */
export function sharing(grant: Grant): Grant {
  let last: Lease | undefined;
  return (attempt, messageGroup) =>
    last?.attempt === attempt && last.messageGroup === messageGroup
      ? last
      : (last = grant(attempt, messageGroup));
}

/** The flag bits of an encoded lease. */
const leaseFlag = { autoRenew: 1, messageGroup: 2, doubtful: 4, run: 8, crashes: 16, byPolicy: 128 } as const;

/** Consecutive offsets with equal leases. */
export interface LeaseRun {
  readonly offset: number;
  readonly lease: Lease;
  count: number;
}

/**
 * Writes the number of entries, and then each entry's offset and lease.
 * @param hasRuns whether one entry may cover several offsets, which requires data format 7
 */
export function writeLeases(writer: Writer, leases: LeaseTable<Lease>, hasRuns: boolean): void {
  const runs = runsOf(leases);
  writer.varint(hasRuns ? runs.length : leases.size);
  for (const { offset, lease, count } of runs) {
    const bytes = encodeLease(lease, hasRuns ? count : 1);
    for (let i = 0; i < (hasRuns ? 1 : count); i++) writer.varint(offset + i).raw(bytes);
  }
}

/** Compares leases by value, because a replica that has loaded a checkpoint shares other objects than one that has not (S11). */
export function runsOf(leases: LeaseTable<Lease>): readonly LeaseRun[] {
  const runs: LeaseRun[] = [];
  let last: LeaseRun | undefined;
  leases.each((offset, lease) => {
    if (last !== undefined && last.offset + last.count === offset && isEqual(last.lease, lease))
      last.count += 1;
    else runs.push((last = { offset, lease, count: 1 }));
  });
  return runs;
}

function isEqual(a: Lease, b: Lease): boolean {
  return (
    a === b ||
    (a.generation === b.generation &&
      a.messageGroup === b.messageGroup &&
      a.attempt === b.attempt &&
      a.deadlineMs === b.deadlineMs &&
      a.leasedAtMs === b.leasedAtMs &&
      a.autoRenew === b.autoRenew &&
      a.doubtful === b.doubtful &&
      a.clientId === b.clientId &&
      a.attemptId === b.attemptId &&
      a.operationId === b.operationId &&
      isSameRetry(a, b))
  );
}

function isSameRetry({ crashes: a, isByPolicy }: Lease, { crashes: b, isByPolicy: other }: Lease): boolean {
  if (isByPolicy !== other) return false;
  if (a === undefined || b === undefined) return a === b;
  return a.level === b.level && a.excused === b.excused && a.isCurrent === b.isCurrent;
}

function encodeLease(lease: Lease, count: number): Buffer {
  const writer = new Writer();
  writer.varint(lease.attempt).varint(lease.generation);
  const { crashes } = lease;
  const inGroup = lease.messageGroup !== noMessageGroup;
  writer.varint(lease.deadlineMs).varint(lease.leasedAtMs);
  writer.u8(
    (lease.autoRenew ? leaseFlag.autoRenew : 0) +
      (inGroup ? leaseFlag.messageGroup : 0) +
      (lease.doubtful ? leaseFlag.doubtful : 0) +
      (crashes === undefined ? 0 : leaseFlag.crashes) +
      (lease.isByPolicy === true ? leaseFlag.byPolicy : 0) +
      (count > 1 ? leaseFlag.run : 0),
  );
  writer.string(lease.clientId).string(lease.attemptId).string(lease.operationId);
  if (inGroup) writer.varint(lease.messageGroup);
  if (crashes !== undefined)
    writer
      .varint(crashes.level)
      .varint(crashes.excused)
      .u8(crashes.isCurrent ? 1 : 0);
  if (count > 1) writer.varint(count);
  return writer.finish();
}

/** Reads one entry of `writeLeases`. */
export function readLeaseRun(reader: Reader): Readonly<LeaseRun> {
  const [offset, attempt, generation, deadlineMs, leasedAtMs] = [
    reader.varint(),
    reader.varint(),
    reader.varint(),
    reader.varint(),
    reader.varint(),
  ];
  const flags = reader.u8();
  const lease = {
    attempt,
    generation,
    deadlineMs,
    leasedAtMs,
    autoRenew: (flags & leaseFlag.autoRenew) !== 0,
    doubtful: (flags & leaseFlag.doubtful) !== 0,
    clientId: reader.string(),
    attemptId: reader.string(),
    operationId: reader.string(),
    messageGroup: (flags & leaseFlag.messageGroup) === 0 ? noMessageGroup : reader.varint(),
    ...((flags & leaseFlag.byPolicy) !== 0 && { isByPolicy: true as const }),
    ...((flags & leaseFlag.crashes) !== 0 && {
      crashes: { level: reader.varint(), excused: reader.varint(), isCurrent: reader.u8() === 1 },
    }),
  };
  return { offset, lease, count: (flags & leaseFlag.run) === 0 ? 1 : reader.varint() };
}
