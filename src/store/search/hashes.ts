import { producerBytes } from '../../model/message/pack/layout.ts';

/**
 * The initial hash value for each kind of index key. The values differ so that, for example, a message id and a message key with
 * the same bytes get different hashes.
 */
const seeds = { id: 1, key: 2, producer: 3, queue: 4, waiting: 5, run: 6, passedOver: 7, levels: 8 } as const;

/** Wraps bytes in a DataView, so that the hash functions can read four bytes at a time instead of one. */
export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

export function viewOfText(text: string): DataView {
  return viewOf(Buffer.from(text));
}

/** MurmurHash3's scrambling of one input word. */
function scrambled(word: number): number {
  const product = Math.imul(word, 0xcc9e2d51);
  return Math.imul((product << 15) | (product >>> 17), 0x1b873593);
}

/**
 * Applies MurmurHash3's finalizer, which makes every output bit depend on all input bits. The index needs this mixing because it
 * selects buckets by the highest bits.
 */
function finished(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

/** MurmurHash3_x86_32 */
export function murmur3(seed: number, data: DataView, start: number, end: number): number {
  let hash = seed;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    hash ^= scrambled(data.getInt32(at, true));
    hash = (Math.imul((hash << 13) | (hash >>> 19), 5) + 0xe6546b64) | 0;
  }
  let rest = 0;
  for (let last = end - 1; last >= at; last -= 1) rest = (rest << 8) | data.getUint8(last);
  return finished(hash ^ scrambled(rest) ^ (end - start));
}

export function idHash(data: DataView, start = 0, end = data.byteLength): number {
  return murmur3(seeds.id, data, start, end);
}

/** Hashes a topic name for use with `keyHash` and `queueName`. */
export function topicHash(topic: DataView, start = 0, end = topic.byteLength): number {
  return murmur3(seeds.key, topic, start, end);
}

export function keyHash(topic: number, key: DataView, start = 0, end = key.byteLength): number {
  return murmur3(topic, key, start, end);
}

/** Returns the index hash for a delayed or transactional message, computed from the 16-byte id hash in the message's record. */
export function waitingHash(idKey: DataView, start = 0): number {
  return murmur3(seeds.waiting, idKey, start, start + 16);
}

/**
 * Returns the index hash of a skip marker for `topic`. A skip marker records that a log entry contains unindexed records of the
 * topic. The marker for the topic '' records that the entry contains unindexed records of at least one topic.
 */
export function passedOverHash(topic: string): number {
  const name = viewOfText(topic);
  return murmur3(seeds.passedOver, name, 0, name.byteLength);
}

/** Returns the index hash of the marker which records that a log entry's messages of `topic` are also indexed by their levels. */
export function levelsHash(topic: string): number {
  const name = viewOfText(topic);
  return murmur3(seeds.levels, name, 0, name.byteLength);
}

/**
 * Returns a hash that identifies a queue. To index or look up offsets in that queue, pass the hash to `hashesOfRun` or
 * `runHashes`.
 */
export function queueName(topic: number, queueId: number): number {
  return finished(topic ^ seeds.queue) ^ Math.imul(queueId + 1, 0x9e3779b1);
}

/**
 * Returns a hash that identifies the producer of a pack. The id of a packed message ends in a per-producer sequence number. To
 * index or look up sequence numbers, pass this hash to `hashesOfRun` or `runHashes`.
 */
export function producerName(data: DataView, start = 0): number {
  return murmur3(seeds.producer, data, start, start + producerBytes);
}

/**
 * The block sizes for indexing ranges, as powers of two: 0 means 1 number per block, 4 means 16, and so on. The index stores a
 * range of numbers, such as queue offsets, as one or two aligned blocks of consecutive numbers.
 */
const levels = [0, 4, 8, 12, 16, 24, 32, 52] as const;

function blockHash(name: number, level: number, block: number): number {
  const low = finished(name ^ level ^ seeds.run) ^ (block % 2 ** 32);
  return finished(low ^ Math.imul(Math.floor(block / 2 ** 32), 0x9e3779b1));
}

/**
 * Returns the hashes under which to index a range of numbers, such as queue offsets, from `first` to `last`. The function picks
 * the smallest block size that is at least as large as the range. The range then overlaps one or two aligned blocks, and each
 * block yields one hash. Even a long range therefore needs at most two hashes.
 */
export function hashesOfRun(name: number, first: number, last: number): readonly number[] {
  const level = levels.find((bits) => last - first < 2 ** bits) ?? 52;
  const size = 2 ** level;
  const [from, to] = [Math.floor(first / size), Math.floor(last / size)];
  const hash = blockHash(name, level, from);
  return to === from ? [hash] : [hash, blockHash(name, level, to)];
}

/**
 * Returns the hashes to look up in order to find every indexed range that contains `number`. There is one hash for each block
 * size that `hashesOfRun` can use.
 */
export function runHashes(name: number, number: number): number[] {
  return levels.map((level) => blockHash(name, level, Math.floor(number / 2 ** level)));
}
