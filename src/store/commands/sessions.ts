import { pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import { unreachable } from '../../errors/flotilla-error.ts';
import type { SessionChange } from '../../model/sessions/requests.ts';
import {
  readWill,
  retainedFormat,
  writeWill,
  type RetainedRow,
  type RowKey,
  type SessionRow,
} from '../codecs/session-rows.ts';

// The leader checks every condition and bound before it writes these commands, so replicas apply them unconditionally.

/** Connects a session. Unless `isResumed` is set, the session starts with no position and no fields. */
export interface OpenSessionCommand
  extends
    RowKey,
    Pick<SessionRow, 'user' | 'holder' | 'epoch' | 'connection' | 'isResumed' | 'expiryMs' | 'will'> {
  readonly kind: 'openSession';
}

export type SessionUpdate = Pick<SessionChange, 'position' | 'followsMark' | 'fields' | 'expiryMs'>;

/** The commands that change one session. `closeSession` disconnects it and keeps its will, until `dropWill` removes that. */
export type SessionRowCommand =
  | OpenSessionCommand
  | (RowKey & SessionUpdate & { readonly kind: 'changeSession' })
  | (RowKey & { readonly kind: 'closeSession' })
  | (RowKey & { readonly kind: 'setWillGrace'; readonly graceMs: number })
  | (RowKey & { readonly kind: 'dropWill' })
  | (RowKey & { readonly kind: 'deleteSession' });

/** Advances the sessions that follow the marks of the holder `name`. */
export interface MarkCommand extends RowKey {
  readonly kind: 'markSessions';
  readonly offset: number;
}

/** `dropRetained` has no effect unless the name's retained message still has the given offset. */
export type RetainedCommand =
  | (RetainedRow & { readonly kind: 'retain' })
  | (RowKey & { readonly kind: 'dropRetained'; readonly offset: number });

/** Adds the 16-byte key of a step or an open to the dedup window, so that the leader recognizes a retry. */
interface RememberKeyCommand {
  readonly kind: 'rememberKey';
  readonly key: Buffer;
}

export type SessionCommand = SessionRowCommand | MarkCommand | RetainedCommand | RememberKeyCommand;

/** Whether the command pins its topic (see `SessionTable.isPinned`). */
export function pinsTopic(command: SessionCommand): command is SessionCommand & RowKey {
  return command.kind === 'openSession' || command.kind === 'retain';
}

export function writeSessionCommand(writer: Writer, command: SessionCommand): void {
  if (command.kind === 'rememberKey') return void writer.raw(command.key);
  if (command.kind === 'retain') return retainedFormat.write(writer, command);
  writer.string(command.topic).string(command.name);
  if (command.kind === 'changeSession') writeSessionUpdate(writer, command);
  else if (command.kind === 'markSessions' || command.kind === 'dropRetained') writer.varint(command.offset);
  else if (command.kind === 'setWillGrace') writer.varint(command.graceMs);
  else if (command.kind === 'openSession') {
    writer.string(command.user).string(command.holder).varint(command.epoch).varint(command.connection);
    writeWill(writer.u8(Number(command.isResumed)).varint(command.expiryMs), command.will);
  }
}

export function readSessionCommand(kind: SessionCommand['kind'], reader: Reader): SessionCommand {
  if (kind === 'rememberKey') return { kind, key: reader.raw(16) };
  if (kind === 'retain') return { kind, ...retainedFormat.read(reader) };
  const key = { topic: reader.string(), name: reader.string() };
  switch (kind) {
    case 'openSession':
      return {
        kind,
        ...key,
        user: reader.string(),
        holder: reader.string(),
        epoch: reader.varint(),
        connection: reader.varint(),
        isResumed: reader.u8() === 1,
        expiryMs: reader.varint(),
        will: readWill(reader),
      };
    case 'changeSession':
      return { kind, ...key, ...readSessionUpdate(reader) };
    case 'markSessions':
    case 'dropRetained':
      return { kind, ...key, offset: reader.varint() };
    case 'setWillGrace':
      return { kind, ...key, graceMs: reader.varint() };
    case 'closeSession':
    case 'dropWill':
    case 'deleteSession':
      return { kind, ...key };
    default:
      return unreachable(kind);
  }
}

const optionalFlags = [null, false, true] as const;

/** Every value is encoded as 0 if it is omitted. */
export function writeSessionUpdate(writer: Writer, update: SessionUpdate): void {
  const { position, followsMark, expiryMs, fields = [] } = update;
  writer.varint(position === undefined ? 0 : (position ?? -1) + 2);
  writer.u8(optionalFlags.indexOf(followsMark ?? null)).varint((expiryMs ?? -1) + 1);
  writer.varint(fields.length);
  for (const field of fields) {
    if (field === undefined) writer.varint(0);
    else writer.varint(field.length + 1).raw(field);
  }
}

export function readSessionUpdate(reader: Reader): SessionUpdate {
  const position = reader.varint();
  const followsMark = pick(optionalFlags, reader.u8());
  const expiry = reader.varint();
  const fields = Array.from({ length: reader.count(1) }, () => {
    const length = reader.varint();
    return length === 0 ? undefined : reader.raw(length - 1);
  });
  const update: { -readonly [Key in keyof SessionUpdate]: SessionUpdate[Key] } = {};
  if (position > 0) update.position = position === 1 ? null : position - 2;
  if (followsMark !== null) update.followsMark = followsMark;
  if (expiry > 0) update.expiryMs = expiry - 1;
  if (fields.length > 0) update.fields = fields;
  return update;
}
