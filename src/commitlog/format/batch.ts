import { hash } from 'node:crypto';
import { allocateSlab } from '../../bytes/slabs.ts';
import { crc32 } from '../../bytes/crc32.ts';
import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { type EntryKind, type Index, type Term, toIndex, toTerm } from '../../raft/core/types.ts';
import type { BatchDraft, BatchInfo } from '../../raft/driver/raft-log.ts';
import { isSafeU64, readU64, writeU64 } from '../../bytes/u64.ts';
import { batchHeader as H, batchMagic } from './layout.ts';
import { decodeConfigRecord } from './record.ts';

const version = 1;
const kinds: readonly (EntryKind | undefined)[] = [undefined, 'data', 'termStart', 'config'];
const kindNumber: Record<EntryKind, number> = { data: 1, termStart: 2, config: 3 };
const chainInput = Buffer.alloc(16);

/** The initial value of the hash chain that links each log batch to the previous one. The log's first batch links to this value. */
export const zeroChain: Buffer = Buffer.alloc(8);

/**
 * Computes the hash chain value that links a batch to the batch before it. The value is the first 8 bytes of `sha256(previous,
 * headerCrc, bodyCrc)`, where `previous` is the earlier batch's hash chain value.
 */
export function chainOf(previous: Buffer, headerCrc: number, bodyCrc: number): Buffer {
  previous.copy(chainInput, 0, 0, 8);
  chainInput.writeUInt32LE(headerCrc, 8);
  chainInput.writeUInt32LE(bodyCrc, 12);
  // A digest in a Buffer needs a native allocation, which a string and a pooled Buffer avoid.
  const digest = hash('sha256', chainInput, 'binary');
  const chain = Buffer.allocUnsafe(8);
  for (let i = 0; i < chain.length; i++) chain[i] = digest.charCodeAt(i);
  return chain;
}

/** Decodes a batch's header. `data` must be the batch exactly as it is stored in the log. */
function batchInfo(data: Buffer): BatchInfo {
  const kind = kinds[data.readUInt8(H.kind)] ?? 'data';
  return {
    index: toIndex(readU64(data, H.index)),
    term: toTerm(readU64(data, H.term)),
    kind,
    recordCount: data.readUInt32LE(H.recordCount),
    bytes: data.readUInt32LE(H.totalBytes),
    offset: readU64(data, H.offset),
    storeTimestampMs: readU64(data, H.storeTimestamp),
    data,
    config: kind === 'config' ? decodeConfigRecord(data.subarray(H.bytes)) : undefined,
  };
}

interface FramePlace {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly commit: Index;
  readonly offset: number;
  readonly previousChain: Buffer;
}

/**
 * Encodes a batch as it is stored in the log: a header, followed by the records of `draft`. The records are copied once, into a
 * slab that the caller must unpin.
 */
export function frameBatch(draft: BatchDraft, place: FramePlace): BatchInfo {
  const total = H.bytes + draft.bytes;
  const data = allocateSlab(total);
  data.fill(0, 0, H.bytes);
  let at: number = H.bytes;
  for (const part of draft.parts) at += part.copy(data, at);
  assert(at === total, `draft declares ${draft.bytes} record bytes but has ${at - H.bytes}`);
  data.writeUInt32LE(batchMagic, H.magic);
  data.writeUInt8(version, H.version);
  data.writeUInt8(kindNumber[place.kind], H.kind);
  data.writeUInt32LE(total, H.totalBytes);
  data.writeUInt32LE(draft.recordCount, H.recordCount);
  writeU64(data, H.index, place.index);
  writeU64(data, H.term, place.term);
  writeU64(data, H.commitAtAppend, place.commit);
  writeU64(data, H.storeTimestamp, draft.storeTimestampMs);
  writeU64(data, H.offset, place.offset);
  place.previousChain.copy(data, H.previousChain, 0, 8);
  const bodyCrc = crc32(data.subarray(H.bytes));
  data.writeUInt32LE(bodyCrc, H.bodyCrc);
  const headerCrc = crc32(data.subarray(0, H.headerCrc));
  data.writeUInt32LE(headerCrc, H.headerCrc);
  chainOf(place.previousChain, headerCrc, bodyCrc).copy(data, H.chain);
  return batchInfo(data);
}

/** A description of what is wrong with some stored bytes, or undefined if they are valid. */
export type Damage = string | undefined;

/** Validates the header at the start of `bytes`: its magic number, version, sizes, checksum and hash chain value. */
export function headerDamage(bytes: Buffer): Damage {
  if (bytes.length < H.bytes) return 'header is truncated';
  if (bytes.readUInt32LE(H.magic) !== batchMagic) return 'magic number is wrong';
  const headerCrc = bytes.readUInt32LE(H.headerCrc);
  if (crc32(bytes.subarray(0, H.headerCrc)) !== headerCrc) return 'header checksum is wrong';
  if (bytes.readUInt8(H.version) !== version) return `version ${bytes.readUInt8(H.version)} is not known`;
  const kind = kinds[bytes.readUInt8(H.kind)];
  if (kind === undefined) return `kind ${bytes.readUInt8(H.kind)} is not known`;
  if (bytes.readUInt32LE(H.totalBytes) < H.bytes) return 'total size is smaller than a header';
  for (const at of [H.index, H.term, H.commitAtAppend, H.storeTimestamp, H.offset])
    if (!isSafeU64(bytes, at)) return 'a number is out of range';
  const chain = chainOf(
    bytes.subarray(H.previousChain, H.previousChain + 8),
    headerCrc,
    bytes.readUInt32LE(H.bodyCrc),
  );
  if (chain.compare(bytes, H.chain, H.chain + 8) !== 0) return 'hash chain is wrong';
  return bytes.readUInt32LE(H.spare) === 0 && bytes.readUInt32LE(H.spare + 4) === 0
    ? undefined
    : 'spare bytes are not zero';
}

/** Validates the header and records of the batch at the start of `data`. Any bytes after the batch are ignored. */
export function batchDamage(data: Buffer): Damage {
  const damage = headerDamage(data);
  if (damage !== undefined) return damage;
  const total = data.readUInt32LE(H.totalBytes);
  if (total > data.length) return 'records are truncated';
  if (crc32(data.subarray(H.bytes, total)) !== data.readUInt32LE(H.bodyCrc))
    return 'record checksum is wrong';
  return undefined;
}

/** Decodes the batch at the start of `data`. The caller must have verified the batch. */
export function openBatch(data: Buffer): BatchInfo {
  const total = data.readUInt32LE(H.totalBytes);
  return batchInfo(data.length === total ? data : data.subarray(0, total));
}

export function chainAt(data: Buffer): Buffer {
  return data.subarray(H.chain, H.chain + 8);
}
export function previousChainAt(data: Buffer): Buffer {
  return data.subarray(H.previousChain, H.previousChain + 8);
}
export function commitAtAppendAt(data: Buffer): number {
  return readU64(data, H.commitAtAppend);
}

/**
 * Splits a buffer received from another broker into batches (Raft entries). Verifies that each batch is intact and directly
 * follows the previous batch.
 * @throws FlotillaError DATA_CORRUPT on any damage
 */
export function parseBatches(frame: Buffer): BatchInfo[] {
  const batches: BatchInfo[] = [];
  for (let at = 0; at < frame.length;) {
    const rest = frame.subarray(at);
    const damage = batchDamage(rest);
    if (damage !== undefined)
      throw new FlotillaError('DATA_CORRUPT', `received batch at byte ${at}: ${damage}`);
    const batch = openBatch(rest);
    const before = batches.at(-1);
    if (before !== undefined && !follows(before, batch))
      throw new FlotillaError(
        'DATA_CORRUPT',
        `received batch ${batch.index} does not follow ${before.index}`,
      );
    batches.push(batch);
    at += batch.bytes;
  }
  return batches;
}

function follows(before: BatchInfo, next: BatchInfo): boolean {
  return (
    next.index === before.index + 1 &&
    next.term >= before.term &&
    next.offset >= before.offset + before.bytes &&
    chainAt(before.data).equals(previousChainAt(next.data))
  );
}
