import type { Outcome } from '../errors/outcome.ts';
import { Reader, Writer } from '../bytes/bytes.ts';
import { rawMethod } from './frame.ts';
import { skipField } from '../bytes/protobuf.ts';
import { outcomeNumber, outcomeOf } from './outcome-wire.ts';
import { requestReader } from '../bytes/request-reader.ts';

/**
 * The streaming gRPC method defined in proto/flotilla/v1/produce.proto. The method exchanges raw bytes and uses a custom codec,
 * so that the server can pass on the producer's messages without decoding them.
 */
export const produceMethod = rawMethod('/flotilla.v1.Produce/Stream', {
  requestStream: true,
  responseStream: true,
});

const requestTag = {
  message: 0x0a,
  sequence: 0x10,
  timeoutMs: 0x18,
  pack: 0x22,
  firstAttempt: 0x28,
  apart: 0x30,
  sentMs: 0x38,
  retryMs: 0x40,
} as const;
const responseTag = {
  sequence: 0x08,
  outcome: 0x10,
  code: 0x1a,
  message: 0x22,
  queueIds: 0x2a,
  queueOffsets: 0x32,
  recallHandle: 0x3a,
  leader: 0x42,
  owners: 0x4a,
  duplicates: 0x52,
  /**
   * The tags for the unpacked encoding of `queueIds`, `queueOffsets`, `owners` and `duplicates`, in which each value has its own
   * tag. A protobuf decoder must accept both the packed and the unpacked encoding.
   */
  queueId: 0x28,
  queueOffset: 0x30,
  owner: 0x48,
  duplicate: 0x50,
} as const;

/** Where the messages of a produce request were stored. The queue ids and offsets are in the same order as the request's messages. */
export interface Places {
  readonly queueIds: readonly number[];
  readonly queueOffsets: readonly number[];
  /** The messages that duplicated previously stored messages, given as indexes into `queueIds`. */
  readonly duplicates?: readonly number[] | undefined;
  /** The tokens with which the producer can recall (cancel) its delayed messages, if the server reports them. */
  readonly recallHandles?: readonly string[] | undefined;
  /** The client address of the leader that stored the first message, if the server reports it. */
  readonly leader?: string | undefined;
}

/** The placeholder queue id for a message that is not in a queue yet, because it is delayed or its transaction is open. */
export const notInQueue = 0xffffffff;

export interface ProduceHeader {
  readonly sequence: number;
  /** The timeout for this send request. If it is 0, the server's default timeout applies. */
  readonly timeoutMs: number;
  /** The pack that the request sends, or undefined if the request contains individual messages instead. */
  readonly pack?: Buffer | undefined;
  /** True if the client guarantees that these messages have not been stored by an earlier attempt to send them. */
  readonly isFirstAttempt?: boolean | undefined;
  /** True if the request need not be atomic, so the server may store only some of its messages. @default false */
  readonly isNonAtomic?: boolean | undefined;
  /** The time at which the client sent the request, on the client's monotonic clock. @default 0, which means unknown */
  readonly sentMs?: number | undefined;
  /** How long the client keeps retrying the request. @default 0, which means `timeoutMs` */
  readonly retryMs?: number | undefined;
}

/** Decodes all fields of a produce request except its list of individual messages. @throws DecodeError */
export function readProduceHeader(frame: Buffer): ProduceHeader {
  const reader = requestReader(frame);
  let sequence = 0;
  let timeoutMs = 0;
  let pack: Buffer | undefined;
  let isFirstAttempt = false;
  let isNonAtomic = false;
  let sentMs = 0;
  let retryMs = 0;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === requestTag.sequence) sequence = reader.varint();
    else if (tag === requestTag.timeoutMs) timeoutMs = reader.varint();
    else if (tag === requestTag.pack) pack = reader.bytes();
    else if (tag === requestTag.firstAttempt) isFirstAttempt = reader.varint() === 1;
    else if (tag === requestTag.apart) isNonAtomic = reader.varint() === 1;
    else if (tag === requestTag.sentMs) sentMs = reader.varint();
    else if (tag === requestTag.retryMs) retryMs = reader.varint();
    else skipField(reader, tag);
  }
  return { sequence, timeoutMs, pack, isFirstAttempt, isNonAtomic, sentMs, retryMs };
}

/**
 * Encodes a produce request in parts, so that a pack is not copied. The caller supplies either encoded protobuf `Message`s in
 * `messages`, or a pack in `header.pack`.
 */
export function produceRequestParts(header: ProduceHeader, messages: readonly Uint8Array[]): Buffer[] {
  const { pack, sentMs = 0, retryMs = 0 } = header;
  let capacity = 48;
  for (const message of messages) capacity += message.length + 6;
  const writer = new Writer({ capacity });
  writer.varint(requestTag.sequence).varint(header.sequence);
  if (header.timeoutMs > 0) writer.varint(requestTag.timeoutMs).varint(header.timeoutMs);
  if (header.isFirstAttempt === true) writer.varint(requestTag.firstAttempt).varint(1);
  if (header.isNonAtomic === true) writer.varint(requestTag.apart).varint(1);
  if (sentMs > 0) writer.varint(requestTag.sentMs).varint(sentMs);
  if (retryMs > 0) writer.varint(requestTag.retryMs).varint(retryMs);
  for (const message of messages) writer.varint(requestTag.message).bytes(message);
  if (pack === undefined) return [writer.finish()];
  return [writer.varint(requestTag.pack).varint(pack.length).finish(), pack];
}

export function encodeProduceResponse(
  sequence: number,
  outcome: Outcome<Places>,
  owners?: readonly number[],
): Buffer {
  const writer = new Writer({ capacity: 256 });
  writer.varint(responseTag.sequence).varint(sequence);
  writer.varint(responseTag.outcome).varint(outcomeNumber[outcome.kind]);
  if (owners !== undefined) writePacked(writer, responseTag.owners, owners);
  if (outcome.kind === 'done') {
    writePacked(writer, responseTag.queueIds, outcome.value.queueIds);
    writePacked(writer, responseTag.queueOffsets, outcome.value.queueOffsets);
    if (outcome.value.duplicates !== undefined)
      writePacked(writer, responseTag.duplicates, outcome.value.duplicates);
    for (const handle of outcome.value.recallHandles ?? [])
      writer.varint(responseTag.recallHandle).string(handle);
    if (outcome.value.leader !== undefined) writer.varint(responseTag.leader).string(outcome.value.leader);
    return writer.finish();
  }
  if (outcome.kind === 'refused') writer.varint(responseTag.code).string(outcome.code);
  return writer.varint(responseTag.message).string(outcome.message).finish();
}

function writePacked(writer: Writer, tag: number, values: readonly number[]): void {
  const packed = new Writer({ capacity: values.length * 8 });
  for (const value of values) packed.varint(value);
  writer.varint(tag).bytes(packed.finish());
}

export interface ProduceResult {
  readonly sequence: number;
  readonly outcome: Outcome<Places>;
  /**
   * Which broker group owns each of the topic's queues, encoded like `Placement.owners`. The field is set only for a FIFO topic
   * that spans several broker groups.
   */
  readonly owners?: readonly number[] | undefined;
}

const textOf: Readonly<Partial<Record<number, 'code' | 'message' | 'leader'>>> = {
  [responseTag.code]: 'code',
  [responseTag.message]: 'message',
  [responseTag.leader]: 'leader',
};

const listOf: Readonly<Partial<Record<number, 'queueIds' | 'queueOffsets' | 'owners' | 'duplicates'>>> = {
  [responseTag.queueId]: 'queueIds',
  [responseTag.queueIds]: 'queueIds',
  [responseTag.queueOffset]: 'queueOffsets',
  [responseTag.queueOffsets]: 'queueOffsets',
  [responseTag.owner]: 'owners',
  [responseTag.owners]: 'owners',
  [responseTag.duplicate]: 'duplicates',
  [responseTag.duplicates]: 'duplicates',
};

/** Decodes a response frame of a produce stream. @throws DecodeError */
export function decodeProduceResponse(frame: Buffer): ProduceResult {
  const reader = new Reader(frame);
  const numbers = { sequence: 0, outcome: 0 };
  const texts = { code: '', message: '', leader: '' };
  const result = {
    queueIds: [] as number[],
    queueOffsets: [] as number[],
    owners: [] as number[],
    duplicates: [] as number[],
  };
  const recallHandles: string[] = [];
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === responseTag.sequence) numbers.sequence = reader.varint();
    else if (tag === responseTag.outcome) numbers.outcome = reader.varint();
    else if (textOf[tag] !== undefined) texts[textOf[tag]] = reader.string();
    else if (listOf[tag] !== undefined) readNumbers(reader, tag, result[listOf[tag]]);
    else if (tag === responseTag.recallHandle) recallHandles.push(reader.string());
    else skipField(reader, tag);
  }
  const places = {
    queueIds: result.queueIds,
    queueOffsets: result.queueOffsets,
    ...(result.duplicates.length > 0 && { duplicates: result.duplicates }),
    ...(recallHandles.length > 0 && { recallHandles }),
    ...(texts.leader !== '' && { leader: texts.leader }),
  };
  return {
    sequence: numbers.sequence,
    outcome: outcomeOf(numbers.outcome, texts, places),
    ...(result.owners.length > 0 && { owners: result.owners }),
  };
}

/**
 * Reads one occurrence of a repeated number field, packed or not, and appends its values to `into`. The values are appended
 * because even a packed field may occur several times.
 */
function readNumbers(reader: Reader, tag: number, into: number[]): void {
  if ((tag & 7) === 0) {
    into.push(reader.varint());
    return;
  }
  const packed = reader.sub(reader.varint());
  while (packed.remaining > 0) into.push(packed.varint());
}
