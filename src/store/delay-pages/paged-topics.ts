import { Reader, Writer } from '../../bytes/bytes.ts';
import { Slots } from '../delays-and-transactions/slots.ts';
import type { EncodedRows } from '../row-table.ts';
import type { PageEntry } from './page-records.ts';

/** The totals of the pending messages that a topic has in pages. The row exists only while there are any. */
interface PagedTopic {
  readonly slot: number;
  readonly name: string;
  count: number;
  bytes: number;
  /** Pages below this CommitLog position have none of these messages, but may have some of a deleted topic with the same name. */
  readonly since: number;
  /** Bounds for the delivery times. They do not narrow when messages leave. */
  fromMs: number;
  toMs: number;
}

/** Unlike a `RowTable`, this table encodes its rows only for a snapshot or checkpoint, because one page can change a thousand. */
export class PagedTopics implements EncodedRows {
  /** The number and size of the pending messages in all pages. */
  messages = 0;
  bytes = 0;
  readonly dirty = new Set<number>();
  readonly #rows = new Map<string, PagedTopic>();
  readonly #slots = new Slots(32);
  readonly #encoded: (Buffer | undefined)[] = [];
  readonly #unencoded = new Set<PagedTopic>();

  get size(): number {
    return this.#rows.size;
  }

  get encoded(): readonly (Buffer | undefined)[] {
    for (const { slot, name, count, bytes, since, fromMs, toMs } of this.#unencoded) {
      const writer = new Writer({ capacity: 48 + name.length }).varint(slot).string(name);
      this.#encoded[slot] = writer
        .varint(count)
        .varint(bytes)
        .varint(since)
        .varint(fromMs)
        .varint(toMs)
        .finish();
    }
    this.#unencoded.clear();
    return this.#encoded;
  }

  names(): Iterable<string> {
    return this.#rows.keys();
  }

  rowOf(name: string): Readonly<PagedTopic> | undefined {
    return this.#rows.get(name);
  }

  restore(encoded: Buffer): void {
    const reader = new Reader(encoded);
    this.#insert({
      slot: reader.varint(),
      name: reader.string(),
      count: reader.varint(),
      bytes: reader.varint(),
      since: reader.varint(),
      fromMs: reader.varint(),
      toMs: reader.varint(),
    });
  }

  /** Counts a message of the page at a CommitLog position. */
  add({ topic: name, bytes, dueMs }: PageEntry, position: number): void {
    const row =
      this.#rows.get(name) ??
      this.#insert({
        slot: this.#slots.lowestFree(),
        name,
        count: 0,
        bytes: 0,
        since: position,
        fromMs: dueMs,
        toMs: dueMs,
      });
    row.fromMs = Math.min(row.fromMs, dueMs);
    row.toMs = Math.max(row.toMs, dueMs);
    this.#change(row, 1, bytes);
  }

  subtract(name: string, bytes: number): void {
    const row = this.#rows.get(name);
    if (row !== undefined) this.#change(row, -1, -bytes);
  }

  delete(name: string): void {
    const row = this.#rows.get(name);
    if (row !== undefined) this.#change(row, -row.count, -row.bytes);
  }

  #insert(row: PagedTopic): PagedTopic {
    while (row.slot >= this.#slots.capacity) this.#slots.grow(2 * this.#slots.capacity);
    while (row.slot >= this.#encoded.length) this.#encoded.push(undefined);
    this.#slots.use(row.slot);
    this.#rows.set(row.name, row);
    this.#unencoded.add(row);
    this.messages += row.count;
    this.bytes += row.bytes;
    return row;
  }

  #change(row: PagedTopic, count: number, bytes: number): void {
    row.count += count;
    row.bytes += bytes;
    this.messages += count;
    this.bytes += bytes;
    this.dirty.add(row.slot);
    if (row.count > 0) return void this.#unencoded.add(row);
    this.#unencoded.delete(row);
    this.#rows.delete(row.name);
    this.#slots.free(row.slot);
    this.#encoded[row.slot] = undefined;
  }
}
