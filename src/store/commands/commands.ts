import {
  isClassicKind,
  readClassicCommand,
  writeClassicCommand,
  type ClassicCommand,
  type QueueRef,
} from './classic.ts';
import { recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import { assert, unreachable } from '../../errors/flotilla-error.ts';
import { decodeBrokerGroup, encodeBrokerGroup, type BrokerGroupRecord } from '../settings/broker-groups.ts';
import { readAccessChange, writeAccessChange, type AccessChange } from '../settings/access-codec.ts';
import type { CheckedEntry } from '../api.ts';
import { Reader, Writer } from '../../bytes/bytes.ts';
import { readGroupChange, writeGroupChange, type GroupChange } from '../settings/group-settings.ts';
import { readTopicCommand, writeTopicCommand, type TopicCommand } from './topics.ts';
import type { AuditRecord } from '../../model/audit.ts';
import { readAuditRecord, writeAuditRecord } from '../audit/audit-codec.ts';
import {
  isSessionCommand,
  isSessionKind,
  readSessionCommand,
  sessionKinds,
  writeSessionCommand,
  type SessionCommand,
} from './sessions.ts';

export type { QueueRef };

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
  /**
   * The messages to redeliver, as a flat array of three numbers per message: its offset, the generation of its previous lease,
   * and its new attempt number.
   */
  readonly again: readonly number[];
  /** The new messages that a selective receive leaves for other consumers, in the format of `fresh`. */
  readonly skipped?: readonly number[] | undefined;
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
export interface AckCommand extends QueueRef {
  readonly kind: 'ack';
  /** The leases to acknowledge, as a flat array of (queue offset, lease generation) pairs. */
  readonly entries: readonly number[];
}
/** Stops the automatic renewal of some leases, because their messages may never have reached the client. */
export interface DoubtLeasesCommand extends QueueRef {
  readonly kind: 'doubtLeases';
  /** The leases that are no longer renewed, as a flat array of (queue offset, lease generation) pairs. */
  readonly entries: readonly number[];
}
export interface ChangeInvisibleCommand extends QueueRef {
  readonly kind: 'changeInvisible';
  readonly offset: number;
  readonly generation: number;
  readonly deadlineMs: number;
  readonly operationId: string;
}
/** Cancels a delayed message, so that it is never delivered. */
interface RecallCommand {
  readonly kind: 'recall';
  /** The message's 16-byte id hash. */
  readonly idHash: Buffer;
}
/**
 * Ends a transaction and discards its message. Commits need no command, because the leader commits a transaction by storing the
 * message in a queue.
 */
export interface RollbackCommand {
  readonly kind: 'rollback';
  /** The message's 16-byte id hash. */
  readonly idHash: Buffer;
  /** Whether the transaction expired because no producer reported its outcome in time. */
  readonly expired: boolean;
}
/** Records that producers have been asked whether to commit or roll back the listed transactions. */
export interface CheckedCommand {
  readonly kind: 'checked';
  readonly entries: readonly CheckedEntry[];
  /** When producers should next be asked about these transactions, in ms since 1970. */
  readonly nextMs: number;
}
/**
 * Starts to migrate a delayed or uncommitted message to another broker group. From then on, the local broker group does not
 * deliver, recall, commit or roll back the message.
 */
interface MigrateCommand {
  readonly kind: 'carry';
  /** The message's 16-byte id hash. */
  readonly idHash: Buffer;
  /** The destination broker group, as an index into the topic's `placement.groups`. */
  readonly part: number;
}
/** Records that the destination broker group has stored a migrated message. */
interface MigratedCommand {
  readonly kind: 'carried';
  readonly idHash: Buffer;
}
/** Advances the floor, which allows every replica to delete the segments below the new floor (S9). */
export interface AdvanceFloorCommand {
  readonly kind: 'advanceFloor';
  /** The Raft index of the last log entry before the first retained segment. */
  readonly index: number;
  /** The CommitLog position of the first retained segment. */
  readonly position: number;
}
/** The commands that affect pending messages: delayed or uncommitted messages that are not in a queue yet. */
export type PendingCommand =
  RecallCommand | RollbackCommand | CheckedCommand | MigrateCommand | MigratedCommand;
/** The commands that change cluster-wide settings: users, consumer group settings and the list of broker groups. */
export type SettingsCommand =
  | { readonly kind: 'changeAccess'; readonly change: AccessChange }
  | { readonly kind: 'changeGroup'; readonly change: GroupChange }
  /** Records that a broker group exists, has changed its mode or is gone. */
  | { readonly kind: 'noteBrokerGroup'; readonly record: BrokerGroupRecord };
export type Command =
  | TopicCommand
  | LeaseCommand
  | FifoLeaseCommand
  | AckCommand
  | ChangeInvisibleCommand
  | DoubtLeasesCommand
  | AdvanceFloorCommand
  | SettingsCommand
  | ClassicCommand
  | SessionCommand
  | { readonly kind: 'audit'; readonly record: AuditRecord }
  | PendingCommand;

/** The encoding version of command records. */
const commandVersion = 1;
/** The byte offset of a command's fields in its record. */
const bodyStart = 7;
const kinds = [
  'createTopic',
  'deleteTopic',
  'lease',
  'ack',
  'changeInvisible',
  'advanceFloor',
  'changeAccess',
  'leaseFifo',
  'recall',
  'rollback',
  'checked',
  'changeGroup',
  'updateTopic',
  'doubtLeases',
  'placeTopic',
  'noteBrokerGroup',
  'takeQueues',
  'openGates',
  'carry',
  'carried',
  'advanceCooldown',
  'setOffset',
  'lock',
  'reopen',
  'beginQueue',
  'audit',
  ...sessionKinds,
] as const;

/** Encodes a whole command record (docs/file-formats.md, "Commands"). */
export function encodeCommand(command: Command): Buffer {
  const writer = new Writer({ capacity: 128 });
  writer.u32(0).u8(recordKind.command).u8(commandVersion).u8(kinds.indexOf(command.kind));
  switch (command.kind) {
    case 'lease':
    case 'leaseFifo':
      writeLease(writer, command);
      break;
    case 'ack':
    case 'doubtLeases':
      writeRef(writer, command);
      writeNumbers(writer, command.entries);
      break;
    case 'changeInvisible':
      writeRef(writer, command);
      writer.varint(command.offset).varint(command.generation).varint(command.deadlineMs);
      writer.string(command.operationId);
      break;
    case 'advanceFloor':
      writer.varint(command.index).varint(command.position);
      break;
    case 'audit':
      writeAuditRecord(writer, command.record);
      break;
    default:
      if (isSettingsCommand(command)) writeSettingsCommand(writer, command);
      else if (isPending(command)) writePending(writer, command);
      else if (isClassic(command)) writeClassicCommand(writer, command);
      else if (isSessionCommand(command)) writeSessionCommand(writer, command);
      else writeTopicCommand(writer, command);
  }
  writer.patchU32(recordPrefix.bytes, writer.length);
  return writer.finish();
}

/**
 * Decodes the command record that starts at `at`. Throws on an unknown version or kind, because replicas would diverge if one of
 * them skipped a command.
 */
export function decodeCommand(data: Buffer, at: number): Command {
  const bytes = data.readUInt32LE(at + recordPrefix.bytes);
  const version = data.readUInt8(at + 5);
  assert(version === commandVersion, `unknown command version ${version}`);
  const kind = kinds[data.readUInt8(at + 6)];
  assert(kind !== undefined, `unknown command kind ${data.readUInt8(at + 6)}`);
  const reader = new Reader(data, at + bodyStart, at + bytes);
  switch (kind) {
    case 'lease':
    case 'leaseFifo':
      return readLease(kind, reader);
    case 'ack':
    case 'doubtLeases':
      return { kind, ...readRef(reader), entries: readNumbers(reader) };
    case 'changeInvisible':
      return {
        kind,
        ...readRef(reader),
        offset: reader.varint(),
        generation: reader.varint(),
        deadlineMs: reader.varint(),
        operationId: reader.string(),
      };
    case 'advanceFloor':
      return { kind, index: reader.varint(), position: reader.varint() };
    case 'audit':
      return { kind, record: readAuditRecord(reader) };
    default:
      if (isSettingsKind(kind)) return readSettingsCommand(kind, reader);
      if (isClassicKind(kind)) return readClassicCommand(kind, reader);
      if (isSessionKind(kind)) return readSessionCommand(kind, reader);
      return isPendingKind(kind) ? readPending(kind, reader) : readTopicCommand(kind, reader);
  }
}

export function isSettingsCommand(command: Command): command is SettingsCommand {
  return isSettingsKind(command.kind);
}

function isSettingsKind(kind: Command['kind']): kind is SettingsCommand['kind'] {
  return kind === 'changeAccess' || kind === 'changeGroup' || kind === 'noteBrokerGroup';
}

export function isClassic(command: Command): command is ClassicCommand {
  return isClassicKind(command.kind);
}

export function isPending(command: Command): command is PendingCommand {
  return isPendingKind(command.kind);
}

const pendingKinds: ReadonlySet<Command['kind']> = new Set([
  'recall',
  'rollback',
  'checked',
  'carry',
  'carried',
]);
function isPendingKind(kind: Command['kind']): kind is PendingCommand['kind'] {
  return pendingKinds.has(kind);
}

function writeSettingsCommand(writer: Writer, command: SettingsCommand): void {
  if (command.kind === 'changeAccess') writeAccessChange(writer, command.change);
  else if (command.kind === 'changeGroup') writeGroupChange(writer, command.change);
  else writer.bytes(encodeBrokerGroup(command.record));
}

function readSettingsCommand(kind: SettingsCommand['kind'], reader: Reader): SettingsCommand {
  if (kind === 'changeAccess') return { kind, change: readAccessChange(reader) };
  if (kind === 'changeGroup') return { kind, change: readGroupChange(reader) };
  return { kind, record: decodeBrokerGroup(reader.bytes()) };
}

function writePending(writer: Writer, command: PendingCommand): void {
  switch (command.kind) {
    case 'recall':
    case 'carried':
      writer.bytes(command.idHash);
      break;
    case 'carry':
      writer.bytes(command.idHash).varint(command.part);
      break;
    case 'rollback':
      writer.bytes(command.idHash).u8(command.expired ? 1 : 0);
      break;
    case 'checked':
      writer.varint(command.nextMs).varint(command.entries.length);
      for (const { idHash, checks } of command.entries) writer.bytes(idHash).varint(checks);
      break;
    default:
      unreachable(command);
  }
}

function readPending(kind: PendingCommand['kind'], reader: Reader): PendingCommand {
  switch (kind) {
    case 'recall':
    case 'carried':
      return { kind, idHash: reader.bytes() };
    case 'carry':
      return { kind, idHash: reader.bytes(), part: reader.varint() };
    case 'rollback':
      return { kind, idHash: reader.bytes(), expired: reader.u8() === 1 };
    case 'checked': {
      const nextMs = reader.varint();
      const count = reader.varint();
      const entries = Array.from({ length: count }, () => ({
        idHash: reader.bytes(),
        checks: reader.varint(),
      }));
      return { kind, nextMs, entries };
    }
    default:
      return unreachable(kind);
  }
}

function writeRef(writer: Writer, ref: QueueRef): void {
  writer.string(ref.group).string(ref.topic).varint(ref.queueId);
}

function readRef(reader: Reader): QueueRef {
  return { group: reader.string(), topic: reader.string(), queueId: reader.varint() };
}

function writeNumbers(writer: Writer, numbers: readonly number[]): void {
  writer.varint(numbers.length).varints(numbers);
}

function readNumbers(reader: Reader): number[] {
  const numbers: number[] = [];
  numbers.length = reader.count(1);
  for (let i = 0; i < numbers.length; i++) numbers[i] = reader.varint();
  return numbers;
}

function writeLease(writer: Writer, command: LeaseCommand | FifoLeaseCommand): void {
  writeRef(writer, command);
  writer.varint(command.fromNext).varint(command.next).varint(command.deadlineMs);
  writer.u8(command.autoRenew ? 1 : 0);
  writer.string(command.clientId).string(command.attemptId);
  writeNumbers(writer, command.fresh);
  writeNumbers(writer, command.again);
  if (command.skipped !== undefined) writeNumbers(writer, command.skipped);
}

function readLease(kind: 'lease' | 'leaseFifo', reader: Reader): LeaseCommand | FifoLeaseCommand {
  return {
    kind,
    ...readRef(reader),
    fromNext: reader.varint(),
    next: reader.varint(),
    deadlineMs: reader.varint(),
    autoRenew: reader.u8() === 1,
    clientId: reader.string(),
    attemptId: reader.string(),
    fresh: readNumbers(reader),
    again: readNumbers(reader),
    ...(reader.remaining > 0 && { skipped: readNumbers(reader) }),
  };
}
