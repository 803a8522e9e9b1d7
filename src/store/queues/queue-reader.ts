import { unpin } from '../../bytes/slabs.ts';
import type { RecordWindow } from '../../commitlog/read/sparse-reads.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import type { MessageFilter } from '../../model/filter/message-filter.ts';
import { packRecord, isPack } from '../../model/message/pack/layout.ts';
import { cutPack } from '../../model/message/pack/pack-reader.ts';
import { hasTopic, isMessageAt } from '../../model/message/record-fields.ts';
import { PackedRecords, type UnpackOptions } from '../messages/packed-records.ts';
import {
  minOffset,
  mustBeReadable,
  type QueueIndex,
  type QueueUnits,
  type RecordReader,
} from '../sources.ts';
import { packsAhead, type ReadAhead } from './read-ahead.ts';
import type { TopicState } from '../topics/topics.ts';
import { messageView } from '../../model/message/message-record.ts';
import type { Eventually } from '../../model/filter/filter-scheduler.ts';

/** How many ConsumeQueue entries `QueueReader.each` fetches at once. */
const unitsStep = 256;
/** The bounds for the number of ConsumeQueue entries that are fetched at once for runs. */
const runUnits = { min: 1024, max: 32_768 } as const;
/** The average size of the messages in each topic's most recently read large pack. */
const packedMessageBytes = new WeakMap<TopicState, number>();

/** Estimates how many ConsumeQueue entries locate the next `bytes` of a queue's packs, so that their reads can start together. */
export function unitsToCover(topic: TopicState, bytes: number): number {
  const messages = Math.ceil(bytes / (packedMessageBytes.get(topic) ?? Infinity));
  return Math.max(runUnits.min, Math.min(messages, runUnits.max));
}

/** ConsumeQueue entries whose messages are read in ascending order, so that the reader may prefetch their records. */
export interface ScannedUnits {
  readonly topic: TopicState;
  readonly queueId: number;
  readonly units: QueueUnits;
  /** The scan skips the messages whose tags cannot match. */
  readonly filter?: Pick<MessageFilter, 'mayMatch'> | undefined;
  /** If set, the scan reads only these queue offsets. */
  readonly offsets?: ReadonlySet<number>;
}

/** Where a queue's message is stored. */
interface Place {
  readonly topic: TopicState;
  readonly queueId: number;
  readonly queueOffset: number;
  /** The CommitLog position and size of the record that contains the message. */
  readonly at: number;
  readonly bytes: number;
}

/** One or more consecutive messages of a queue. */
export interface StoredRun {
  /** A single message record, or a pack that contains all `count` messages. */
  readonly record: Buffer;
  readonly count: number;
}

function placeOf(topic: TopicState, queueId: number, units: QueueUnits, i: number): Place {
  const [at, bytes] = [units.recordOffset(i), units.recordBytes(i)];
  return { topic, queueId, queueOffset: units.from + i, at, bytes };
}

function isPackOf(pack: Buffer, { topic, queueId }: Place): boolean {
  return messageView.queueId(pack, 0) === queueId && hasTopic(pack, 0, topic.nameBytes);
}

/**
 * Reads the record that a ConsumeQueue entry points to, and verifies that the record is the expected message. ConsumeQueue
 * positions have no checksums, so a damaged entry could point to a different message. A damaged ConsumeQueue is repaired from the log.
 */
export class QueueReader {
  readonly #log: RecordReader;
  readonly #queues: QueueIndex;
  readonly #unpacking: UnpackOptions | undefined;
  readonly #windows = new WeakMap<QueueUnits, RecordWindow | undefined>();
  /** The most recently read pack, which usually contains the next message too. */
  #open: { readonly pack: PackedRecords; readonly place: Place } | undefined;

  constructor(parts: { readonly log: RecordReader; readonly queues: QueueIndex }, unpacking?: UnpackOptions) {
    this.#unpacking = unpacking;
    this.#log = parts.log;
    this.#queues = parts.queues;
  }

  /**
   * Returns the message that the i-th ConsumeQueue entry points to, or undefined if the message has been deleted. Returns a
   * promise only if the record is not in memory. Throws or rejects with DATA_CORRUPT if the data is damaged.
   */
  record(
    topic: TopicState,
    queueId: number,
    units: QueueUnits,
    i: number,
  ): Buffer | Promise<Buffer | undefined> {
    const place = placeOf(topic, queueId, units, i);
    return (
      this.#neighbour(place) ??
      this.#read(place, units.record?.(i), (stored) => this.#messageAt(stored, place))
    );
  }

  /** Like `record()`, but a disk read also fetches the scan's following messages. */
  next(scan: ScannedUnits, i: number): Buffer | Promise<Buffer | undefined> {
    const place = placeOf(scan.topic, scan.queueId, scan.units, i);
    return (
      this.#neighbour(place) ??
      this.#read(place, scan.units.record?.(i), (stored) => this.#messageAt(stored, place), scan)
    );
  }

  /**
   * Reads the message that the i-th ConsumeQueue entry points to, like `next()`. If the message is in a pack, the result is a
   * pack of up to `most` messages that starts with that message.
   *
   * If the result is in a slab, it carries one pin. Its last user may `unpin` it, and otherwise the slab is never reused (S71).
   * @param ahead is called if a large pack must be read from disk
   */
  run(
    topic: TopicState,
    queueId: number,
    units: QueueUnits,
    { i, most, ahead }: { readonly i: number; readonly most: number; readonly ahead: () => ReadAhead },
  ): StoredRun | Promise<StoredRun | undefined> {
    const place = placeOf(topic, queueId, units, i);
    const carried = units.record?.(i);
    const cut = (stored: Buffer): StoredRun => this.#runAt(stored, place, most);
    const acquired = carried === undefined ? this.#acquire(place, ahead) : undefined;
    if (acquired === undefined) return this.#read(place, carried, cut, { topic, queueId, units });
    if (!(acquired instanceof Promise)) return this.#directRun(acquired, place, most);
    return acquired.then((pack) =>
      pack === undefined ? this.#read(place, undefined, cut) : this.#directRun(pack, place, most),
    );
  }

  /** Returns a large record with a pin, or undefined if it must be read with its log entry. */
  #acquire({ at, bytes }: Place, ahead: () => ReadAhead): Buffer | undefined | Promise<Buffer | undefined> {
    const { packs } = this.#log;
    if (packs === undefined || bytes < packs.bytesMin) return undefined;
    const place = { position: at, bytes };
    const known = packs.acquire(place);
    if (known !== undefined) return known;
    packs.prefetch(packsAhead(ahead(), packs.bytesMin));
    return packs.acquire(place);
  }

  #directRun(pinned: Buffer, place: Place, most: number): StoredRun {
    const { record, count } = this.#runAt(pinned, place, most);
    if (isPack(pinned))
      packedMessageBytes.set(place.topic, pinned.length / pinned.readUInt32LE(packRecord.count));
    // A part of a pack is a copy.
    if (record !== pinned) unpin(pinned);
    return { record, count };
  }

  #runAt(stored: Buffer, place: Place, most: number): StoredRun {
    if (!isPack(stored)) return { record: this.#messageAt(stored, place), count: 1 };
    const index = place.queueOffset - messageView.queueOffset(stored, 0);
    const count = Math.min(most, stored.readUInt32LE(packRecord.count) - index);
    if (!isPackOf(stored, place) || index < 0 || count <= 0)
      throw this.#distrusted(place.topic, place.queueId);
    return { record: cutPack(stored, index, count), count };
  }

  /** Passes the messages at the ascending offsets to `visit`, until it returns false. Omits deleted messages. */
  async each(
    { topic, queueId }: Pick<Place, 'topic' | 'queueId'>,
    offsets: readonly number[],
    visit: (offset: number, record: Buffer) => Eventually<boolean>,
    source: Pick<QueueIndex, 'read'> = this.#queues,
  ): Promise<void> {
    const end = (offsets.at(-1) ?? 0) + 1;
    const wanted = new Set(offsets);
    let units: QueueUnits | undefined;
    for (const offset of offsets) {
      if (units === undefined || offset >= units.from + units.count)
        units = await source.read(topic.config.name, queueId, offset, Math.min(unitsStep, end - offset));
      if (units.count === 0) continue;
      const stored = this.next({ topic, queueId, units, offsets: wanted }, offset - units.from);
      const record = stored instanceof Promise ? await stored : stored;
      const continues = record === undefined || visit(offset, record);
      if (!(continues instanceof Promise ? await continues : continues)) return;
    }
  }

  /** Returns the physical offset of the message that the reader last returned for the i-th ConsumeQueue entry. */
  physicalOffset(units: QueueUnits, i: number): number {
    const at = units.recordOffset(i);
    return this.#open?.place.at === at ? at + units.from + i - this.#open.pack.firstOffset : at;
  }

  /** @param carried the record, if a queue file or a prefetch has already provided it */
  #read<T>(
    place: Place,
    carried: Buffer | undefined,
    take: (stored: Buffer) => T,
    scan?: ScannedUnits,
  ): T | Promise<T | undefined> {
    if (carried !== undefined) return take(carried);
    const { topic, queueId, at, bytes } = place;
    let record: Buffer | undefined;
    try {
      record = this.#log.readRecord(at, bytes);
    } catch (error) {
      throw this.#blame(error, topic, queueId);
    }
    record ??= this.#log.sparse?.take(at, bytes, scan && this.#windows.get(scan.units));
    if (record !== undefined) return take(record);
    const prefetched = scan && this.#prefetch(scan, place);
    if (prefetched !== undefined) return prefetched.then((loaded) => this.#read(place, loaded, take));
    return this.#log.loadRecord(at, bytes).then(
      (loaded) => (loaded === undefined ? this.#readMoved(place, take) : take(loaded)),
      (error: unknown) => {
        throw this.#blame(error, topic, queueId);
      },
    );
  }

  /** Reads a record together with the scan's following ones, unless it is cheaper to load its log entry. */
  #prefetch(
    { topic, units, filter, offsets }: ScannedUnits,
    { queueOffset, at, bytes }: Place,
  ): Promise<Buffer | undefined> | undefined {
    const { sparse } = this.#log;
    const isWanted = (i: number): boolean =>
      offsets?.has(units.from + i) !== false && filter?.mayMatch(units.tagHash(i)) !== false;
    const records = units.recordsFrom?.(queueOffset - units.from, isWanted) ?? [];
    return sparse?.prefetch(records, topic.config.queues)?.then((window) => {
      this.#windows.set(units, window);
      return sparse.take(at, bytes, window);
    });
  }

  /** Reads a record whose segment was deleted after its ConsumeQueue entry had been read. It may now be in a queue file (S30). */
  async #readMoved<T>(place: Place, take: (stored: Buffer) => T): Promise<T | undefined> {
    const { topic, queueId, queueOffset } = place;
    if (!topic.keepsBelowFloor) return this.#confirmDeleted(place);
    const units = await this.#queues.read(topic.config.name, queueId, queueOffset, 1);
    if (units.record !== undefined) return take(units.record(0));
    if (mustBeReadable(topic, queueId, queueOffset)) throw this.#distrusted(topic, queueId);
    return undefined;
  }

  /**
   * Confirms that retention really deleted a message whose ConsumeQueue entry points below the floor. A damaged entry could also
   * point below the floor, and skipping its message would lose data. The method therefore rereads the entry and the preceding
   * entry. CommitLog positions never decrease within a queue, so the method throws DATA_CORRUPT if either entry points past `at`.
   */
  async #confirmDeleted({ topic, queueId, queueOffset, at }: Place): Promise<undefined> {
    const first = minOffset(topic, this.#queues, queueId);
    for (let offset = Math.max(first, queueOffset - 1); offset <= queueOffset; offset++) {
      const units = await this.#queues.read(topic.config.name, queueId, offset, 1);
      if (units.count > 0 && units.recordOffset(0) > at) throw this.#distrusted(topic, queueId);
    }
    return undefined;
  }

  /** Returns the message from the cached pack, if the ConsumeQueue entry points to that pack. */
  #neighbour({ topic, queueId, queueOffset, at, bytes }: Place): Buffer | undefined {
    if (this.#open === undefined) return undefined;
    const { pack, place } = this.#open;
    const isSame = place.at === at && place.bytes === bytes && place.topic === topic;
    return isSame && place.queueId === queueId ? pack.at(queueOffset, this.#unpacking) : undefined;
  }

  /**
   * Extracts the message that `place` describes from a stored record or pack. Throws DATA_CORRUPT if the record does not hold
   * that message.
   */
  #messageAt(record: Buffer, place: Place): Buffer {
    const { topic, queueId, queueOffset } = place;
    if (!isPack(record)) {
      if (isMessageAt(record, topic.nameBytes, queueId, queueOffset)) return record;
      throw this.#distrusted(topic, queueId);
    }
    const pack = isPackOf(record, place) ? new PackedRecords(record) : undefined;
    const message = pack?.at(queueOffset, this.#unpacking);
    if (pack === undefined || message === undefined) throw this.#distrusted(topic, queueId);
    this.#open = { pack, place };
    return message;
  }

  /**
   * Returns the error to throw after a CommitLog read has failed. INVALID_ARGUMENT means that the log is intact but has no record
   * at the requested position. The position came from the ConsumeQueue, so the method then reports the ConsumeQueue as damaged.
   */
  #blame(error: unknown, topic: TopicState, queueId: number): Error {
    if (error instanceof FlotillaError && error.code === 'INVALID_ARGUMENT')
      return this.#distrusted(topic, queueId);
    return toError(error);
  }

  #distrusted({ config }: TopicState, queueId: number): FlotillaError {
    this.#queues.distrust(config.name, queueId);
    return new FlotillaError('DATA_CORRUPT', `the ConsumeQueue ${config.name}/${queueId} is damaged`);
  }
}
