import { crc32 } from 'node:zlib';
import type { Reader, Writer } from '../../bytes/bytes.ts';
import { defaultMqttTopic } from '../../model/mqtt/inspection.ts';
import { claimsTopic } from '../../model/sessions/claims.ts';

const buckets = 4096;
const filterBits = 48;

interface Bucket {
  readonly offset: number;
  /** A Bloom filter of the bucket's names. Other names start at 0, which an import of their original offsets requires. */
  readonly filter: bigint;
}

/** These topics can leave a broker group only with their offsets, so a hash collision at the target would block a decommission. */
export function keepsTombstone(topic: string): boolean {
  return topic === defaultMqttTopic || topic === claimsTopic;
}

/**
 * Remembers the highest end offset of the deleted topics whose tombstones were removed, by a hash of their names. A new topic starts
 * at that offset, so offsets are never reused although the table has a fixed size (S28).
 */
export class StartOffsets {
  readonly #offsets = new Map<number, Bucket>();

  get size(): number {
    return this.#offsets.size;
  }

  of(topic: string): number {
    if (keepsTombstone(topic)) return 0;
    const { index, bits } = hashOf(topic);
    const bucket = this.#offsets.get(index);
    return bucket !== undefined && (bucket.filter & bits) === bits ? bucket.offset : 0;
  }

  raise(topic: string, end: number): void {
    if (end === 0) return;
    const { index, bits } = hashOf(topic);
    const { offset, filter } = this.#offsets.get(index) ?? { offset: 0, filter: 0n };
    this.#offsets.set(index, { offset: Math.max(offset, end), filter: filter | bits });
  }

  write(writer: Writer): Writer {
    writer.varint(this.size);
    for (const [index, { offset, filter }] of this.#offsets)
      writer.varint(index).varint(offset).varint(Number(filter));
    return writer;
  }

  read(reader: Reader): void {
    for (let count = reader.count(3); count > 0; count--)
      this.#offsets.set(reader.varint(), { offset: reader.varint(), filter: BigInt(reader.varint()) });
  }
}

function hashOf(topic: string): { readonly index: number; readonly bits: bigint } {
  const hash = crc32(topic);
  const bit = (digit: number): bigint =>
    1n << BigInt(Math.floor(hash / buckets / filterBits ** digit) % filterBits);
  return { index: hash % buckets, bits: bit(0) | bit(1) | bit(2) };
}
