import { hash } from 'node:crypto';
import { messageRecord, messageView } from './message-record.ts';

/** The decoded contents of a recall handle or a transaction id. Both identify a stored message by its topic and message id. */
interface MessageHandle {
  /** The topic key, `name` or `namespace%name`. */
  readonly topic: string;
  readonly messageId: string;
  /** The MD5 hash of the topic key and message id. The message's stored record contains the same hash (see layout.ts). */
  readonly idHash: Buffer;
}

const version = '1.';
const charsMax = 4096;

/**
 * Returns a handle for each message record, in order. Producers use the handle as a recall handle or transaction id. The format
 * is `1.` + base64url(topic key + 0x00 + message id). The record's `idHash` is the MD5 hash of the same three parts.
 */
export function messageHandles(records: Buffer): readonly string[] {
  const handles: string[] = [];
  let identity = Buffer.alloc(0);
  for (let at = 0; at < records.length; at += messageView.bytes(records, at)) {
    const topicStart = at + messageRecord.fixedBytes;
    const topicEnd = topicStart + messageView.topicBytes(records, at);
    const idStart = topicEnd + records.readUInt32LE(at + messageRecord.messageIdStart);
    const idEnd = idStart + records.readUInt16LE(at + messageRecord.messageIdBytes);
    const bytes = topicEnd - topicStart + 1 + idEnd - idStart;
    if (identity.length !== bytes) identity = Buffer.allocUnsafe(bytes);
    let to = 0;
    for (let from = topicStart; from < topicEnd; from++) identity[to++] = records[from] ?? 0;
    identity[to++] = 0;
    for (let from = idStart; from < idEnd; from++) identity[to++] = records[from] ?? 0;
    handles.push(`${version}${identity.toString('base64url')}`);
  }
  return handles;
}

/**
 * Parses a recall handle or transaction id. Returns undefined if the text is malformed or has another format version. Never
 * throws, because the text comes from a client.
 */
export function parseMessageHandle(text: string): MessageHandle | undefined {
  if (!text.startsWith(version) || text.length > charsMax) return undefined;
  const identity = Buffer.from(text.slice(version.length), 'base64url');
  const topicEnd = identity.indexOf(0);
  if (topicEnd <= 0 || `${version}${identity.toString('base64url')}` !== text) return undefined;
  return {
    topic: identity.toString('utf8', 0, topicEnd),
    messageId: identity.toString('utf8', topicEnd + 1),
    idHash: hash('md5', identity, 'buffer'),
  };
}

/** Returns a stored record's handle, or undefined if its `idHash` does not derive from its id, as with classic messages. */
export function storedHandle(record: Buffer): string | undefined {
  const [handle = ''] = messageHandles(record);
  return parseMessageHandle(handle)?.idHash.equals(messageView.idHash(record, 0)) === true
    ? handle
    : undefined;
}
