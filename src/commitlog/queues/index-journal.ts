import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Reader, Writer } from '../../bytes/bytes.ts';
import { isLostSector, isMissingFile } from '../../runtime/disk-error.ts';
import { readWhole, withAsyncFile, type Disk } from '../../runtime/disk.ts';
import type { QueueName } from '../queue-files/queue-file.ts';

export interface JournalLimits {
  /** A queue's units move from the journal to the queue's own file when they reach this size. */
  readonly queueBytes: number;
  /** The size of all journaled units above which the largest queues are written to their files. These units are also in memory. */
  readonly totalBytes: number;
  /** The amount that is encoded in one turn of the event loop. */
  readonly frameBytes: number;
  /** The journal is compacted when it has grown by half, and by at least this size. */
  readonly growthBytes: number;
  /** The number of queues whose files are verified at startup. The others are verified on first use or in the background. */
  readonly verifiedAtStart: number;
}

export const defaultJournalLimits: JournalLimits = {
  queueBytes: 4096,
  totalBytes: 32 * 1024 * 1024,
  frameBytes: 64 * 1024,
  growthBytes: 1024 * 1024,
  verifiedAtStart: 1024,
};

/** A queue's bounds, and the units that replace all of its units from the offset `from` on. */
export interface QueueRecord extends QueueName {
  readonly kind: 'queue';
  readonly isDistrusted: boolean;
  readonly hasSkipped: boolean;
  readonly start: number;
  readonly startPosition: number;
  readonly flushed: number;
  readonly from: number;
  readonly units: Buffer;
}

export type JournalRecord = QueueRecord | { readonly kind: 'drop'; readonly topic: string };

const flag = { drop: 1, distrusted: 2, skipped: 4 } as const;
const frame = {
  /** u32: crc32 of the rest of the frame, seeded with the low 32 bits of the frame's position */ crc: 0,
  /** u32: the size of the records that follow */ size: 4,
  bytes: 8,
} as const;

/**
 * The file that stores the bounds of all ConsumeQueues and the units that are not in their own files, so that a checkpoint needs
 * one sync for any number of queues. Writes must not overlap. See docs/internals/file-formats.md.
 */
export class IndexJournal {
  readonly path: string;
  readonly #disk: Disk;
  readonly #limits: JournalLimits;
  readonly #sync: boolean;
  #bytes = 0;
  /** The size at which the journal is compacted. A process starts with a compaction, which removes any torn or unsynced frames. */
  #compactAt = 0;
  #compactions = 0;

  constructor(disk: Disk, root: string, limits: JournalLimits, sync: boolean) {
    this.#disk = disk;
    this.path = join(root, 'index.journal');
    this.#limits = limits;
    this.#sync = sync;
  }

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** Yields the records before the first invalid frame. The comparison with the checkpoint shows whether any later one was needed. */
  *load(): Generator<JournalRecord> {
    if (!this.#disk.exists(this.path)) return;
    for (const records of framesOf(readWhole(this.#disk, this.path))) {
      this.#bytes += frame.bytes + records.length;
      for (const reader = new Reader(records); reader.remaining > 0;) yield readRecord(reader);
    }
  }

  /** Whether the next write must be `compact`. */
  needsCompaction(): boolean {
    return this.#bytes >= this.#compactAt || !this.#disk.exists(this.path);
  }

  async append(records: Iterable<JournalRecord>): Promise<void> {
    this.#bytes = await this.#write(this.path, this.#bytes, records);
  }

  /** Replaces the journal atomically. */
  async compact(records: Iterable<JournalRecord>): Promise<void> {
    const temporary = `${this.path}.tmp`;
    this.#disk.makeDirectory(dirname(this.path));
    const bytes = await this.#write(temporary, 0, records);
    this.#disk.rename(temporary, this.path);
    this.#bytes = bytes;
    this.#compactAt = bytes + Math.max(bytes / 2, this.#limits.growthBytes);
    this.#compactions += 1;
    if (this.#sync) await this.#disk.syncDirectoryAsync(dirname(this.path));
  }

  /** Whether the file is intact. `pace` receives the size of each frame. */
  async verify(pace: (bytes: number) => Promise<void>): Promise<boolean> {
    const [bytes, compactions] = [this.#bytes, this.#compactions];
    let intact = 0;
    try {
      const data = await withAsyncFile(this.#disk, this.path, 'read', (file) => file.read(0, bytes));
      for (const records of framesOf(data)) {
        intact += frame.bytes + records.length;
        await pace(records.length);
      }
    } catch (error) {
      if (!isMissingFile(error) && !isLostSector(error)) throw error;
    }
    return intact === bytes || compactions !== this.#compactions;
  }

  /** Returns the file's new size. */
  #write(path: string, from: number, records: Iterable<JournalRecord>): Promise<number> {
    return withAsyncFile(this.#disk, path, from === 0 ? 'create' : 'write', async (file) => {
      let position = from;
      for (const data of encodeFrames(records, this.#limits.frameBytes)) {
        data.writeUInt32LE(data.length - frame.bytes, frame.size);
        data.writeUInt32LE(crcOf(data, position), frame.crc);
        await file.write(data, position);
        position += data.length;
      }
      if (this.#sync) await file.sync();
      return position;
    });
  }
}

function crcOf(data: Buffer, position: number): number {
  return crc32(data.subarray(frame.size), position >>> 0);
}

/** Yields frames whose headers are still unset. */
function* encodeFrames(records: Iterable<JournalRecord>, frameBytes: number): Generator<Buffer> {
  let writer = new Writer({ headroom: frame.bytes });
  for (const record of records) {
    writeRecord(writer, record);
    if (writer.length < frameBytes) continue;
    yield writer.finish();
    writer = new Writer({ headroom: frame.bytes });
  }
  if (writer.length > 0) yield writer.finish();
}

/** Yields the encoded records of each frame, up to the first invalid frame. */
function* framesOf(file: Buffer): Generator<Buffer> {
  for (let at = 0; at + frame.bytes < file.length;) {
    const data = file.subarray(at, at + frame.bytes + file.readUInt32LE(at + frame.size));
    if (data.readUInt32LE(frame.crc) !== crcOf(data, at)) return;
    yield data.subarray(frame.bytes);
    at += data.length;
  }
}

function writeRecord(writer: Writer, record: JournalRecord): void {
  writer.string(record.topic);
  if (record.kind === 'drop') return void writer.u8(flag.drop);
  writer.u8((record.isDistrusted ? flag.distrusted : 0) | (record.hasSkipped ? flag.skipped : 0));
  writer.varint(record.queueId).varint(record.start).varint(record.startPosition);
  writer.varint(record.flushed).varint(record.from).bytes(record.units);
}

function readRecord(reader: Reader): JournalRecord {
  const topic = reader.string();
  const flags = reader.u8();
  if (flags === flag.drop) return { kind: 'drop', topic };
  return {
    kind: 'queue',
    topic,
    isDistrusted: (flags & flag.distrusted) !== 0,
    hasSkipped: (flags & flag.skipped) !== 0,
    queueId: reader.varint(),
    start: reader.varint(),
    startPosition: reader.varint(),
    flushed: reader.varint(),
    from: reader.varint(),
    units: reader.bytes(),
  };
}
