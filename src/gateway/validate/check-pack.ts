import { hash } from 'node:crypto';
import {
  packColumn,
  packCrc,
  packFlag,
  packKind,
  packLimits,
  packParts,
  packRecord,
  packVersion,
} from '../../model/message/pack/layout.ts';
import { isSafeU64, readU64 } from '../../bytes/u64.ts';
import { messageType, messageTag } from '../../model/message/fields.ts';
import { limits } from './limits.ts';
import { topicKey, writtenName } from './names.ts';
import { MessageScan } from './scan.ts';
import { Rejected } from './rejected.ts';
import { malformed, WireReader } from './wire-reader.ts';
import type { PreparedMessages } from './prepare.ts';

const scan = new MessageScan();
scan.packed = true;
const reader = new WireReader();
const timestampMsMax = 253_402_300_799_999;
const separator = Buffer.of(1);
const noTag = Buffer.alloc(packColumn.tagHash);

/**
 * Validates a pack without copying it, and writes the pack's deduplication key into its header. The key depends on every byte
 * that the producer wrote. An identical retry is therefore stored only once, and a different pack is not mistaken for a
 * duplicate.
 * @throws Rejected
 */
export function checkPack(
  pack: Buffer,
  nowMs: number,
  options?: { readonly allowsEmptyBody: boolean },
): PreparedMessages {
  scan.allowsEmptyBody = options?.allowsEmptyBody ?? false;
  checkFrame(pack);
  const topicEnd = packRecord.fixedBytes + pack.readUInt16LE(packRecord.topicBytes);
  const written = pack.toString('utf8', packRecord.fixedBytes, topicEnd);
  const topic = topicKey(writtenName(written), '');
  const count = pack.readUInt32LE(packRecord.count);
  checkMessages(pack, count, nowMs);
  writeKey(pack, topicEnd);
  return { ok: true, topic, records: pack, count, types: 1 << messageType.NORMAL };
}

/**
 * Writes the pack's deduplication key into its header. The key is MD5(topic + 0x01 + checksum + header fields), where the header
 * fields include the producer id and sequence number. A single message's key has 0x00 after the topic, so the two kinds of key
 * cannot collide.
 */
function writeKey(pack: Buffer, topicEnd: number): void {
  const { crc, contents, fixedBytes } = packRecord;
  const identity = Buffer.concat([
    pack.subarray(fixedBytes, topicEnd),
    separator,
    pack.subarray(crc, crc + 4),
    pack.subarray(contents, fixedBytes),
  ]);
  // A digest that is returned as a Buffer has its own allocation, which costs more than the hash.
  pack.write(hash('md5', identity, 'binary'), packRecord.idHash, 'binary');
}

function checkFrame(pack: Buffer): void {
  if (pack.length > packLimits.bytes)
    throw new Rejected(
      'requestTooLarge',
      `the pack has ${pack.length} bytes; the limit is ${packLimits.bytes}`,
    );
  const whole = pack.length >= packRecord.fixedBytes && pack.readUInt32LE(packRecord.bytes) === pack.length;
  if (!whole || pack[packRecord.kind] !== packKind) throw malformed('the bytes are not a pack');
  if (pack[packRecord.version] !== packVersion)
    throw malformed(`pack version ${pack[packRecord.version]} is not supported`);
  if (packCrc(pack) !== pack.readUInt32LE(packRecord.crc)) throw malformed('the pack was damaged in transit');
  if (!partsFit(pack)) throw malformed('the header of the pack is invalid');
  if (pack[packRecord.messageType] !== messageType.NORMAL)
    throw new Rejected('messageType', 'a pack may contain only NORMAL messages');
}

function partsFit(pack: Buffer): boolean {
  const count = pack.readUInt32LE(packRecord.count);
  const { messages, ends } = packParts(pack, 0);
  const isKnown = (pack[packRecord.flags] ?? 0) <= packFlag.tags;
  // Reject creation times after the year 9999, which a protobuf Timestamp cannot represent.
  const { bornTimestamp } = packRecord;
  if (!isSafeU64(pack, bornTimestamp) || readU64(pack, bornTimestamp) > timestampMsMax) return false;
  return isKnown && count > 0 && count <= packLimits.messages && ends >= messages;
}

function checkMessages(pack: Buffer, count: number, nowMs: number): void {
  const { messages, ends, tagHashes } = packParts(pack, 0);
  const tagged = tagHashes < pack.length;
  let start = messages;
  for (let index = 0; index < count; index += 1) {
    const end = messages + pack.readUInt32LE(ends + index * packColumn.end);
    if (end <= start || end > ends) throw malformed(`message ${index} of the pack has invalid bounds`);
    const tagAt = tagHashes + index * packColumn.tagHash;
    if (isBodyAlone(pack, start, end)) {
      if (tagged && noTag.compare(pack, tagAt, tagAt + packColumn.tagHash) !== 0) throw wrongTag(index);
    } else checkMessage(pack, { index, start, end, tagAt, tagged }, nowMs);
    start = end;
  }
  if (start !== ends) throw malformed('the pack has bytes between its messages and its columns');
}

/** Whether a message in a pack consists of only a valid body. Most messages do, and they can skip the full validation. */
function isBodyAlone(pack: Buffer, start: number, end: number): boolean {
  if (pack[start] !== messageTag.body) return false;
  reader.reset(pack, start + 1);
  const length = reader.length(end);
  return reader.at + length === end && length > 0 && length <= limits.bodyBytes;
}

interface Place {
  readonly index: number;
  readonly start: number;
  readonly end: number;
  readonly tagAt: number;
  readonly tagged: boolean;
}

function checkMessage(pack: Buffer, { index, start, end, tagAt, tagged }: Place, nowMs: number): void {
  try {
    scan.scan(pack, start, end, nowMs);
  } catch (error) {
    if (!(error instanceof Rejected) || pack.readUInt32LE(packRecord.count) === 1) throw error;
    throw new Rejected(error.reason, `message ${index}: ${error.message}`);
  }
  if (!isPlain()) throw malformed(`message ${index} has fields that only single messages may have`);
  const has = scan.tagStart >= 0;
  if (!tagged && !has) return;
  const tagHash = has ? tagHashOf(pack, scan.tagStart, scan.tagEnd) : noTag;
  if (!tagged || tagHash.compare(pack, tagAt, tagAt + packColumn.tagHash) !== 0) throw wrongTag(index);
}

/**
 * Whether the message that was just scanned is allowed in a pack. The message must be NORMAL. It must also omit the fields that
 * the pack header sets for all messages, such as the topic.
 */
function isPlain(): boolean {
  const { normal, flags, hasGroup, deliveryMs, priority } = scan;
  const isNormal = scan.messageType <= messageType.NORMAL && !hasGroup;
  const isNamed = scan.nameEnd > 0 || scan.namespaceEnd > 0;
  return normal && flags === 0 && isNormal && !isNamed && deliveryMs === undefined && priority === undefined;
}

let lastTag: Buffer = Buffer.alloc(0);
let lastTagHash: Buffer = noTag;

/** Returns a tag's hash. Caches the last hash, because adjacent messages often have the same tag. */
function tagHashOf(pack: Buffer, start: number, end: number): Buffer {
  if (end - start !== lastTag.length || lastTag.compare(pack, start, end) !== 0) {
    lastTag = Buffer.from(pack.subarray(start, end));
    lastTagHash = hash('md5', lastTag, 'buffer').subarray(0, packColumn.tagHash);
  }
  return lastTagHash;
}

function wrongTag(index: number): Rejected {
  return malformed(`the tag hash of message ${index} is wrong`);
}
