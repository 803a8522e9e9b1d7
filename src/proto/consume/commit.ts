import { DecodeError, Writer, type Reader } from '../../bytes/bytes.ts';
import { skipField } from '../../bytes/protobuf.ts';
import { commitLimits } from '../../model/commit-limits.ts';
import { rawMethod } from '../frame.ts';
import { requestReader } from '../../bytes/request-reader.ts';

export const commitMethod = rawMethod('/flotilla.v1.Consume/Commit', {
  requestStream: false,
  responseStream: false,
});

const field = { key: 0x0a, sends: 0x12, acks: 0x1a } as const;
const ackField = { group: 0x0a, topic: 0x12, handles: 0x1a } as const;
const sendField = { messages: 0x0a } as const;

export interface CommitAck {
  readonly group: string;
  readonly topic: string;
  readonly handles: readonly string[];
}

/** A `CommitRequest` of proto/flotilla/v1/consume.proto. */
export interface CommitCall {
  readonly key: Buffer;
  /** One encoded `SendMessageRequest` per topic. */
  readonly sends: readonly Buffer[];
  readonly acks: readonly CommitAck[];
}

/** Combines the encoded messages for one topic into an element of `sends`. */
export function encodeCommitSend(messages: readonly Buffer[]): Buffer {
  const writer = new Writer();
  for (const message of messages) writer.u8(sendField.messages).bytes(message);
  return writer.finish();
}

export function encodeCommitCall({ key, sends, acks }: CommitCall): Buffer {
  const writer = new Writer().u8(field.key).bytes(key);
  for (const { group, topic, handles } of acks) {
    const ack = new Writer().u8(ackField.group).string(group).u8(ackField.topic).string(topic);
    for (const handle of handles) ack.u8(ackField.handles).string(handle);
    writer.u8(field.acks).bytes(ack.finish());
  }
  for (const send of sends) writer.u8(field.sends).bytes(send);
  return writer.finish();
}

/** @throws DecodeError */
export function decodeCommitCall(bytes: Buffer): CommitCall {
  let key: Buffer = Buffer.alloc(0);
  const sends: Buffer[] = [];
  const acks: CommitAck[] = [];
  for (const reader = requestReader(bytes); reader.remaining > 0;) {
    const tag = reader.varint();
    if (tag === field.key) key = reader.bytes();
    else if (tag === field.sends) append(sends, reader.bytes());
    else if (tag === field.acks) append(acks, decodeAck(reader.sub(reader.varint())));
    else skipField(reader, tag);
  }
  return { key, sends, acks };
}

function decodeAck(reader: Reader): CommitAck {
  const handles: string[] = [];
  const ack = { group: '', topic: '', handles };
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === ackField.group) ack.group = reader.string();
    else if (tag === ackField.topic) ack.topic = reader.string();
    else if (tag === ackField.handles) append(handles, reader.string());
    else skipField(reader, tag);
  }
  return ack;
}

function append<T>(list: T[], item: T): void {
  if (list.push(item) > commitLimits.messages)
    throw new DecodeError(`a list of a commit has more than ${commitLimits.messages} elements`);
}
