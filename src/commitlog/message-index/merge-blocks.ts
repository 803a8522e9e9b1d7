import { crc32 } from 'node:zlib';
import { blockLayout, bucketHashes, encodeHead, type BlockHead, type BucketSummary } from './index-block.ts';

/**
 * The size limit of a merged bucket, because a lookup reads a whole bucket. A merged block therefore has at most 4 million entries,
 * and blocks in which one key is very frequent stay separate.
 */
const bucketBytesMax = 128 << 10;
/** How many bytes of entries a merge copies at once, unless one bucket is larger. */
const stepBytes = 1 << 20;

/** An index block and its offset in its file. */
export interface PlacedBlock {
  readonly start: number;
  readonly head: BlockHead;
}

/** Consecutive blocks that become one block. */
interface Merge {
  readonly blocks: PlacedBlock[];
  bucketBytes: readonly number[];
}

interface MergeIo {
  /** Reads the old file. */
  read(position: number, bytes: number): Promise<Buffer>;
  /** Writes the new file. */
  write(bytes: Buffer, position: number): Promise<void>;
}

/** Divides a file's blocks into as few merges as the size limit of a bucket allows. */
export function planMerges(blocks: readonly PlacedBlock[]): Merge[] {
  const merges: Merge[] = [];
  for (const block of blocks) {
    const last = merges.at(-1);
    const own = bucketHashes.map((hash) => block.head.partOf(hash).bytes);
    const merged = own.map((bytes, bucket) => bytes + (last?.bucketBytes[bucket] ?? 0));
    if (last === undefined || Math.max(...merged) > bucketBytesMax)
      merges.push({ blocks: [block], bucketBytes: own });
    else {
      last.blocks.push(block);
      last.bucketBytes = merged;
    }
  }
  return merges;
}

/** Writes one block for each merge. Returns false if the old file is damaged. */
export async function writeMerges(merges: readonly Merge[], io: MergeIo): Promise<boolean> {
  let end = 0;
  for (const { blocks, bucketBytes } of merges) {
    const start = end;
    const summaries: BucketSummary[] = [];
    const step = Math.max(1, Math.floor(stepBytes / Math.max(1, ...bucketBytes)));
    end += blockLayout.entries;
    for (let first = 0; first < bucketHashes.length; first += step) {
      const buckets = await readBuckets(blocks, bucketHashes.slice(first, first + step), io);
      if (buckets === undefined) return false;
      summaries.push(...buckets.map((bucket) => ({ bytes: bucket.length, crc: crc32(bucket) })));
      const entries = Buffer.concat(buckets);
      await io.write(entries, end);
      end += entries.length;
    }
    await io.write(encodeHead(blocks[0]?.head.from ?? 0, blocks.at(-1)?.head.to ?? 0, summaries), start);
  }
  return true;
}

/** Reads adjacent buckets from all blocks, and joins each bucket's entries in log order. Returns undefined if a checksum is wrong. */
async function readBuckets(
  blocks: readonly PlacedBlock[],
  hashes: readonly number[],
  io: MergeIo,
): Promise<Buffer[] | undefined> {
  const buckets = hashes.map((): Buffer[] => []);
  for (const { start, head } of blocks) {
    const parts = hashes.map((hash) => head.partOf(hash));
    const from = parts[0]?.at ?? 0;
    const stored = await io.read(
      start + from,
      parts.reduce((sum, { bytes }) => sum + bytes, 0),
    );
    for (const [i, { at, bytes, crc }] of parts.entries()) {
      const entries = stored.subarray(at - from, at - from + bytes);
      if (crc32(entries) !== crc) return undefined;
      buckets[i]?.push(entries);
    }
  }
  return buckets.map((pieces) => Buffer.concat(pieces));
}
