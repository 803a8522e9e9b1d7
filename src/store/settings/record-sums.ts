import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';

/**
 * The number of hash buckets (called parts) in a settings table. Broker groups compare their tables bucket by bucket and send
 * only the buckets that differ, so a single change does not require sending the whole table.
 */
export const partCount = 64;
const sumBytes = 8;

export function partOf(name: string): number {
  return crc32(name) % partCount;
}

/** The checksums of a settings table, one per hash bucket. They do not depend on the order in which records were added. */
export class RecordSums {
  readonly bytes: Buffer = Buffer.alloc(partCount * sumBytes);

  /** XORs a record's hash into the checksum of its bucket. The first call adds the record, and a second call removes it. */
  toggle(name: string, record: Buffer): void {
    const at = partOf(name) * sumBytes;
    const hash = createHash('md5').update(record).digest();
    this.bytes.writeBigUInt64LE(this.bytes.readBigUInt64LE(at) ^ hash.readBigUInt64LE(0), at);
  }

  /**
   * Whether the hash bucket `part` has the same checksum in this table and in `others`, which holds another table's checksums.
   * Returns false if `others` has an unexpected length.
   */
  isSame(part: number, others: Buffer): boolean {
    const at = part * sumBytes;
    const isKnown = others.length === this.bytes.length;
    return isKnown && others.readBigUInt64LE(at) === this.bytes.readBigUInt64LE(at);
  }
}
