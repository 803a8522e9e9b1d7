import { Reader, Writer } from '../bytes/bytes.ts';
import { Slots } from './delays-and-transactions/slots.ts';
import type { RowFormat, RowKey } from './codecs/session-rows.ts';

const noRows: ReadonlyMap<string, never> = new Map<string, never>();

/** The view of a table that checkpoints and state images use. */
export interface EncodedRows {
  /** The slots that have changed since the last checkpoint. */
  readonly dirty: Set<number>;
  /** The encoded rows by slot. Each starts with its slot number. */
  readonly encoded: readonly (Buffer | undefined)[];
  /** Adds one of the elements of `encoded`. */
  restore(encoded: Buffer): void;
}

/**
 * Immutable rows, keyed by topic and name. Each row is also kept encoded in a numbered slot. All replicas choose the same slot, so
 * a state image needs neither sorting nor encoding.
 */
export class RowTable<Row extends RowKey> implements EncodedRows {
  readonly dirty = new Set<number>();
  readonly encoded: (Buffer | undefined)[] = [];
  readonly format: RowFormat<Row>;
  readonly #topics = new Map<string, Map<string, Row>>();
  readonly #slotOf = new Map<Row, number>();
  readonly #slots = new Slots(32);
  #bytes = 0;

  constructor(format: RowFormat<Row>) {
    this.format = format;
  }

  get size(): number {
    return this.#slotOf.size;
  }

  /** The total size of the rows, as `RowFormat.sizeOf` counts it. */
  get bytes(): number {
    return this.#bytes;
  }

  get(topic: string, name: string): Row | undefined {
    return this.#topics.get(topic)?.get(name);
  }

  /** Returns a topic's rows by name. Their order differs between replicas. */
  of(topic: string): ReadonlyMap<string, Row> {
    return this.#topics.get(topic) ?? noRows;
  }

  /** Returns the topics that have rows. */
  topics(): Iterable<string> {
    return this.#topics.keys();
  }

  set(row: Row): void {
    const old = this.get(row.topic, row.name);
    const slot = (old && this.#slotOf.get(old)) ?? this.#slots.lowestFree();
    const writer = new Writer({ capacity: 256 + this.format.sizeOf(row) }).varint(slot);
    this.format.write(writer, row);
    this.restore(writer.finish());
    this.dirty.add(slot);
  }

  restore(encoded: Buffer): void {
    // Copy the bytes into a buffer of their own, so that a long-lived row does not retain a larger buffer.
    const data = Buffer.alloc(encoded.length, encoded);
    const reader = new Reader(data);
    const slot = reader.varint();
    const row = this.format.read(reader);
    const rows = this.#topics.get(row.topic) ?? new Map<string, Row>();
    const old = rows.get(row.name);
    if (old !== undefined) this.#forget(old);
    this.#topics.set(row.topic, rows.set(row.name, row));
    while (slot >= this.#slots.capacity) this.#slots.grow(this.#slots.capacity * 2);
    while (slot > this.encoded.length) this.encoded.push(undefined);
    this.#slots.use(slot);
    this.#slotOf.set(row, slot);
    this.encoded[slot] = data;
    this.#bytes += this.format.sizeOf(row);
    this.replaced(old, row);
  }

  delete(topic: string, name: string): void {
    const rows = this.#topics.get(topic);
    const row = rows?.get(name);
    const slot = row && this.#slotOf.get(row);
    if (rows === undefined || row === undefined || slot === undefined) return;
    this.#forget(row);
    rows.delete(name);
    if (rows.size === 0) this.#topics.delete(topic);
    this.#slots.free(slot);
    this.encoded[slot] = undefined;
    this.dirty.add(slot);
    this.replaced(row, undefined);
  }

  removeTopic(topic: string): void {
    for (const name of this.of(topic).keys()) this.delete(topic, name);
  }

  /** Encodes a topic's rows for another broker group, whose leader's clock is ahead by `shiftMs`. */
  *exportRows(topic: string, shiftMs: number): Iterable<Buffer> {
    for (const row of this.of(topic).values()) {
      const writer = new Writer({ capacity: 256 + this.format.sizeOf(row) });
      this.format.write(writer, this.format.shifted?.(row, shiftMs) ?? row);
      yield writer.finish();
    }
  }

  importRow(exported: Buffer): void {
    this.set(this.format.read(new Reader(exported)));
  }

  /** Called after every change, so that a subclass can maintain an index. */
  protected replaced(_old: Row | undefined, _row: Row | undefined): void {
    // A plain table has no index.
  }

  #forget(row: Row): void {
    this.#slotOf.delete(row);
    this.#bytes -= this.format.sizeOf(row);
  }
}
