import { limits, WireReader, type AckEntry, type ResourceName } from '../../../gateway/api.ts';
import type { FilterExpression } from '../../../model/filter/message-filter.ts';
import type { Duration__Output } from '../../../proto/gen/google/protobuf/Duration.ts';
import { fieldLimits } from '../../../bytes/request-reader.ts';

/*
 * Decoders for the two requests that a consumer sends for every batch. They are several times as fast as protobufjs, and read
 * only the fields that the broker uses. As protobuf requires, they merge the occurrences of an embedded message.
 */

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** The topic and consumer group that a request names. */
export interface Names {
  readonly group: ResourceName | null;
  readonly topic: ResourceName | null;
}

export interface ReceiveRequest extends Names {
  readonly filter: FilterExpression;
  readonly batchSize: number;
  readonly invisibleDuration: Duration__Output | null;
  readonly autoRenew: boolean;
  readonly longPollingTimeout: Duration__Output | null;
  readonly attemptId: string;
}

export interface AckRequest extends Names {
  readonly entries: readonly AckEntry[];
}

const sqlFilterType = 2;

/** Decodes a ReceiveMessageRequest. @throws Rejected if the request is malformed */
export function decodeReceiveRequest(bytes: Buffer): ReceiveRequest {
  const [reader, end] = [readerOf(bytes), bytes.length];
  const request: Mutable<ReceiveRequest> = {
    group: null,
    topic: null,
    filter: { kind: 'tag', expression: '' },
    batchSize: 0,
    invisibleDuration: null,
    autoRenew: false,
    longPollingTimeout: null,
    attemptId: '',
  };
  while (reader.at < end) {
    const tag = reader.tag(end);
    if (tag === 0x0a) request.group = readResource(reader, end, request.group);
    else if (tag === 0x12) request.topic = readTopicOfQueue(reader, end, request.topic);
    else if (tag === 0x1a) request.filter = readFilter(reader, end, request.filter);
    else if (tag === 0x20) request.batchSize = reader.varint(end) | 0;
    else if (tag === 0x2a) request.invisibleDuration = readDuration(reader, end, request.invisibleDuration);
    else if (tag === 0x30) request.autoRenew = reader.varint(end) !== 0;
    else if (tag === 0x3a) request.longPollingTimeout = readDuration(reader, end, request.longPollingTimeout);
    else if (tag === 0x42) request.attemptId = readText(reader, end);
    else reader.skip(tag, end);
  }
  return request;
}

/**
 * Decodes an AckMessageRequest. Decoding stops at the first entry above `limits.ackEntries`, and the caller must refuse such a
 * request.
 * @throws Rejected if the request is malformed
 */
export function decodeAckRequest(bytes: Buffer): AckRequest {
  const [reader, end] = [readerOf(bytes), bytes.length];
  let group: ResourceName | null = null;
  let topic: ResourceName | null = null;
  const entries: AckEntry[] = [];
  while (reader.at < end && entries.length <= limits.ackEntries) {
    const tag = reader.tag(end);
    if (tag === 0x1a) entries.push(readAckEntry(reader, end));
    else if (tag === 0x0a) group = readResource(reader, end, group);
    else if (tag === 0x12) topic = readResource(reader, end, topic);
    else reader.skip(tag, end);
  }
  return { group, topic, entries };
}

function readerOf(bytes: Buffer): WireReader {
  const reader = new WireReader(fieldLimits.batch);
  reader.reset(bytes, 0);
  return reader;
}

/** Reads the length of a field, and returns the position at which the field ends. */
function fieldEnd(reader: WireReader, outerEnd: number): number {
  const length = reader.length(outerEnd);
  return reader.at + length;
}

function readText(reader: WireReader, outerEnd: number): string {
  const end = fieldEnd(reader, outerEnd);
  const text = reader.buffer.toString('utf8', reader.at, end);
  reader.at = end;
  return text;
}

function readResource(reader: WireReader, outerEnd: number, earlier: ResourceName | null): ResourceName {
  let resourceNamespace = earlier?.resourceNamespace ?? '';
  let name = earlier?.name ?? '';
  for (const end = fieldEnd(reader, outerEnd); reader.at < end;) {
    const tag = reader.tag(end);
    if (tag === 0x0a) resourceNamespace = readText(reader, end);
    else if (tag === 0x12) name = readText(reader, end);
    else reader.skip(tag, end);
  }
  return { resourceNamespace, name };
}

function readTopicOfQueue(
  reader: WireReader,
  outerEnd: number,
  earlier: ResourceName | null,
): ResourceName | null {
  let topic = earlier;
  for (const end = fieldEnd(reader, outerEnd); reader.at < end;) {
    const tag = reader.tag(end);
    if (tag === 0x0a) topic = readResource(reader, end, topic);
    else reader.skip(tag, end);
  }
  return topic;
}

function readFilter(reader: WireReader, outerEnd: number, earlier: FilterExpression): FilterExpression {
  let { kind, expression } = earlier;
  for (const end = fieldEnd(reader, outerEnd); reader.at < end;) {
    const tag = reader.tag(end);
    if (tag === 0x08) kind = reader.varint(end) === sqlFilterType ? 'sql' : 'tag';
    else if (tag === 0x12) expression = readText(reader, end);
    else reader.skip(tag, end);
  }
  return { kind, expression };
}

function readDuration(
  reader: WireReader,
  outerEnd: number,
  earlier: Duration__Output | null,
): Duration__Output {
  let seconds = earlier?.seconds ?? 0;
  let nanos = earlier?.nanos ?? 0;
  for (const end = fieldEnd(reader, outerEnd); reader.at < end;) {
    const tag = reader.tag(end);
    if (tag === 0x08) seconds = reader.signed(reader.varint(end));
    else if (tag === 0x10) nanos = reader.varint(end) | 0;
    else reader.skip(tag, end);
  }
  return { seconds, nanos };
}

function readAckEntry(reader: WireReader, outerEnd: number): AckEntry {
  let messageId = '';
  let handle = '';
  for (const end = fieldEnd(reader, outerEnd); reader.at < end;) {
    const tag = reader.tag(end);
    if (tag === 0x0a) messageId = readText(reader, end);
    else if (tag === 0x12) handle = readText(reader, end);
    else reader.skip(tag, end);
  }
  return { handle, messageId };
}
