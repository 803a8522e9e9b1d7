import { crc32 } from 'node:zlib';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { messageView } from '../../model/message/message-record.ts';
import { packKind, packRecord } from '../../model/message/pack/layout.ts';
import { queueFileName, queueFilePath, type QueueFile, type QueueName } from './queue-file.ts';

/** The byte offsets in a queue file's header. One `entry` per block follows, and then the blocks. See docs/internals/file-formats.md. */
const header = {
  /** u32 "FLQ1", where 1 is the version */ magic: 0,
  /** u32: crc32 of `TOPIC/QUEUE/NAME`, the rest of the header and the block table */ crc: 4,
  /** u32 */ blocks: 8,
  /** u64: the CommitLog position of the last record */ lastPosition: 12,
  bytes: 20,
} as const;
const entry = {
  /** u64: the queue offset after the block's last message */ end: 0,
  /** u32 */ size: 8,
  /** u32: crc32 of the block */ crc: 12,
  bytes: 16,
} as const;
const magic = 0x31514c46;
/** In a block, each record follows its u64 CommitLog position. */
const positionBytes = 8;
/** A block ends with the record that makes it reach this size. */
const blockBytes = 128 * 1024;

/** The maximum size of a file with more than one record. */
export const queueFileBytesMax: number = 8 * 1024 * 1024;
/** The maximum size of the header and the block table. */
export const tableBytesMax: number = header.bytes + (queueFileBytesMax / blockBytes) * entry.bytes;

/** A part of a file that is read and verified as a whole. It holds the queue offsets [start, end). */
export interface BlockPlace {
  readonly start: number;
  readonly end: number;
  /** The block's byte offset in the file. */
  readonly at: number;
  readonly bytes: number;
  readonly crc: number;
}

export interface BlockTable {
  readonly lastPosition: number;
  readonly blocks: readonly BlockPlace[];
}

/** A message record or a pack, and the CommitLog position at which it was first stored. */
export interface PlacedRecord {
  readonly position: number;
  readonly record: Buffer;
}

export interface EncodedFile {
  readonly file: QueueFile;
  readonly parts: readonly Buffer[];
}

/** Returns the queue offset after the last message of the message record or pack at `data[at]`. */
export function endOffsetOf(data: Buffer, at: number): number {
  const count = data[at + packRecord.kind] === packKind ? data.readUInt32LE(at + packRecord.count) : 1;
  return messageView.queueOffset(data, at) + count;
}

/** Encodes consecutive records of a queue as one file. It copies the records, so it keeps none of the caller's buffers alive. */
export class QueueFileBuilder {
  readonly #queue: QueueName;
  readonly #blocks: { readonly data: Buffer; readonly end: number; readonly crc: number }[] = [];
  #open: Buffer = Buffer.alloc(0);
  #openBytes = 0;
  #bytes = 0;
  #start = 0;
  #end = 0;
  #timeMs = 0;
  #lastPosition = 0;

  constructor({ topic, queueId }: QueueName) {
    this.#queue = { topic, queueId };
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the record continues the file's offsets and fits into the file. */
  accepts(record: Buffer): boolean {
    if (this.#bytes === 0) return true;
    const fits = tableBytesMax + this.#bytes + positionBytes + record.length <= queueFileBytesMax;
    return fits && messageView.queueOffset(record, 0) === this.#end;
  }

  add(position: number, record: Buffer): void {
    assert(this.accepts(record), 'the record does not continue its queue file');
    if (this.#bytes === 0) this.#start = messageView.queueOffset(record, 0);
    const needed = this.#openBytes + positionBytes + record.length;
    if (needed > this.#open.length) this.#grow(needed);
    writeU64(this.#open, this.#openBytes, position);
    this.#open.set(record, this.#openBytes + positionBytes);
    this.#bytes += needed - this.#openBytes;
    this.#openBytes = needed;
    this.#end = endOffsetOf(record, 0);
    this.#timeMs = Math.max(this.#timeMs, messageView.storeTimestampMs(record, 0));
    this.#lastPosition = position;
    if (needed >= blockBytes) this.#endBlock();
  }

  finish(): EncodedFile {
    assert(this.#bytes > 0, 'a queue file needs at least one record');
    if (this.#openBytes > 0) this.#endBlock();
    const range = { start: this.#start, end: this.#end, timeMs: this.#timeMs };
    const file = { name: queueFileName(range), ...this.#queue, ...range };
    const table = Buffer.alloc(header.bytes + this.#blocks.length * entry.bytes);
    table.writeUInt32LE(magic, header.magic);
    table.writeUInt32LE(this.#blocks.length, header.blocks);
    writeU64(table, header.lastPosition, this.#lastPosition);
    for (const [i, { data, end, crc }] of this.#blocks.entries()) {
      const at = header.bytes + i * entry.bytes;
      writeU64(table, at + entry.end, end);
      table.writeUInt32LE(data.length, at + entry.size);
      table.writeUInt32LE(crc, at + entry.crc);
    }
    table.writeUInt32LE(tableCrc(file, table), header.crc);
    return { file, parts: [table, ...this.#blocks.map(({ data }) => data)] };
  }

  /** The first block grows gradually, because most queues of a broker with many topics have only a few records. */
  #grow(needed: number): void {
    const full = blockBytes + blockBytes / 8;
    const roomy = this.#blocks.length > 0 ? full : Math.min(full, 2 * needed);
    const larger = Buffer.allocUnsafe(Math.max(needed, roomy));
    this.#open.copy(larger, 0, 0, this.#openBytes);
    this.#open = larger;
  }

  #endBlock(): void {
    const data = this.#open.subarray(0, this.#openBytes);
    this.#blocks.push({ data, end: this.#end, crc: crc32(data) });
    this.#open = Buffer.alloc(0);
    this.#openBytes = 0;
  }
}

/** The checksum covers the file's path, so that a renamed or misplaced file counts as damaged. */
function tableCrc({ topic, queueId, name }: QueueFile, table: Buffer): number {
  return crc32(table.subarray(header.blocks), crc32(`${topic}/${queueId}/${name}`));
}

export function damagedFile(file: QueueFile, reason: string): FlotillaError {
  return new FlotillaError('DATA_CORRUPT', `the queue file ${queueFilePath('', file)} is damaged: ${reason}`);
}

/** Decodes the start of a file. @throws FlotillaError DATA_CORRUPT */
export function decodeTable(file: QueueFile, data: Buffer): BlockTable {
  if (data.length < header.bytes || data.readUInt32LE(header.magic) !== magic)
    throw damagedFile(file, 'it has no valid header');
  const tableBytes = header.bytes + data.readUInt32LE(header.blocks) * entry.bytes;
  if (
    tableBytes > data.length ||
    tableCrc(file, data.subarray(0, tableBytes)) !== data.readUInt32LE(header.crc)
  )
    throw damagedFile(file, 'its header has a wrong checksum');
  const blocks: BlockPlace[] = [];
  for (let row: number = header.bytes, at = tableBytes; row < tableBytes; row += entry.bytes) {
    const start = blocks.at(-1)?.end ?? file.start;
    const bytes = data.readUInt32LE(row + entry.size);
    blocks.push({
      start,
      end: readU64(data, row + entry.end),
      at,
      bytes,
      crc: data.readUInt32LE(row + entry.crc),
    });
    at += bytes;
  }
  return { lastPosition: readU64(data, header.lastPosition), blocks };
}

/** Returns `data` if it is the intact block. @throws FlotillaError DATA_CORRUPT */
export function checkedBlock(file: QueueFile, place: BlockPlace, data: Buffer): Buffer {
  if (data.length === place.bytes && crc32(data) === place.crc) return data;
  throw damagedFile(
    file,
    `the block with the offsets ${place.start} to ${place.end - 1} has a wrong checksum`,
  );
}

/** Verifies the content of a whole file, and returns its blocks. @throws FlotillaError DATA_CORRUPT */
export function checkedBlocks(file: QueueFile, content: Buffer): Buffer[] {
  return decodeTable(file, content).blocks.map((place) =>
    checkedBlock(file, place, content.subarray(place.at, place.at + place.bytes)),
  );
}

/** Returns the byte offset of each record in a verified block. */
export function recordStarts(block: Buffer): number[] {
  const starts: number[] = [];
  for (let at = positionBytes; at < block.length; at += messageView.bytes(block, at) + positionBytes)
    starts.push(at);
  return starts;
}

/** Returns the CommitLog position of the record at `block[at]`. */
export function positionAt(block: Buffer, at: number): number {
  return readU64(block, at - positionBytes);
}

export function recordsOf(block: Buffer): PlacedRecord[] {
  return recordStarts(block).map((at) => ({
    position: positionAt(block, at),
    record: block.subarray(at, at + messageView.bytes(block, at)),
  }));
}
