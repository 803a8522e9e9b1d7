import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { Retention, Session, Will } from '../../model/sessions/session.ts';

/** Identifies a row. Names are unique within a topic. */
export interface RowKey {
  readonly topic: string;
  readonly name: string;
}

/** A stored session. Its `position` excludes the holder's newer marks, so read it with `SessionTable.positionOf`. */
export interface SessionRow extends Session, RowKey {
  /** The holder's number for the newest connection. */
  readonly connection: number;
  /** Whether the newest connection resumed an existing session. */
  readonly isResumed: boolean;
  readonly followsMark: boolean;
  /** How many marks the holder had saved when the row was written. Only later marks advance the position. */
  readonly marksSeen: number;
  /** While the session is disconnected, this is a will that has yet to be published. */
  readonly will: Will | undefined;
  /** When the newest connection ended, in ms since 1970, or 0 while it lasts. */
  readonly closedMs: number;
  /** How long the will waits for a client that its broker disconnected to stop or drain (data format 8). @default 0 */
  readonly willGraceMs?: number;
}

/** The newest mark of the holder `name`. */
export interface MarkRow extends RowKey {
  readonly offset: number;
  /** How many marks the holder has saved. */
  readonly count: number;
}

export interface RetainedRow extends RowKey {
  /** The queue offset of the original message. */
  readonly offset: number;
  /** When the message stops being retained, in ms since 1970. @default never */
  readonly expiresMs: number | undefined;
  /** A copy of the stored message record, so that retention may delete the original. */
  readonly record: Buffer;
  /** The user against whose quota the message counts (data format 7). @default none */
  readonly user?: string;
}

/** A copy of a message that a session needs. Its name is its queue offset in decimal. */
export interface SavedRow extends RowKey {
  readonly offset: number;
  readonly record: Buffer;
}

/** A topic's sweep offset. Its name is ''. */
export interface SweepRow extends RowKey {
  /** Below this offset, sessions need only saved messages. */
  readonly offset: number;
  /** The session that needs the message at the offset, or ''. */
  readonly blockedBy: string;
}

/** The encoding of one kind of row (docs/internals/file-formats.md). */
export interface RowFormat<Row> {
  write(writer: Writer, row: Row): void;
  read(reader: Reader): Row;
  /** Returns the size that counts against the table's bounds. It ignores numbers, so that closing a session never enlarges it. */
  sizeOf(row: Row): number;
  /** Adds `ms` to the row's times on the leader's clock. @default the row has none */
  shifted?(row: Row, ms: number): Row;
}

/** The size that the bounds assume for the numbers and the holder of a row. */
const fixedBytes = 96;

export const sessionFormat: RowFormat<SessionRow> = {
  write(writer, row) {
    writer.string(row.topic).string(row.name).string(row.user).string(row.holder);
    writer.varint(row.epoch).varint(row.connection).varint(row.expiryMs).varint(row.closedMs);
    writer.u8(Number(row.isResumed)).u8(Number(row.followsMark)).varint(row.marksSeen);
    writeOptional(writer, row.position);
    writeWill(writer, row.will);
    writer.varint(row.fields.length);
    for (const field of row.fields) writer.bytes(field);
    if (row.willGraceMs !== undefined) writer.varint(row.willGraceMs);
  },
  read: (reader) => ({
    topic: reader.string(),
    name: reader.string(),
    user: reader.string(),
    holder: reader.string(),
    epoch: reader.varint(),
    connection: reader.varint(),
    expiryMs: reader.varint(),
    closedMs: reader.varint(),
    isResumed: reader.u8() === 1,
    followsMark: reader.u8() === 1,
    marksSeen: reader.varint(),
    position: readOptional(reader),
    will: readWill(reader),
    fields: Array.from({ length: reader.count(1) }, () => reader.bytes()),
    ...(reader.remaining > 0 && { willGraceMs: reader.varint() }),
  }),
  shifted: (row, ms) => (row.closedMs === 0 ? row : { ...row, closedMs: Math.max(1, row.closedMs + ms) }),
  sizeOf: ({ name, user, will, fields }) =>
    fields.reduce(
      (sum, { length }) => sum + 1 + length,
      fixedBytes + Buffer.byteLength(name) + Buffer.byteLength(user) + willBytes(will),
    ),
};

export const markFormat: RowFormat<MarkRow> = {
  write: (writer, row) => void writer.string(row.topic).string(row.name).varint(row.offset).varint(row.count),
  read: (reader) => ({
    topic: reader.string(),
    name: reader.string(),
    offset: reader.varint(),
    count: reader.varint(),
  }),
  sizeOf: () => fixedBytes,
};

/** The format of a row that has only a topic. Its name is ''. */
export const topicFormat: RowFormat<RowKey> = {
  write: (writer, { topic }) => void writer.string(topic),
  read: (reader) => ({ topic: reader.string(), name: '' }),
  sizeOf: () => fixedBytes,
};

export const retainedFormat: RowFormat<RetainedRow> = {
  write(writer, row) {
    writeOptional(writer.string(row.topic).string(row.name).varint(row.offset), row.expiresMs);
    writer.bytes(row.record);
    if (row.user !== undefined) writer.string(row.user);
  },
  read: (reader) => ({
    topic: reader.string(),
    name: reader.string(),
    offset: reader.varint(),
    expiresMs: readOptional(reader),
    record: reader.bytes(),
    ...(reader.remaining > 0 && { user: reader.string() }),
  }),
  shifted: (row, ms) =>
    row.expiresMs === undefined ? row : { ...row, expiresMs: Math.max(0, row.expiresMs + ms) },
  sizeOf: ({ name, record }) => fixedBytes + Buffer.byteLength(name) + record.length,
};

export const savedFormat: RowFormat<SavedRow> = {
  write: (writer, row) => void writer.string(row.topic).varint(row.offset).bytes(row.record),
  read(reader) {
    const [topic, offset] = [reader.string(), reader.varint()];
    return { topic, name: String(offset), offset, record: reader.bytes() };
  },
  sizeOf: ({ record }) => fixedBytes + record.length,
};

export const sweepFormat: RowFormat<SweepRow> = {
  write: (writer, row) => void writer.string(row.topic).varint(row.offset).string(row.blockedBy),
  read: (reader) => ({
    topic: reader.string(),
    name: '',
    offset: reader.varint(),
    blockedBy: reader.string(),
  }),
  sizeOf: () => fixedBytes,
};

export function willBytes(will: Will | undefined): number {
  return will === undefined ? 0 : will.record.length + Buffer.byteLength(will.retain?.name ?? '');
}

export function writeWill(writer: Writer, will: Will | undefined): void {
  if (will === undefined) return void writer.u8(0);
  writer.u8(1).bytes(will.record).varint(will.delayMs);
  writer.u8(Number(will.retain !== undefined));
  if (will.retain !== undefined) writeRetention(writer, will.retain);
}

export function readWill(reader: Reader): Will | undefined {
  if (reader.u8() === 0) return undefined;
  return {
    record: reader.bytes(),
    delayMs: reader.varint(),
    retain: reader.u8() === 0 ? undefined : readRetention(reader),
  };
}

export function writeRetention(writer: Writer, { name, isRemoval, expiryMs }: Retention): void {
  writeOptional(writer.string(name).u8(Number(isRemoval)), expiryMs);
}

export function readRetention(reader: Reader): Retention {
  return { name: reader.string(), isRemoval: reader.u8() === 1, expiryMs: readOptional(reader) };
}

/** Encodes undefined as 0, and a number `n` as `n + 1`. */
function writeOptional(writer: Writer, value: number | undefined): void {
  writer.varint(value === undefined ? 0 : value + 1);
}

function readOptional(reader: Reader): number | undefined {
  const value = reader.varint();
  return value === 0 ? undefined : value - 1;
}
