import { Reader, Writer } from '../../bytes/bytes.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { pageTopic, type DuePlace } from '../../model/delayed-messages.ts';
import { messageTag, messageType, systemTag } from '../../model/message/fields.ts';
import { messageKind, messageRecord, messageView } from '../../model/message/message-record.ts';
import { hasTopic } from '../../model/message/record-fields.ts';
import { resourceField } from '../../model/resource-key.ts';

// The records of the internal topic are ordinary messages, so queue files, repairs, backups and the archive need no special case.

const topicBytes = Buffer.from(pageTopic);
const messageStart = messageRecord.fixedBytes + topicBytes.length;
/** In a page, each delayed record follows its `DuePlace.number`. */
export const numberBytes = 8;

/** A delayed message in a page. Its record starts at the byte `at` of the buffer that holds the page. */
export interface PageEntry extends DuePlace {
  readonly index: number;
  readonly topic: string;
  readonly at: number;
  readonly bytes: number;
}

/** Returns a message record of the internal topic, without a queue or offset. Its id names the kind of its body. */
export function internalRecord(id: 'filter' | 'index' | 'page', body: readonly Buffer[]): Buffer {
  const system = new Writer().u8(systemTag.messageId).string(id).finish();
  const head = new Writer().u8(messageTag.topic).bytes(resourceField({ namespace: '', name: pageTopic }));
  const systemEnd = head.u8(messageTag.systemProperties).bytes(system).length;
  head.u8(messageTag.body).varint(body.reduce((sum, { length }) => sum + length, 0));
  const record = Buffer.concat([Buffer.alloc(messageRecord.fixedBytes), topicBytes, head.finish(), ...body]);
  record.writeUInt32LE(record.length, messageRecord.bytes);
  record.writeUInt8(messageKind, messageRecord.kind);
  record.writeUInt8(messageType.NORMAL, messageRecord.messageType);
  record.writeUInt16LE(topicBytes.length, messageRecord.topicBytes);
  record.writeUInt32LE(systemEnd - system.length, messageRecord.systemPropertiesStart);
  record.writeUInt32LE(system.length, messageRecord.systemPropertiesBytes);
  record.writeUInt32LE(systemEnd - id.length, messageRecord.messageIdStart);
  record.writeUInt16LE(id.length, messageRecord.messageIdBytes);
  record.writeUInt16LE(0xffff, messageRecord.tagStart);
  return record;
}

/** Returns where the body of the internal record at `data[at]` starts. The body ends with the record. */
export function bodyStart(data: Buffer, at: number): number {
  const systemEnd =
    data.readUInt32LE(at + messageRecord.systemPropertiesStart) +
    data.readUInt32LE(at + messageRecord.systemPropertiesBytes);
  return at + messageView.bytes(data, at) - new Reader(data, at + messageStart + systemEnd + 1).varint();
}

export function writeEntry(into: Buffer, at: number, number: number, record: Buffer): void {
  writeU64(into, at, number);
  into.set(record, at + numberBytes);
}

export function isInternal(data: Buffer, at: number): boolean {
  return hasTopic(data, at, topicBytes);
}

/** Whether the record at `data[at]`, which may be of any kind, is a page. */
export function isPage(data: Buffer, at: number): boolean {
  return (
    data[at + messageRecord.kind] === messageKind &&
    isInternal(data, at) &&
    messageView.messageId(data, at) === 'page'
  );
}

/** Returns all messages of the page at `data[start]` in delivery order, including those that are no longer pending. */
export function entriesOf(data: Buffer, start = 0): PageEntry[] {
  const entries: PageEntry[] = [];
  const end = start + messageView.bytes(data, start);
  for (let at = bodyStart(data, start) + numberBytes; at < end;) {
    const bytes = messageView.bytes(data, at);
    const [dueMs, number] = [messageView.queueOffset(data, at), readU64(data, at - numberBytes)];
    entries.push({ index: entries.length, topic: messageView.topic(data, at), at, bytes, dueMs, number });
    at += bytes + numberBytes;
  }
  return entries;
}

export function recordOf(data: Buffer, { at, bytes }: Pick<PageEntry, 'at' | 'bytes'>): Buffer {
  return data.subarray(at, at + bytes);
}
