import { messageRecord } from '../../model/message/message-record.ts';
import { packColumn, packParts, packRecord } from '../../model/message/pack/layout.ts';
import { fieldAt } from '../../model/message/record-fields.ts';
import { keyHash, topicHash } from './hashes.ts';
import { messageTag, systemTag } from '../../model/message/fields.ts';

/** Collects the CommitLog positions of records by hash. */
export interface RecordList {
  add(hash: number, position: number): void;
}

const { systemProperties: systemPropertiesTag } = messageTag;
const { keys: keyTag } = systemTag;

/** A log entry to index, and the list that collects the resulting index entries. */
export interface Listing {
  readonly data: Buffer;
  /** A DataView over the same bytes as `data`. */
  readonly view: DataView;
  /** The CommitLog position of the log entry. */
  readonly offset: number;
  readonly list: RecordList;
}

/**
 * Indexes the message record at `at` once for each of its keys, under a hash of the topic and the key. Every stored message
 * passes through this function or `listPackedKeys`, so both functions avoid allocations and closures. They also skip validation,
 * which the gateway has already done.
 */
export function listKeys({ data, view, offset, list }: Listing, at: number): void {
  let field = messageStart(view, at) + view.getUint32(at + messageRecord.systemPropertiesStart, true);
  const end = field + view.getUint32(at + messageRecord.systemPropertiesBytes, true);
  while (field < end) {
    const shape = shortField(view, field) ?? longField(data, field);
    const payload = field + (shape & headMask);
    const next = payload + (shape >> headBits);
    if (view.getUint8(field) === keyTag)
      list.add(keyHash(topicHashAt(view, at), view, payload, next), offset + at);
    field = next;
  }
}

/**
 * Indexes a pack once for each key of its messages, under a hash of the topic and the key. One loop parses both a message's
 * fields and its nested system properties, because nested loops would take about 50 percent longer.
 */
export function listPackedKeys({ data, view, offset, list }: Listing, at: number): void {
  const topic = topicHashAt(view, at);
  const position = offset + at;
  const { messages, ends } = packParts(data, at);
  const columnEnd = ends + data.readUInt32LE(at + packRecord.count) * packColumn.end;
  let end = messages;
  for (let column = ends; column < columnEnd; column += packColumn.end) {
    // Take each message's boundaries from the pack's offset table instead of from parsing. The CPU can then start on a message
    // before it has finished parsing the previous message.
    let field = end;
    end = messages + view.getUint32(column, true);
    let systemEnd = 0;
    while (field < end) {
      const tag = view.getUint8(field);
      const shape = shortField(view, field) ?? longField(data, field);
      const payload = field + (shape & headMask);
      const next = payload + (shape >> headBits);
      const isSystem = field < systemEnd;
      if (isSystem && tag === keyTag) list.add(keyHash(topic, view, payload, next), position);
      const holdsKeys = !isSystem && tag === systemPropertiesTag;
      if (holdsKeys) systemEnd = next;
      field = holdsKeys ? payload : next;
    }
  }
}

/** Returns the byte position of the protobuf message in the record that starts at `at`. The message follows the topic name. */
export function messageStart(view: DataView, at: number): number {
  return at + messageRecord.fixedBytes + view.getUint16(at + messageRecord.topicBytes, true);
}

function topicHashAt(view: DataView, at: number): number {
  return topicHash(view, at + messageRecord.fixedBytes, messageStart(view, at));
}

/**
 * A protobuf field's "shape" packs two sizes into one number. The low `headBits` bits hold the size of the field's tag and length
 * prefix (at most 10 bytes). The other bits hold the size of the payload.
 */
const headBits = 4;
const headMask = 15;

/**
 * Measures the protobuf field at `at`, and returns its header size and payload size packed into one number (see `headBits`). This
 * fast path requires a one-byte tag. It handles length-delimited fields shorter than 2^14 bytes and varints below 2^7. For any
 * other field it returns undefined, and the caller must use `longField`.
 */
function shortField(view: DataView, at: number): number | undefined {
  const first = view.getUint8(at + 1);
  const wireType = view.getUint8(at) & 0x87;
  if (wireType !== 2) return wireType === 0 && first < 0x80 ? (1 << headBits) | 1 : undefined;
  if (first < 0x80) return (first << headBits) | 2;
  const second = view.getUint8(at + 2);
  return second < 0x80 ? (((second << 7) | (first & 0x7f)) << headBits) | 3 : undefined;
}

function longField(data: Buffer, at: number): number {
  const { payload, end } = fieldAt(data, at);
  return ((end - payload) << headBits) | (payload - at);
}
