import { Writer, type Reader } from '../../bytes/bytes.ts';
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

/** The flag bits of an encoded lease. */
const leaseFlag = { autoRenew: 1, messageGroup: 2, doubtful: 4 } as const;

/** Writes the number of leases, and then each offset and its lease. A lease that many messages share is encoded once and copied. */
export function writeLeases(writer: Writer, leases: LeaseTable<Lease>): void {
  let last: { readonly lease: Lease; readonly bytes: Buffer } | undefined;
  writer.varint(leases.size);
  leases.each((offset, lease) => {
    if (last?.lease !== lease) last = { lease, bytes: encodeLease(lease) };
    writer.varint(offset).raw(last.bytes);
  });
}

function encodeLease(lease: Lease): Buffer {
  const writer = new Writer();
  writer.varint(lease.attempt).varint(lease.generation);
  const inGroup = lease.messageGroup !== noMessageGroup;
  writer.varint(lease.deadlineMs).varint(lease.leasedAtMs);
  writer.u8(
    (lease.autoRenew ? leaseFlag.autoRenew : 0) +
      (inGroup ? leaseFlag.messageGroup : 0) +
      (lease.doubtful ? leaseFlag.doubtful : 0),
  );
  writer.string(lease.clientId).string(lease.attemptId).string(lease.operationId);
  if (inGroup) writer.varint(lease.messageGroup);
  return writer.finish();
}

export function readLease(reader: Reader): Lease {
  const [attempt, generation, deadlineMs, leasedAtMs] = [
    reader.varint(),
    reader.varint(),
    reader.varint(),
    reader.varint(),
  ];
  const flags = reader.u8();
  return {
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
  };
}
