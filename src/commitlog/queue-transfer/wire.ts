import { crc32 } from '../../bytes/crc32.ts';
import { DecodeError, pick, Reader, Writer } from '../../bytes/bytes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { queueFileName, type QueueFile, type QueueName } from '../queue-files/queue-file.ts';

/** A place in the order of all queue files, which is by topic, queue and end offset. */
export interface Cursor extends QueueName {
  readonly end: number;
}

export interface ListQuery {
  /** `list` continues with the following queues, and `listQueue` stays within the cursor's queue. */
  readonly kind: 'list' | 'listQueue';
  readonly after: Cursor;
  /** If not 0, the replica must refuse unless it has all the files that it can get below this CommitLog position. */
  readonly floor: number;
}

/** A request from a peer or a backup. The response to `read` is empty if the file is gone or damaged. */
export type Query = ListQuery | { readonly kind: 'read'; readonly file: QueueFile; readonly offset: number };

export interface ListedFile extends QueueFile {
  readonly bytes: number;
}

/** A list of queue files. As a response, it is one page, and an empty page is the last. */
export interface Listing {
  readonly files: readonly ListedFile[];
  /** False if the replica may lack retained messages. */
  readonly isComplete: boolean;
}

const kinds = ['list', 'listQueue', 'read'] as const;
const crcBytes = 4;

export function encodeQuery(query: Query): Buffer {
  const writer = new Writer().u8(kinds.indexOf(query.kind));
  if (query.kind === 'read') writeFile(writer, query.file).varint(query.offset);
  else writeCursor(writer, query.after).varint(query.floor);
  return withChecksum(writer);
}

/** @throws FlotillaError DATA_CORRUPT */
export function decodeQuery(data: Buffer): Query {
  return decodeChecked(data, 'the request for queue files', (reader) => {
    const kind = pick(kinds, reader.u8());
    if (kind === 'read') return { kind, file: readFile(reader), offset: reader.varint() };
    return { kind, after: readCursor(reader), floor: reader.varint() };
  });
}

export function writeListing(writer: Writer, { files, isComplete }: Listing): Writer {
  writer.u8(Number(isComplete)).varint(files.length);
  for (const file of files) writeFile(writer, file).varint(file.bytes);
  return writer;
}

export function readListing(reader: Reader): Listing {
  const isComplete = reader.u8() === 1;
  const files = Array.from({ length: reader.count(1) }, () => ({
    ...readFile(reader),
    bytes: reader.varint(),
  }));
  return { files, isComplete };
}

/** Returns the written bytes, followed by their crc32. */
export function withChecksum(writer: Writer): Buffer {
  const body = writer.finish();
  return Buffer.concat([body, new Writer().u32(crc32(body)).finish()]);
}

/** Decodes the result of `withChecksum`. @throws FlotillaError DATA_CORRUPT, which names the data as `what` */
export function decodeChecked<T>(data: Buffer, what: string, read: (reader: Reader) => T): T {
  try {
    const body = data.subarray(0, -crcBytes);
    if (body.length === 0 || crc32(body) !== data.readUInt32LE(body.length))
      throw new DecodeError('its checksum is wrong');
    return read(new Reader(body));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new FlotillaError('DATA_CORRUPT', `${what} is damaged: ${error.message}`);
  }
}

function writeCursor(writer: Writer, { topic, queueId, end }: Cursor): Writer {
  return writer.string(topic).varint(queueId).varint(end);
}

function readCursor(reader: Reader): Cursor {
  return { topic: reader.string(), queueId: reader.varint(), end: reader.varint() };
}

function writeFile(writer: Writer, file: QueueFile): Writer {
  return writeCursor(writer, file).varint(file.start).varint(file.timeMs);
}

function readFile(reader: Reader): QueueFile {
  const file = { ...readCursor(reader), start: reader.varint(), timeMs: reader.varint() };
  return { name: queueFileName(file), ...file };
}
