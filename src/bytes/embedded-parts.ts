import { Reader, Writer } from './bytes.ts';
import { skipField } from './protobuf.ts';

/** Describes the embedded messages of a protobuf type: the fields whose values are themselves messages. The keys are field tags. */
export type EmbeddedMessages = ReadonlyMap<number, EmbeddedMessage>;

export interface EmbeddedMessage {
  /** Whether the protobuf field is `repeated`. Each occurrence of a repeated field is a separate message, so none are merged. */
  readonly isRepeated: boolean;
  readonly embedded: EmbeddedMessages;
}

/**
 * Returns true if a protobuf message can be decoded without merging any fields. Merging is needed if a non-repeated embedded
 * message occurs more than once, at any depth. The protobuf specification requires the merge, but protobufjs keeps only the last
 * occurrence.
 * @throws DecodeError
 */
export function isWhole(message: Buffer, embedded: EmbeddedMessages): boolean {
  if (embedded.size === 0) return true;
  const reader = new Reader(message);
  const seen = new Set<number>();
  while (reader.remaining > 0) {
    const tag = reader.varint();
    const field = embedded.get(tag);
    if (field === undefined) {
      skipField(reader, tag);
      continue;
    }
    if (!field.isRepeated && seen.has(tag)) return false;
    seen.add(tag);
    if (!isWhole(reader.bytes(), field.embedded)) return false;
  }
  return true;
}

/**
 * Returns a copy of a protobuf message in which all occurrences of each non-repeated message field are merged into one. The
 * merged fields are written after all other fields.
 * @throws DecodeError
 */
export function joinParts(message: Buffer, embedded: EmbeddedMessages): Buffer {
  if (embedded.size === 0) return message;
  const reader = new Reader(message);
  const joined = new Writer({ capacity: message.length + 16 });
  const parts = new Map<number, Buffer[]>();
  while (reader.remaining > 0) {
    const start = reader.position;
    const tag = reader.varint();
    const field = embedded.get(tag);
    if (field === undefined) {
      skipField(reader, tag);
      joined.raw(message.subarray(start, reader.position));
    } else if (field.isRepeated) joined.varint(tag).bytes(joinParts(reader.bytes(), field.embedded));
    else if (parts.has(tag)) parts.get(tag)?.push(reader.bytes());
    else parts.set(tag, [reader.bytes()]);
  }
  for (const [tag, each] of parts)
    joined.varint(tag).bytes(joinParts(Buffer.concat(each), embedded.get(tag)?.embedded ?? new Map()));
  return joined.finish();
}
