import { done, unknown, type Outcome } from '../../errors/outcome.ts';
import { defaultGroupSettings } from '../../model/groups.ts';
import { Reader, Writer } from '../../bytes/bytes.ts';
import type { ConsumeOpen } from '../../proto/consume/requests.ts';
import type { DeliveredRun } from '../../proto/consume/responses.ts';
import { rawMethod } from '../../proto/frame.ts';
import { skipField } from '../../bytes/protobuf.ts';
import { outcomeOf, readStatus, type Status } from './status.ts';
import { messageTag, resourceTag, systemTag, timeTag } from '../../model/message/fields.ts';

/**
 * Defines a gRPC method of RocketMQ's `MessagingService` whose request and response are raw bytes. This file encodes and decodes
 * the consumer calls itself, without the protobuf library.
 */
const methodOf = (name: string, responseStream = false): ReturnType<typeof rawMethod> =>
  rawMethod(`/apache.rocketmq.v2.MessagingService/${name}`, { requestStream: false, responseStream });

export const messagingMethod = {
  receive: methodOf('ReceiveMessage', true),
  acknowledge: methodOf('AckMessage'),
  changeLease: methodOf('ChangeInvisibleDuration'),
  reject: methodOf('ForwardMessageToDeadLetterQueue'),
  goodbye: methodOf('NotifyClientTermination'),
} as const;

/** The maximum number of messages that one ReceiveMessage call returns. */
export const receiveMax = 32;

/** The protobuf field tags of a ReceiveMessage request. A tag is `(fieldNumber << 3) | wireType`. */
const receiveField = {
  group: 0x0a,
  queue: 0x12,
  filter: 0x1a,
  batchSize: 0x20,
  lease: 0x2a,
  wait: 0x3a,
  attemptId: 0x42,
} as const;
const queueField = { topic: 0x0a } as const;
const filterField = { type: 0x08, expression: 0x12 } as const;
const filterType = { tag: 1, sql: 2 } as const;
const groupField = 0x0a;
const topicField = 0x12;
const ackField = { entry: 0x1a, messageId: 0x0a, handle: 0x12 } as const;
const changeField = { handle: 0x1a, duration: 0x22 } as const;
const rejectField = { handle: 0x1a, attempt: 0x28 } as const;
const responseField = { status: 0x0a, second: 0x12, entryStatus: 0x1a } as const;
const messageNotFound = 40401;
/** RocketMQ's consumer calls do not report the consumer group's retry policy, so assume the default policy. */
const { retry, maxAttempts } = defaultGroupSettings;
const retryDelaysMs = retry.kind === 'list' ? retry.delaysMs : [retry.initialMs];
const nothing: Buffer = Buffer.alloc(0);

/**
 * Writes a topic or consumer group name as a protobuf `Resource`. `key` has the form `name` or `namespace%name`. A key that
 * begins with `%` has no namespace.
 */
function writeResource(writer: Writer, tag: number, key: string): Writer {
  const percent = Math.max(0, key.indexOf('%'));
  const at = writer.varint(tag).lengthRoom();
  if (percent > 0) writer.varint(resourceTag.resourceNamespace).string(key.slice(0, percent));
  writer.varint(resourceTag.name).string(percent > 0 ? key.slice(percent + 1) : key);
  return writer.patchLength(at);
}

function writeDuration(writer: Writer, tag: number, ms: number): Writer {
  const at = writer.varint(tag).lengthRoom();
  writer.varint(timeTag.seconds).varint(Math.floor(ms / 1000));
  writer.varint(timeTag.nanos).varint((ms % 1000) * 1_000_000);
  return writer.patchLength(at);
}

export interface ReceiveCall {
  readonly batchSize: number;
  readonly waitMs: number;
  /** Identifies the request. If the response is lost, a retry with the same id receives the same messages. */
  readonly attemptId: string;
}

export function receiveRequest(
  { group, topic, tags, sql, leaseMs }: ConsumeOpen,
  { batchSize, waitMs, attemptId }: ReceiveCall,
): Buffer {
  const writer = new Writer();
  writeResource(writer, receiveField.group, group);
  const queue = writer.varint(receiveField.queue).lengthRoom();
  writeResource(writer, queueField.topic, topic).patchLength(queue);
  const filter = writer.varint(receiveField.filter).lengthRoom();
  writer.varint(filterField.type).varint(sql === '' ? filterType.tag : filterType.sql);
  const expression = sql === '' ? tags || '*' : sql;
  writer.varint(filterField.expression).string(expression).patchLength(filter);
  writer.varint(receiveField.batchSize).varint(batchSize);
  writeDuration(writer, receiveField.lease, leaseMs);
  writeDuration(writer, receiveField.wait, waitMs);
  return writer.varint(receiveField.attemptId).string(attemptId).finish();
}

/** Decodes the received messages from all frames of a streamed ReceiveMessage response. */
export function readReceived(frames: readonly Buffer[]): Outcome<readonly DeliveredRun[]> {
  const runs: DeliveredRun[] = [];
  let status: Status | undefined;
  for (const frame of frames) {
    const reader = new Reader(frame);
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === responseField.status) status = readStatus(reader.bytes());
      else if (tag === responseField.second) runs.push(runOf(reader.bytes()));
      else skipField(reader, tag);
    }
  }
  if (runs.length > 0) return done(runs);
  return status === undefined ? unknown('the response has no status') : emptyOutcomeOf(status);
}

/** Whether a receive response may mean that the consumer is not registered, which RocketMQ reports as an internal error. */
export function suggestsRegistration(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'unknown' && !outcome.message.startsWith('MESSAGE_NOT_FOUND');
}

/** Interprets the status of a ReceiveMessage response that has no messages. */
function emptyOutcomeOf(status: Status): Outcome<readonly DeliveredRun[]> {
  const outcome = outcomeOf(status);
  // MESSAGE_NOT_FOUND normally means that no message is available. If the server could not read the queues, it returns the same
  // status, with the real error code in the status text. Without such a code, `outcomeOf` yields INVALID_ARGUMENT. If the text
  // names only the status itself, the server has lost the leader's response.
  if (outcome.kind === 'refused' && outcome.code === 'MESSAGE_NOT_FOUND') return unknown(status.message);
  const isEmpty =
    status.code === messageNotFound && outcome.kind === 'refused' && outcome.code === 'INVALID_ARGUMENT';
  return isEmpty || outcome.kind === 'done' ? done([]) : outcome;
}

function runOf(message: Buffer): DeliveredRun {
  const run = { attempt: 1, queueId: 0, queueOffset: 0 };
  let handle = '';
  const reader = new Reader(message);
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag !== messageTag.systemProperties) {
      skipField(reader, tag);
      continue;
    }
    const system = reader.sub(reader.varint());
    while (system.remaining > 0) {
      const field = system.varint();
      if (field === systemTag.receiptHandle) handle = system.string();
      else if (field === systemTag.queueId) run.queueId = system.varint();
      else if (field === systemTag.queueOffset) run.queueOffset = system.varint();
      else if (field === systemTag.deliveryAttempt) run.attempt = system.varint();
      else skipField(system, field);
    }
  }
  const singles = [{ message, storedMs: 0, bodyMd5: nothing }];
  const retryDelayMs = retryDelaysMs[Math.min(run.attempt, retryDelaysMs.length) - 1] ?? 0;
  return { ...run, handle, retryDelayMs, maxAttempts, singles, pack: undefined };
}

interface Consumed {
  readonly group: string;
  readonly topic: string;
}

function begin({ group, topic }: Consumed): Writer {
  return writeResource(writeResource(new Writer(), groupField, group), topicField, topic);
}

export function acknowledgeRequest(consumed: Consumed, handles: readonly string[]): Buffer {
  const writer = begin(consumed);
  for (const handle of handles) {
    const entry = writer.varint(ackField.entry).lengthRoom();
    writer.varint(ackField.messageId).string('').varint(ackField.handle).string(handle).patchLength(entry);
  }
  return writer.finish();
}

/** Decodes an AckMessage response into one outcome per receipt handle. */
export function readAcknowledged(response: Buffer, count: number): readonly Outcome<null>[] {
  const reader = new Reader(response);
  const outcomes: Outcome<null>[] = [];
  let common: Outcome<null> = unknown('the response has no status');
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === responseField.status) common = outcomeOf(readStatus(reader.bytes()));
    else if (tag === responseField.second) outcomes.push(entryOutcome(reader.sub(reader.varint())));
    else skipField(reader, tag);
  }
  return Array.from({ length: count }, (_, at) => outcomes[at] ?? common);
}

function entryOutcome(reader: Reader): Outcome<null> {
  let outcome: Outcome<null> = unknown('the entry has no status');
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === responseField.entryStatus) outcome = outcomeOf(readStatus(reader.bytes()));
    else skipField(reader, tag);
  }
  return outcome;
}

export function changeLeaseRequest(consumed: Consumed, handle: string, durationMs: number): Buffer {
  const writer = begin(consumed).varint(changeField.handle).string(handle);
  return writeDuration(writer, changeField.duration, durationMs).finish();
}

export function rejectRequest(consumed: Consumed, handle: string): Buffer {
  return begin(consumed)
    .varint(rejectField.handle)
    .string(handle)
    .varint(rejectField.attempt)
    .varint(1)
    .finish();
}

/** Decodes the response to a lease change or a reject. On success, the result is the new receipt handle, or '' if there is none. */
export function readChanged(response: Buffer): Outcome<string> {
  const reader = new Reader(response);
  let outcome: Outcome<null> = unknown('the response has no status');
  let handle = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === responseField.status) outcome = outcomeOf(readStatus(reader.bytes()));
    else if (tag === responseField.second) handle = reader.string();
    else skipField(reader, tag);
  }
  return outcome.kind === 'done' ? done(handle) : outcome;
}

export function goodbyeRequest(group: string): Buffer {
  return writeResource(new Writer(), groupField, group).finish();
}
