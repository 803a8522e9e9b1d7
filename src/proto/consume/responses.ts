import { sizeOf } from '../../bytes/shared-bytes.ts';
import type { Outcome } from '../../errors/outcome.ts';
import { DecodeError, Reader, Writer } from '../../bytes/bytes.ts';
import { readPacked, skipField, writePacked } from '../../bytes/protobuf.ts';
import { outcomeNumber, outcomeOf } from '../outcome-wire.ts';

/** One delivery: a run of messages with consecutive offsets in one queue. The messages are either individual or all in one pack. */
export interface DeliveredRun {
  /** The receipt handle of the first message. Use `laterHandle` to derive the handles of the other messages. */
  readonly handle: string;
  /** The delivery attempt, starting at 1. */
  readonly attempt: number;
  /** How long a message that fails on this attempt waits for redelivery, according to the consumer group's retry policy. */
  readonly retryDelayMs: number;
  /** The number of attempts after which a message is dead-lettered, or 0 if the server does not report it. */
  readonly maxAttempts: number;
  /**
   * Whether the broker group supports the two consume features of data format 6. A client can then check whether a lease is still
   * valid, and can give back an unprocessed message without using up an attempt. @default false
   */
  readonly canRelease?: boolean;
  /** Whether the messages without a message group must be handled in queue order, as in a FIFO topic. @default false */
  readonly isOrdered?: boolean;
  readonly queueId: number;
  /** The queue offset of the first delivered message. */
  readonly queueOffset: number;
  /** The delivered messages if they were stored individually. The array is empty if `pack` is set. */
  readonly singles: readonly SingleMessage[];
  /** The pack that holds the delivered messages, if they were stored as a pack. It has no other messages. `PackReader` decodes it. */
  readonly pack: Buffer | undefined;
}

export interface SingleMessage {
  /** The encoded apache.rocketmq.v2 `Message`, exactly as the producer sent it. */
  readonly message: Buffer;
  /** When the message was stored, in ms since 1970. */
  readonly storedMs: number;
  /** The 16-byte MD5 of the body. */
  readonly bodyMd5: Buffer;
}

/** The result of a client's request to acknowledge, give back, reject, extend or check the leases of delivered messages. */
export interface SettledRun {
  /**
   * The messages that the server skipped because their leases had expired. The array lists ranges as [first, count, first, count,
   * ...], where `first` is a message's index in its delivery.
   */
  readonly lost: readonly number[];
  /** For an `extend` request, the new receipt handle of each message, or '' for a message whose lease had already expired. */
  readonly handles: readonly string[];
}

export interface Settled {
  readonly sequence: number;
  readonly outcome: Outcome<SettledRun>;
}

export interface ConsumeResponse {
  readonly deliveries: readonly DeliveredRun[];
  readonly settled: readonly Settled[];
  /** True if the server confirms the client's `stop` request. No more messages are delivered on the stream after this response. */
  readonly stopped?: boolean;
  /**
   * The sequence number of a message batch. A batch may span several responses. Only the last one carries the number, and all
   * other responses have 0. After a broken stream, the client reports the numbers that it received, and the server redelivers the
   * missing batches.
   */
  readonly batch?: number;
  /**
   * The client address of the leader that stores most of the topic's messages. A client can connect to that leader to avoid
   * forwarding between brokers. The value is '' if this server is that leader, or if there is no suitable leader.
   */
  readonly leader?: string;
  /** A problem of the consumer group that the application's developer should know about. */
  readonly warning?: string;
}

/** An encoded response, as buffers that must be sent in order. */
export interface MessageParts {
  readonly parts: readonly Buffer[];
  readonly bytes: number;
}

const responseTag = {
  delivery: 0x0a,
  settled: 0x12,
  stopped: 0x18,
  batch: 0x20,
  leader: 0x2a,
  warning: 0x62,
} as const;
const deliveryTag = {
  handle: 0x0a,
  attempt: 0x10,
  retryDelayMs: 0x18,
  queueId: 0x20,
  queueOffset: 0x28,
  message: 0x32,
  storedMs: 0x3a,
  bodyMd5s: 0x42,
  pack: 0x4a,
  maxAttempts: 0x50,
  canRelease: 0x58,
  isOrdered: 0x60,
} as const;
const settledTag = {
  sequence: 0x08,
  outcome: 0x10,
  code: 0x1a,
  message: 0x22,
  lost: 0x2a,
  handle: 0x32,
} as const;
const md5Bytes = 16;
/** A smaller pack or message is cheaper to copy than to write separately. */
const sharedBytesMin = 16 * 1024;
/** A pack or message is a view of a larger buffer. A response may retain at most this many times the size of what it shares. */
const retainedRatioMax = 8;

export function encodeConsumeResponse(response: ConsumeResponse): MessageParts {
  const { deliveries, settled, stopped = false, batch = 0, leader = '', warning = '' } = response;
  return encodeDeliveries(deliveries, 16 + settled.length * 48 + leader.length + warning.length, (writer) => {
    for (const one of settled) writeSettled(writer.varint(responseTag.settled), one);
    if (stopped) writer.varint(responseTag.stopped).varint(1);
    if (batch > 0) writer.varint(responseTag.batch).varint(batch);
    if (leader !== '') writer.varint(responseTag.leader).string(leader);
    if (warning !== '') writer.varint(responseTag.warning).string(warning);
  });
}

/**
 * Encodes a response whose first field is a list of deliveries. Large packs and messages are not copied, but become parts of their own.
 * @param restBytes the estimated size of the other fields
 * @param writeRest writes the other fields
 */
export function encodeDeliveries(
  runs: readonly DeliveredRun[],
  restBytes: number,
  writeRest: (writer: Writer) => void,
): MessageParts {
  const sharedBytes = sharedBytesOf(runs);
  const capacity = runs.reduce((sum, run) => sum + runBytes(run), restBytes - sharedBytes);
  const writer = new Writer({ capacity });
  const gaps: { readonly at: number; readonly shared: Buffer }[] = [];
  for (const run of runs) {
    const shared = sharedBytes > 0 ? largeContent(run) : undefined;
    writeRun(writer.varint(responseTag.delivery), run, shared);
    if (shared !== undefined) gaps.push({ at: writer.length, shared });
  }
  writeRest(writer);
  const own = writer.finish();
  const parts = gaps.flatMap(({ at, shared }, i) => [own.subarray(gaps[i - 1]?.at ?? 0, at), shared]);
  const rest = own.subarray(gaps.at(-1)?.at ?? 0);
  if (rest.length > 0) parts.push(rest);
  return { parts, bytes: own.length + sharedBytes };
}

/** Returns the run's pack or only message, if it is large enough to share. */
function largeContent({ pack, singles }: DeliveredRun): Buffer | undefined {
  const content = pack ?? (singles.length === 1 ? singles[0]?.message : undefined);
  return content !== undefined && content.length >= sharedBytesMin ? content : undefined;
}

/** Returns the number of bytes that a response shares instead of copying. If they would retain too much memory, it shares none. */
function sharedBytesOf(runs: readonly DeliveredRun[]): number {
  const contents = runs.map(largeContent).filter((content) => content !== undefined);
  let retainedBytes = 0;
  for (const memory of new Set(contents.map(({ buffer }) => buffer))) retainedBytes += memory.byteLength;
  const bytes = sizeOf(contents);
  return retainedBytes > bytes * retainedRatioMax ? 0 : bytes;
}

/** Returns the number of bytes that a delivery deducts from the client's flow control credit. Metadata does not count. */
export function creditBytes({ singles, pack }: DeliveredRun): number {
  return singles.reduce((sum, { message }) => sum + message.length, pack?.length ?? 0);
}

/** Returns an upper bound for the encoded size of a delivery, in bytes. */
function runBytes({ handle, singles, pack }: DeliveredRun): number {
  const extraBytes = 40;
  const headBytes = 64 + handle.length * 3;
  return singles.reduce(
    (sum, { message }) => sum + message.length + extraBytes,
    headBytes + (pack?.length ?? 0),
  );
}

/** @param shared the run's pack or only message, if the caller sends it directly after the written bytes */
function writeRun(writer: Writer, run: DeliveredRun, shared: Buffer | undefined): void {
  const { singles, pack } = run;
  const start = writer.lengthRoom();
  writer.varint(deliveryTag.handle).string(run.handle).varint(deliveryTag.attempt).varint(run.attempt);
  writer.varint(deliveryTag.retryDelayMs).varint(run.retryDelayMs);
  writer.varint(deliveryTag.maxAttempts).varint(run.maxAttempts);
  if (run.canRelease === true) writer.varint(deliveryTag.canRelease).varint(1);
  if (run.isOrdered === true) writer.varint(deliveryTag.isOrdered).varint(1);
  writer.varint(deliveryTag.queueId).varint(run.queueId);
  writer.varint(deliveryTag.queueOffset).varint(run.queueOffset);
  if (pack !== undefined) {
    writer.varint(deliveryTag.pack).varint(pack.length);
    if (shared === undefined) writer.raw(pack);
  } else {
    if (shared === undefined)
      for (const { message } of singles) writer.varint(deliveryTag.message).bytes(message);
    const times = singles.map(({ storedMs }) => storedMs);
    writePacked(writer.varint(deliveryTag.storedMs), times);
    writer.varint(deliveryTag.bodyMd5s).varint(singles.length * md5Bytes);
    for (const { bodyMd5 } of singles) writer.raw(bodyMd5);
    if (shared !== undefined) writer.varint(deliveryTag.message).varint(shared.length);
  }
  writer.patchLength(start, shared?.length);
}

function writeSettled(writer: Writer, { sequence, outcome }: Settled): void {
  const start = writer.lengthRoom();
  writer.varint(settledTag.sequence).varint(sequence);
  writer.varint(settledTag.outcome).varint(outcomeNumber[outcome.kind]);
  if (outcome.kind === 'done') {
    const { lost, handles } = outcome.value;
    if (lost.length > 0) writePacked(writer.varint(settledTag.lost), lost);
    for (const handle of handles) writer.varint(settledTag.handle).string(handle);
  } else {
    if (outcome.kind === 'refused') writer.varint(settledTag.code).string(outcome.code);
    writer.varint(settledTag.message).string(outcome.message);
  }
  writer.patchLength(start);
}

/** Decodes a response frame of a consume stream. The returned messages share memory with the frame. @throws DecodeError */
export function decodeConsumeResponse(frame: Buffer): ConsumeResponse {
  const reader = new Reader(frame);
  const deliveries: DeliveredRun[] = [];
  const settled: Settled[] = [];
  let stopped = false;
  let batch = 0;
  let leader = '';
  let warning = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === responseTag.delivery) deliveries.push(readRun(reader.sub(reader.varint())));
    else if (tag === responseTag.settled) settled.push(readSettled(reader.sub(reader.varint())));
    else if (tag === responseTag.stopped) stopped = reader.varint() !== 0;
    else if (tag === responseTag.batch) batch = reader.varint();
    else if (tag === responseTag.leader) leader = reader.string();
    else if (tag === responseTag.warning) warning = reader.string();
    else skipField(reader, tag);
  }
  return { deliveries, settled, stopped, batch, leader, ...(warning !== '' && { warning }) };
}

const runNumberNames = ['attempt', 'retryDelayMs', 'maxAttempts', 'queueId', 'queueOffset'] as const;
const runNumbers = new Map<number, (typeof runNumberNames)[number]>(
  runNumberNames.map((name) => [deliveryTag[name], name]),
);

/** Decodes one delivery. The returned messages share memory with the reader's buffer. @throws DecodeError */
export function readRun(reader: Reader): DeliveredRun {
  const run = { attempt: 0, retryDelayMs: 0, maxAttempts: 0, queueId: 0, queueOffset: 0 };
  const messages: Buffer[] = [];
  const times: number[] = [];
  let handle = '';
  let md5s: Buffer = Buffer.alloc(0);
  let pack: Buffer | undefined;
  let canRelease = false;
  let isOrdered = false;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    const name = runNumbers.get(tag);
    if (name !== undefined) run[name] = reader.varint();
    else if (tag === deliveryTag.handle) handle = reader.string();
    else if (tag === deliveryTag.canRelease) canRelease = reader.varint() !== 0;
    else if (tag === deliveryTag.isOrdered) isOrdered = reader.varint() !== 0;
    else if (tag === deliveryTag.message) messages.push(reader.bytes());
    else if (tag === deliveryTag.storedMs) readPacked(reader, times);
    else if (tag === deliveryTag.bodyMd5s) md5s = reader.bytes();
    else if (tag === deliveryTag.pack) pack = reader.bytes();
    else skipField(reader, tag);
  }
  return {
    handle,
    singles: singlesOf(messages, times, md5s),
    pack,
    ...run,
    ...(canRelease && { canRelease }),
    ...(isOrdered && { isOrdered }),
  };
}

function singlesOf(
  messages: readonly Buffer[],
  times: readonly number[],
  md5s: Buffer,
): readonly SingleMessage[] {
  if (times.length !== messages.length || md5s.length !== messages.length * md5Bytes)
    throw new DecodeError('a delivery must have one store time and one MD5 for each message');
  return messages.map((message, index) => ({
    message,
    storedMs: times[index] ?? 0,
    bodyMd5: md5s.subarray(index * md5Bytes, (index + 1) * md5Bytes),
  }));
}

function readSettled(reader: Reader): Settled {
  const numbers = { sequence: 0, outcome: 0 };
  const texts = { code: '', message: '' };
  const result = { lost: [] as number[], handles: [] as string[] };
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === settledTag.sequence) numbers.sequence = reader.varint();
    else if (tag === settledTag.outcome) numbers.outcome = reader.varint();
    else if (tag === settledTag.code) texts.code = reader.string();
    else if (tag === settledTag.message) texts.message = reader.string();
    else if (tag === settledTag.lost) readPacked(reader, result.lost);
    else if (tag === settledTag.handle) result.handles.push(reader.string());
    else skipField(reader, tag);
  }
  return { sequence: numbers.sequence, outcome: outcomeOf(numbers.outcome, texts, result) };
}
