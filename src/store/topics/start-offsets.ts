import { crc32 } from 'node:zlib';
import type { Reader, Writer } from '../../bytes/bytes.ts';

const buckets = 4096;

/**
 * Remembers the highest end offset of the deleted topics whose tombstones were removed, by a hash of their names. A new topic starts
 * at that offset, so offsets are never reused although the table has a fixed size (S28).
 */
export class StartOffsets {
  readonly #offsets = new Map<number, number>();

  get size(): number {
    return this.#offsets.size;
  }

  of(topic: string): number {
    return this.#offsets.get(crc32(topic) % buckets) ?? 0;
  }

  raise(topic: string, offset: number): void {
    if (offset > this.of(topic)) this.#offsets.set(crc32(topic) % buckets, offset);
  }

  write(writer: Writer): Writer {
    writer.varint(this.size);
    for (const [bucket, offset] of this.#offsets) writer.varint(bucket).varint(offset);
    return writer;
  }

  read(reader: Reader): void {
    for (let count = reader.count(2); count > 0; count--) this.#offsets.set(reader.varint(), reader.varint());
  }
}
