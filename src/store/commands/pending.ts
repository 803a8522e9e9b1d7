import type { Reader, Writer } from '../../bytes/bytes.ts';
import { unreachable } from '../../errors/flotilla-error.ts';
import type { CheckedEntry } from '../api.ts';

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

/** The commands that affect pending messages: delayed or uncommitted messages that are not in a queue yet. */
export type PendingCommand =
  RecallCommand | RollbackCommand | CheckedCommand | MigrateCommand | MigratedCommand;

export function writePendingCommand(writer: Writer, command: PendingCommand): void {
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

export function readPendingCommand(kind: PendingCommand['kind'], reader: Reader): PendingCommand {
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
