import { assert } from '../../errors/flotilla-error.ts';
import { Reader, Writer } from '../../bytes/bytes.ts';
import { DueOrder } from './due-order.ts';
import { IdTable } from './id-table.ts';
import { Slots } from './slots.ts';
import { CopyOnWrite } from '../copy-on-write.ts';
import { runAtOnce, type Steps } from '../../runtime/steps.ts';

const initialCapacity = 1024;
/** The number of table slots in a block. A checkpoint stores the table of pending messages as one database entry per block. */
export const blockSlots = 256;

/** A message that is stored in the log but is not in a queue yet. */
interface PendingMessage {
  readonly topic: string;
  /**
   * When the message is due, in ms since 1970. While the message is migrating to another broker group, this field is negative:
   * `-(i + 1)`, where `i` is the destination's index in the topic's placement (see `migrate`).
   */
  readonly dueMs: number;
  /**
   * The CommitLog position and length of the message's record. Retention copies a pending message to the end of the log before
   * deleting its segment, and these fields then describe the newest copy.
   */
  readonly position: number;
  readonly bytes: number;
}

/**
 * A table of the messages that wait for their delivery time or for a transaction outcome. The table is part of the replicated
 * state. Each message occupies a slot, which is an index into several typed arrays. A message therefore takes about 80 bytes and needs
 * no object. Slots are allocated deterministically, so equal states encode to equal bytes on all replicas.
 */
export class PendingMessages {
  #due = new Float64Array(initialCapacity);
  /** The CommitLog position at which each message was first stored. It serves as a unique message number that follows log order. */
  #numbers = new Float64Array(initialCapacity);
  #positions = new Float64Array(initialCapacity);
  #bytes = new Uint32Array(initialCapacity);
  /** The index of each message's topic in `#names`. */
  #topics = new Uint32Array(initialCapacity);
  #words = new Uint32Array(initialCapacity * 4);
  readonly #slots = new Slots(initialCapacity);
  readonly #ids = new IdTable(this.#words);
  readonly #order = new DueOrder((a, b) => this.isBefore(a, b));
  readonly #names: string[] = [];
  readonly #nameNumbers = new Map<string, number>();
  /** The indexes in `#names` that no message uses. Reusing them keeps short-lived topics from growing the table. */
  readonly #freeNames: number[] = [];
  readonly #counts: number[] = [];
  readonly #topicBytes: number[] = [];
  #size = 0;
  #totalBytes = 0;
  readonly #migrating = new Set<number>();
  /**
   * The numbers of the blocks that have changed since the last checkpoint. A block consists of `blockSlots` consecutive table
   * slots.
   */
  readonly dirtyBlocks = new Set<number>();
  readonly blocks = new CopyOnWrite<number>();
  /** Called after a message has been added, and before one is removed. It must not change the table. */
  onChange: ((slot: number, isAdded: boolean) => void) | undefined;

  get size(): number {
    return this.#size;
  }
  /** The total size of the messages' records. */
  get bytes(): number {
    return this.#totalBytes;
  }
  /** One more than the highest slot number in use. */
  get end(): number {
    return this.#slots.end;
  }
  /** The slots of the messages that are being migrated to other broker groups. */
  get migrating(): ReadonlySet<number> {
    return this.#migrating;
  }
  bytesOf(topic: string): number {
    return this.#topicBytes[this.#nameNumbers.get(topic) ?? -1] ?? 0;
  }
  topics(): Iterable<string> {
    return this.#nameNumbers.keys();
  }
  countOf(topic: string): number {
    return this.#counts[this.#nameNumbers.get(topic) ?? -1] ?? 0;
  }

  /**
   * Looks up a message by the 16-byte id hash that starts at `data[at]`. Returns the message's table slot, or -1 if the message
   * is not pending. The slot is valid until the message is removed.
   */
  find(data: Buffer, at: number): number {
    return this.#ids.find(data, at);
  }

  /** Whether `find` would return this slot. It is cheaper, because it needs no lookup. */
  hasId(slot: number, data: Buffer, at: number): boolean {
    for (let i = 0; i < 4; i++) if (this.#words[slot * 4 + i] !== data.readUInt32LE(at + i * 4)) return false;
    return this.#slots.has(slot);
  }

  idAt(slot: number): Buffer {
    const id = Buffer.allocUnsafe(16);
    for (let i = 0; i < 4; i++) id.writeUInt32LE(this.#words[slot * 4 + i] ?? 0, i * 4);
    return id;
  }
  dueAt(slot: number): number {
    return this.#due[slot] ?? 0;
  }
  /**
   * Returns the unique number of the message in a table slot. Slots are reused, so a caller that remembers a slot must also
   * remember this number (see `holds`).
   */
  numberAt(slot: number): number {
    return this.#numbers[slot] ?? 0;
  }
  positionAt(slot: number): number {
    return this.#positions[slot] ?? 0;
  }
  bytesAt(slot: number): number {
    return this.#bytes[slot] ?? 0;
  }
  topicAt(slot: number): string {
    return this.#names[this.#topics[slot] ?? 0] ?? '';
  }
  has(slot: number): boolean {
    return this.#slots.has(slot);
  }
  /** Whether the table slot still holds the message for which `numberAt` returned `number`. */
  holds(slot: number, number: number): boolean {
    return this.#slots.has(slot) && this.#numbers[slot] === number;
  }

  /**
   * Adds a message and returns its table slot. The message's 16-byte id hash starts at `data[at]`. The caller must not add a
   * message twice.
   */
  add(data: Buffer, at: number, message: PendingMessage, number = message.position): number {
    const slot = this.#slots.lowestFree();
    this.#beforeChange(slot);
    for (let i = 0; i < 4; i++) this.#reserve(slot)[slot * 4 + i] = data.readUInt32LE(at + i * 4);
    this.#fill(slot, message, number);
    this.onChange?.(slot, true);
    return slot;
  }

  /** Whether a record with this size and delivery time can replace the message's record. */
  isCopy(slot: number, bytes: number, dueMs: number): boolean {
    return this.bytesAt(slot) === bytes && (this.dueAt(slot) === dueMs || this.#migrating.has(slot));
  }

  /** Updates the message's CommitLog position after its record has been rewritten later in the log. */
  move(slot: number, position: number): void {
    this.#beforeChange(slot);
    this.#positions[slot] = position;
  }

  /** Changes the message's due time. The message becomes due at the new time even if `take` has already returned it. */
  reschedule(slot: number, dueMs: number): void {
    this.#beforeChange(slot);
    this.takeAt(slot);
    this.#due[slot] = dueMs;
    this.#order.add(this.#topics[slot] ?? 0, slot);
  }

  /**
   * Marks the message as migrating to another broker group, so that it never becomes due here. `part` is the destination's index
   * in the topic's placement.
   */
  migrate(slot: number, part: number): void {
    this.#beforeChange(slot);
    this.takeAt(slot);
    this.#due[slot] = -1 - part;
    this.#migrating.add(slot);
  }

  /**
   * Returns the destination of a migrating message, as an index into the broker groups of the topic's placement. Returns
   * undefined if the message is not migrating.
   */
  migratedTo(slot: number): number | undefined {
    return this.#migrating.has(slot) ? -1 - this.dueAt(slot) : undefined;
  }

  remove(slot: number): void {
    assert(this.#slots.has(slot), 'a pending message was removed twice');
    this.onChange?.(slot, false);
    this.#beforeChange(slot);
    this.#ids.unlink(slot);
    this.takeAt(slot);
    this.#migrating.delete(slot);
    const topic = this.#topics[slot] ?? 0;
    this.#counts[topic] = (this.#counts[topic] ?? 0) - 1;
    this.#topicBytes[topic] = (this.#topicBytes[topic] ?? 0) - this.bytesAt(slot);
    this.#totalBytes -= this.bytesAt(slot);
    if (this.#counts[topic] === 0) {
      this.#nameNumbers.delete(this.topicAt(slot));
      this.#freeNames.push(topic);
    }
    // Zero the freed slot, because the encoding represents a free slot as zeros.
    this.#due[slot] =
      this.#numbers[slot] =
      this.#positions[slot] =
      this.#bytes[slot] =
      this.#topics[slot] =
        0;
    for (let i = 0; i < 4; i++) this.#words[slot * 4 + i] = 0;
    this.#slots.free(slot);
    this.#size -= 1;
  }

  removeTopic(topic: string): void {
    const number = this.#nameNumbers.get(topic);
    if (number === undefined) return;
    for (let slot = this.end - 1; slot >= 0; slot--)
      if (this.#slots.has(slot) && this.#topics[slot] === number) this.remove(slot);
  }

  /**
   * When the next message is due, or Infinity if there is none. The result ignores messages that are migrating or that `take` has
   * already returned.
   */
  get nextDueMs(): number {
    const slot = this.#order.first;
    return slot < 0 ? Infinity : this.dueAt(slot);
  }

  /**
   * Returns the table slot of the earliest message that is due at `nowMs`, or -1 if no message is due. The message stays in the
   * table, but this method does not return it again until `putBack` is called. Only the leader calls this method, which is safe
   * because the call changes nothing that is stored or replicated.
   */
  take(nowMs: number): number {
    const slot = this.#order.first;
    if (slot < 0 || this.dueAt(slot) > nowMs) return -1;
    this.takeAt(slot);
    return slot;
  }

  /** Like `take`, but for a given message. */
  takeAt(slot: number): void {
    this.#order.remove(this.#topics[slot] ?? 0, slot);
  }

  /** Returns the slot of the topic's earliest message that is neither taken nor migrating, or -1. */
  firstOf(topic: string): number {
    return this.#order.firstOf(this.#nameNumbers.get(topic) ?? -1);
  }

  /** Returns the topics whose `firstOf` is due. */
  dueTopics(nowMs: number): string[] {
    return this.#order.firsts((slot) => this.dueAt(slot) <= nowMs).map((slot) => this.topicAt(slot));
  }

  isTaken(slot: number): boolean {
    return !this.#order.has(slot) && !this.#migrating.has(slot);
  }

  putBack(slot: number): void {
    if (this.isTaken(slot)) this.#order.add(this.#topics[slot] ?? 0, slot);
  }

  /** Returns the table slots of up to `countMax` messages whose newest record lies below a CommitLog position. */
  below(position: number, countMax = Infinity): number[] {
    const slots: number[] = [];
    for (let slot = 0; slot < this.end && slots.length < countMax; slot++)
      if (this.positionAt(slot) < position && this.#slots.has(slot)) slots.push(slot);
    return slots;
  }

  /** Encodes the messages in the table slots [from, to). The result holds the topic names, followed by one array per message field. */
  encode(from: number, to: number): Buffer {
    const names = new Map<number, number>();
    const topics = new Uint32Array(to - from);
    for (let slot = from; slot < to; slot++) {
      if (!this.#slots.has(slot)) continue;
      const topic = this.#topics[slot] ?? 0;
      if (!names.has(topic)) names.set(topic, names.size);
      topics[slot - from] = names.get(topic) ?? 0;
    }
    const writer = new Writer();
    writer.varint(to - from).varint(names.size);
    for (const topic of names.keys()) writer.string(this.#names[topic] ?? '');
    const wide = [this.#due, this.#numbers, this.#positions].map((column) => column.subarray(from, to));
    const words = this.#words.subarray(from * 4, to * 4);
    const columns = [...wide, this.#bytes.subarray(from, to), topics, words];
    return Buffer.concat([
      writer.finish(),
      ...columns.map(({ buffer, byteOffset, byteLength }) => Buffer.from(buffer, byteOffset, byteLength)),
    ]);
  }

  /** Restores messages from the output of `encode` into the table slots that start at `from`. Those slots must be free. */
  load(from: number, data: Buffer): void {
    runAtOnce(this.loadInSteps(from, data));
  }

  *loadInSteps(from: number, data: Buffer): Steps {
    const reader = new Reader(data);
    const count = reader.varint();
    const names = Array.from({ length: reader.varint() }, () => reader.string());
    const columns = reader.raw(reader.remaining);
    assert(columns.length === count * 48, `a block of ${count} pending messages has the wrong length`);
    for (let i = 0; i < count; i++) {
      if (i % blockSlots === 0) yield;
      const bytes = columns.readUInt32LE(count * 24 + i * 4);
      if (bytes === 0) continue;
      const topic = names[columns.readUInt32LE(count * 28 + i * 4)];
      assert(topic !== undefined, 'a pending message has no topic');
      const words = this.#reserve(from + i);
      for (let word = 0; word < 4; word++)
        words[(from + i) * 4 + word] = columns.readUInt32LE(count * 32 + i * 16 + word * 4);
      const position = columns.readDoubleLE(count * 16 + i * 8);
      const message = { topic, dueMs: columns.readDoubleLE(i * 8), position, bytes };
      this.#fill(from + i, message, columns.readDoubleLE(count * 8 + i * 8));
    }
  }

  #beforeChange(slot: number): void {
    const block = Math.floor(slot / blockSlots);
    this.blocks.beforeChange(block);
    this.dirtyBlocks.add(block);
  }

  #fill(slot: number, { topic, dueMs, position, bytes }: PendingMessage, number: number): void {
    const name = this.#numberOf(topic);
    this.#counts[name] = (this.#counts[name] ?? 0) + 1;
    this.#due[slot] = dueMs;
    this.#numbers[slot] = number;
    this.#positions[slot] = position;
    this.#bytes[slot] = bytes;
    this.#topics[slot] = name;
    this.#slots.use(slot);
    this.#ids.link(slot);
    if (dueMs < 0) this.#migrating.add(slot);
    else this.#order.add(this.#topics[slot] ?? 0, slot);
    this.#topicBytes[name] = (this.#topicBytes[name] ?? 0) + bytes;
    this.#totalBytes += bytes;
    this.#size += 1;
  }

  #numberOf(topic: string): number {
    const known = this.#nameNumbers.get(topic);
    if (known !== undefined) return known;
    const number = this.#freeNames.pop() ?? this.#names.length;
    this.#nameNumbers.set(topic, number);
    this.#names[number] = topic;
    return number;
  }

  /** Whether the message in slot `a` is delivered before the one in slot `b`. */
  isBefore(a: number, b: number): boolean {
    const difference = this.dueAt(a) - this.dueAt(b);
    return difference < 0 || (difference === 0 && this.numberAt(a) < this.numberAt(b));
  }

  /** Grows the typed arrays until `slot` is a valid index, and returns the array of id hashes. */
  #reserve(slot: number): Uint32Array {
    if (slot < this.#slots.capacity) return this.#words;
    let capacity = this.#slots.capacity;
    while (capacity <= slot) capacity *= 2;
    this.#due = copied(this.#due, new Float64Array(capacity));
    this.#numbers = copied(this.#numbers, new Float64Array(capacity));
    this.#positions = copied(this.#positions, new Float64Array(capacity));
    this.#bytes = copied(this.#bytes, new Uint32Array(capacity));
    this.#topics = copied(this.#topics, new Uint32Array(capacity));
    this.#words = copied(this.#words, new Uint32Array(capacity * 4));
    this.#slots.grow(capacity);
    this.#ids.grow(this.#words);
    return this.#words;
  }
}

function copied<T extends Float64Array | Uint32Array>(from: T, to: T): T {
  to.set(from);
  return to;
}
