import type { Reader, Writer } from '../../bytes/bytes.ts';
import { unreachable } from '../../errors/flotilla-error.ts';
import { readNumbers, writeNumbers } from '../codecs/numbers.ts';

/** Identifies one consumer group's progress on one queue. */
export interface QueueRef {
  readonly group: string;
  readonly topic: string;
  readonly queueId: number;
}

/** Leases messages of one queue to one client, and advances the offset from which the consumer group receives new messages. */
export interface LeaseCommand extends QueueRef {
  readonly kind: 'lease';
  /**
   * The offset at which the leader expects the consumer group's new messages to start. If the actual offset differs when the
   * command is applied, the fields `fresh` and `next` are ignored, so that no message gets two first deliveries.
   */
  readonly fromNext: number;
  readonly next: number;
  readonly deadlineMs: number;
  readonly autoRenew: boolean;
  readonly clientId: string;
  readonly attemptId: string;
  /**
   * The messages that are delivered for the first time, as a flat array of (first offset, count) pairs. The offset ranges are in
   * ascending order and lie within [fromNext, next).
   */
  readonly fresh: readonly number[];
  readonly redeliveries: Redeliveries;
  /** The new messages that the receive leaves for other consumers, in the format of `fresh`. */
  readonly skipped?: readonly number[] | undefined;
  /** If this is set, the client becomes the owner of the message groups of the leased messages. */
  readonly grouping?: Grouping | undefined;
  /** Set if the command gives messages back with a delay from the retry policy. It requires data format 9. */
  readonly isByPolicy?: true;
}

/**
 * Messages whose leases are replaced. The array has three numbers per message, which avoids an object for each: its offset, the
 * generation of its previous lease, and its new attempt number. Access it only through the functions below.
 */
export type Redeliveries = readonly number[];

export function addRedelivery(to: number[], offset: number, generation: number, attempt: number): void {
  to.push(offset, generation, attempt);
}

export function redeliveryCount(redeliveries: Redeliveries): number {
  return redeliveries.length / 3;
}

export function forEachRedelivery(
  redeliveries: Redeliveries,
  visit: (offset: number, generation: number, attempt: number) => void,
): void {
  for (let at = 0; at + 3 <= redeliveries.length; at += 3)
    visit(redeliveries[at] ?? 0, redeliveries[at + 1] ?? 0, redeliveries[at + 2] ?? 0);
}

/** Returns the new attempt number of the message at `offset`, or undefined if the message is not listed. */
export function redeliveryAttempt(redeliveries: Redeliveries, offset: number): number | undefined {
  for (let at = 0; at < redeliveries.length; at += 3)
    if (redeliveries[at] === offset) return redeliveries[at + 2];
  return undefined;
}

/** Returns the first message's offset, or 0 if there is none. */
export function redeliveryStart(redeliveries: Redeliveries): number {
  return redeliveries[0] ?? 0;
}

/** Returns the offset after the last message, or 0 if there is none. */
export function redeliveryEnd(redeliveries: Redeliveries): number {
  return (redeliveries.at(-3) ?? -1) + 1;
}

export interface Grouping {
  /** The `fresh` and `skipped` messages that have a message group, as a flat array of (offset, message group hash) pairs. */
  readonly members: readonly number[];
  /** The hashes of the message groups that have no owner after this command, because a leased message closes them. */
  readonly closed: readonly number[];
  /** The clients that lose their message groups, because they are no longer connected. */
  readonly departed: readonly string[];
}

/** The lease command for FIFO topics, in which a new message may have to wait for earlier messages of its message group. */
export interface FifoLeaseCommand extends Omit<LeaseCommand, 'kind' | 'fresh'> {
  readonly kind: 'leaseFifo';
  /**
   * The new messages, as a flat array of (offset, message group hash, flag) triples. The flag is 1 if the message is leased, and
   * 0 if it waits for an earlier message. The offsets are in ascending order and lie within [fromNext, next).
   */
  readonly fresh: readonly number[];
}

type AnyLeaseCommand = LeaseCommand | FifoLeaseCommand;

interface NextOffset extends Pick<LeaseCommand, 'fromNext' | 'next' | 'deadlineMs'> {
  /** The passed messages that stay available, in the format of `fresh`. A redrive leaves dead letters behind in this way. */
  readonly leftBehind?: readonly number[];
}

/** Returns a command that moves the offset from which a consumer group receives new messages, and delivers nothing. */
export function setNextOffset(
  kind: AnyLeaseCommand['kind'],
  { group, topic, queueId }: QueueRef,
  { fromNext, next, deadlineMs, leftBehind: fresh = [] }: NextOffset,
): AnyLeaseCommand {
  const span = { fromNext, next, deadlineMs, fresh, redeliveries: [] };
  return { kind, group, topic, queueId, autoRenew: false, clientId: '', attemptId: '', ...span };
}

interface Replacement extends Pick<LeaseCommand, 'next' | 'redeliveries' | 'deadlineMs'> {
  /** The holder of the new leases. @default nobody */
  readonly clientId?: string;
}

/** Returns a command that replaces existing leases without delivering their messages. `next` is the current offset, which stays. */
export function replaceLeases(
  kind: AnyLeaseCommand['kind'],
  { group, topic, queueId }: QueueRef,
  { next, redeliveries, deadlineMs, clientId = '' }: Replacement,
): AnyLeaseCommand {
  const span = { fromNext: next, next, deadlineMs, fresh: [], redeliveries };
  return { kind, group, topic, queueId, autoRenew: false, clientId, attemptId: '', ...span };
}

export interface AckCommand extends QueueRef {
  readonly kind: 'ack';
  /** The leases to acknowledge, as a flat array of (queue offset, lease generation) pairs. */
  readonly entries: readonly number[];
}

/** Has the effect of an `ack` that lists every offset of its ranges (S72). It requires data format 7. */
export interface AckRangesCommand extends QueueRef {
  readonly kind: 'ackRanges';
  /** The leases to acknowledge, as a flat array of (first offset, count, lease generation) triples. */
  readonly entries: readonly number[];
}

/** Stops the automatic renewal of some leases, because their messages may never have reached the client. */
export interface DoubtLeasesCommand extends QueueRef {
  readonly kind: 'doubtLeases';
  /** The leases that are no longer renewed, as a flat array of (queue offset, lease generation) pairs. */
  readonly entries: readonly number[];
}

/** Records that a consumer died while it held some leases. It requires data format 8. */
export interface RecordCrashCommand extends QueueRef {
  readonly kind: 'recordCrash';
  /** A flat array of five numbers per range: first offset, count, lease generation, level of suspicion and excused attempts. */
  readonly entries: readonly number[];
}

/** Moves active leases to the queue's retry table (S120). It requires data format 8. */
export interface ParkLeasesCommand extends QueueRef {
  readonly kind: 'parkLeases';
  /** Whether the messages wait behind a held message instead of a retry. It requires data format 9. */
  readonly isBehindHeld?: boolean;
  /** A flat array of (queue offset, lease generation) pairs. */
  readonly entries: readonly number[];
}

/** Ends all parked leases of a queue and forgets its deferred ranges, for a reset. It requires data format 8. */
export interface ClearParkedCommand extends QueueRef {
  readonly kind: 'clearParked';
}

/** Gives waiting retries earlier deadlines. Their leases keep their generations. It requires data format 9. */
export interface HastenRetriesCommand extends QueueRef {
  readonly kind: 'hastenRetries';
  /** A flat array of (queue offset, lease generation, deadline) triples. */
  readonly entries: readonly number[];
}

export interface ChangeInvisibleCommand extends QueueRef {
  readonly kind: 'changeInvisible';
  readonly offset: number;
  readonly generation: number;
  readonly deadlineMs: number;
  readonly operationId: string;
}

/** The commands that grant, change or end leases. */
export type LeasingCommand =
  | LeaseCommand
  | FifoLeaseCommand
  | AckCommand
  | AckRangesCommand
  | DoubtLeasesCommand
  | RecordCrashCommand
  | ParkLeasesCommand
  | ClearParkedCommand
  | HastenRetriesCommand
  | ChangeInvisibleCommand;

const bookkeepingKinds = new Set(['recordCrash', 'parkLeases', 'clearParked', 'hastenRetries']);

/** Whether a command only keeps the leader's records, so that searches and traces ignore it. */
export function isBookkeeping(command: {
  readonly kind: string;
}): command is RecordCrashCommand | ParkLeasesCommand | ClearParkedCommand | HastenRetriesCommand {
  return bookkeepingKinds.has(command.kind);
}

/** Visits the leases that a command lists. A single offset counts as a range of one. */
export function forEachRange(
  { kind, entries }: AckCommand | AckRangesCommand | DoubtLeasesCommand | ParkLeasesCommand,
  visit: (first: number, count: number, generation: number) => void,
): void {
  const width = kind === 'ackRanges' ? 3 : 2;
  for (let at = 0; at + width <= entries.length; at += width)
    visit(entries[at] ?? 0, width === 3 ? (entries[at + 1] ?? 0) : 1, entries[at + width - 1] ?? 0);
}

export function writeLeasingCommand(writer: Writer, command: LeasingCommand): void {
  switch (command.kind) {
    case 'lease':
    case 'leaseFifo':
      writeLease(writer, command);
      break;
    case 'ack':
    case 'ackRanges':
    case 'recordCrash':
    case 'hastenRetries':
    case 'doubtLeases':
      writeRef(writer, command);
      writeNumbers(writer, command.entries);
      break;
    case 'parkLeases':
      writeRef(writer, command);
      writeNumbers(writer, command.entries);
      if (command.isBehindHeld === true) writer.u8(1);
      break;
    case 'clearParked':
      writeRef(writer, command);
      break;
    case 'changeInvisible':
      writeRef(writer, command);
      writer.varint(command.offset).varint(command.generation).varint(command.deadlineMs);
      writer.string(command.operationId);
      break;
    default:
      unreachable(command);
  }
}

export function readLeasingCommand(kind: LeasingCommand['kind'], reader: Reader): LeasingCommand {
  switch (kind) {
    case 'lease':
    case 'leaseFifo':
      return readLease(kind, reader);
    case 'ack':
    case 'ackRanges':
    case 'recordCrash':
    case 'hastenRetries':
    case 'doubtLeases':
      return { kind, ...readRef(reader), entries: readNumbers(reader) };
    case 'parkLeases':
      return readParking(reader);
    case 'clearParked':
      return { kind, ...readRef(reader) };
    case 'changeInvisible':
      return {
        kind,
        ...readRef(reader),
        offset: reader.varint(),
        generation: reader.varint(),
        deadlineMs: reader.varint(),
        operationId: reader.string(),
      };
    default:
      return unreachable(kind);
  }
}

export function writeRef(writer: Writer, ref: QueueRef): void {
  writer.string(ref.group).string(ref.topic).varint(ref.queueId);
}

export function readRef(reader: Reader): QueueRef {
  return { group: reader.string(), topic: reader.string(), queueId: reader.varint() };
}

/** The values of the byte that follows a lease command's deadline, other than 0. */
const terms = { autoRenew: 1, byPolicy: 2 } as const;

function writeLease(writer: Writer, command: AnyLeaseCommand): void {
  writeRef(writer, command);
  writer.varint(command.fromNext).varint(command.next).varint(command.deadlineMs);
  writer.u8(command.isByPolicy === true ? terms.byPolicy : command.autoRenew ? terms.autoRenew : 0);
  writer.string(command.clientId).string(command.attemptId);
  writeNumbers(writer, command.fresh);
  writeNumbers(writer, command.redeliveries);
  const { skipped, grouping } = command;
  if (skipped !== undefined || grouping !== undefined) writeNumbers(writer, skipped ?? []);
  if (grouping === undefined) return;
  writeNumbers(writer, grouping.members);
  writeNumbers(writer, grouping.closed);
  writer.varint(grouping.departed.length);
  for (const clientId of grouping.departed) writer.string(clientId);
}

function readParking(reader: Reader): ParkLeasesCommand {
  return {
    kind: 'parkLeases',
    ...readRef(reader),
    entries: readNumbers(reader),
    ...(reader.remaining > 0 && { isBehindHeld: reader.u8() === 1 }),
  };
}

function readGrouping(reader: Reader): Grouping {
  return {
    members: readNumbers(reader),
    closed: readNumbers(reader),
    departed: Array.from({ length: reader.count(1) }, () => reader.string()),
  };
}

function readLease(kind: 'lease' | 'leaseFifo', reader: Reader): AnyLeaseCommand {
  const ref = readRef(reader);
  const fromNext = reader.varint();
  const next = reader.varint();
  const deadlineMs = reader.varint();
  const term = reader.u8();
  return {
    kind,
    ...ref,
    fromNext,
    next,
    deadlineMs,
    autoRenew: term === terms.autoRenew,
    clientId: reader.string(),
    attemptId: reader.string(),
    fresh: readNumbers(reader),
    redeliveries: readNumbers(reader),
    ...(reader.remaining > 0 && { skipped: readNumbers(reader) }),
    ...(reader.remaining > 0 && { grouping: readGrouping(reader) }),
    ...(term === terms.byPolicy && { isByPolicy: true as const }),
  };
}
