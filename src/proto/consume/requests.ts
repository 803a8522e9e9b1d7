import { DecodeError, Writer, type Reader } from '../../bytes/bytes.ts';
import { readPacked, skipField, writePacked } from '../../bytes/protobuf.ts';
import { requestReader } from '../../bytes/request-reader.ts';

/** The subscription that a client sends in the first request of a consume stream. */
export interface ConsumeOpen {
  /** The consumer group's name. Both `group` and `topic` are written as `name` or `namespace%name`. */
  readonly group: string;
  readonly topic: string;
  /** A tag filter such as `a || b`. An empty filter matches all messages. */
  readonly tags: string;
  /** An SQL filter to use instead of the tag filter, or '' for none. */
  readonly sql: string;
  /**
   * How long each delivered message is leased to the client. With 0, the broker keeps renewing the leases while the client is
   * alive.
   */
  readonly leaseMs: number;
  /**
   * Lets the client resume after a broken stream. The server first redelivers the message batches that were lost with the old
   * stream.
   */
  readonly resume?: Resume | undefined;
}

export interface Resume {
  /**
   * A random id that the client reuses when it reopens a broken stream. If the id is '', messages that were lost with the old
   * stream are redelivered only after their leases expire.
   */
  readonly id: string;
  /**
   * The sequence numbers of the message batches that the client received before its stream broke. The first element is
   * cumulative. For example, `[5, 7]` means that batches 1 to 5 and batch 7 arrived.
   */
  readonly arrived: readonly number[];
  /** Numbers the client's streams with this id, starting at 1, so that the leaders can end an older one. @default none */
  readonly epoch?: number;
}

const actions = ['acknowledge', 'giveBack', 'reject', 'extend'] as const;
/** The action that a client takes on leased messages. `check` changes nothing, and only asks whether the leases are still valid. */
export type SettlementAction = (typeof actions)[number] | 'check';

/**
 * The maximum length of the error text that a consumer attaches to a failed message. The text is stored in the dead letter, and
 * the log reserves only limited space for each dead letter.
 */
export const errorCharsMax = 500;

/** The details that a consumer supplies when it gives back (nacks) messages. */
export interface GiveBackCause {
  /** True if the consumer never passed the messages to its handler. The delivery then does not count as an attempt. @default false */
  readonly isUntouched?: boolean | undefined;
  /** True if the messages should be redelivered after the delay that the consumer group's retry policy specifies. @default false */
  readonly isByPolicy?: boolean | undefined;
  /**
   * The error that the consumer's handler or decoder threw. If the message becomes a dead letter as a result, the error is stored
   * with it. @default none
   */
  readonly error?: string | undefined;
}

export function hasCause({ isUntouched = false, isByPolicy = false, error = '' }: GiveBackCause): boolean {
  return isUntouched || isByPolicy || error !== '';
}

/**
 * A client's request to act on leased messages, for example to acknowledge them or to give them back. The messages must be
 * consecutive and belong to one delivery (`DeliveredRun`).
 */
export interface Settlement extends GiveBackCause {
  /** A request id that the server echoes in its response. The ids of a client's in-flight requests must be distinct. */
  readonly sequence: number;
  readonly action: SettlementAction;
  /** The receipt handle of the first message in the delivery (`DeliveredRun`) that contained the messages. */
  readonly handle: string;
  /** The first message that the action applies to, as a zero-based index into the delivered messages. */
  readonly first: number;
  readonly count: number;
  /** For `giveBack`, the delay before the messages are redelivered. For `extend`, the new lease duration, counted from now. */
  readonly durationMs: number;
}

/** A flow control grant from the client: how many more messages and bytes the server may send on the stream. */
export interface Credit {
  readonly messages: number;
  readonly bytes: number;
}

export interface ConsumeRequest {
  /** The subscription. Only the first request of a stream contains it. */
  readonly open?: ConsumeOpen | undefined;
  readonly credit: Credit;
  readonly settlements: readonly Settlement[];
  /** If true, the server stops delivering messages on this stream, even if the client's flow control credit is not used up. */
  readonly stop?: boolean;
}

/**
 * The maximum number of settlements that the server decodes from one request. It is well above the number of messages that a
 * request may settle, so that a client that exceeds that number gets a refusal for the excess and keeps its stream.
 */
export const settlementsMax = 262_144;

const requestTag = {
  open: 0x0a,
  creditMessages: 0x10,
  creditBytes: 0x18,
  settlement: 0x22,
  stop: 0x28,
  check: 0x32,
} as const;
const openTag = {
  group: 0x0a,
  topic: 0x12,
  tags: 0x1a,
  sql: 0x22,
  leaseMs: 0x28,
  resumeId: 0x32,
  arrived: 0x3a,
  resumeEpoch: 0x40,
} as const;
const settlementTag = {
  sequence: 0x08,
  action: 0x10,
  handle: 0x1a,
  first: 0x20,
  count: 0x28,
  durationMs: 0x30,
  untouched: 0x38,
  byPolicy: 0x40,
  error: 0x4a,
} as const;

export function encodeConsumeRequest({ open, credit, settlements, stop = false }: ConsumeRequest): Buffer {
  const writer = new Writer({ capacity: 64 + settlements.length * 80 });
  if (open !== undefined) writeOpen(writer.varint(requestTag.open), open);
  if (credit.messages > 0) writer.varint(requestTag.creditMessages).varint(credit.messages);
  if (credit.bytes > 0) writer.varint(requestTag.creditBytes).varint(credit.bytes);
  for (const settlement of settlements)
    writeSettlement(
      writer.varint(settlement.action === 'check' ? requestTag.check : requestTag.settlement),
      settlement,
    );
  if (stop) writer.varint(requestTag.stop).varint(1);
  return writer.finish();
}

function writeOpen(writer: Writer, open: NonNullable<ConsumeRequest['open']>): void {
  const at = writer.lengthRoom();
  writer.varint(openTag.group).string(open.group).varint(openTag.topic).string(open.topic);
  writer.varint(openTag.tags).string(open.tags).varint(openTag.sql).string(open.sql);
  writer.varint(openTag.leaseMs).varint(open.leaseMs);
  const { id = '', arrived = [], epoch = 0 } = open.resume ?? {};
  if (id !== '') writer.varint(openTag.resumeId).string(id);
  if (arrived.length > 0) writePacked(writer.varint(openTag.arrived), arrived);
  if (epoch > 0) writer.varint(openTag.resumeEpoch).varint(epoch);
  writer.patchLength(at);
}

function writeSettlement(writer: Writer, settlement: Settlement): void {
  const {
    sequence,
    action,
    handle,
    first,
    count,
    durationMs,
    isUntouched,
    isByPolicy,
    error = '',
  } = settlement;
  const at = writer.lengthRoom();
  writer.varint(settlementTag.sequence).varint(sequence);
  if (action !== 'check') writer.varint(settlementTag.action).varint(actions.indexOf(action) + 1);
  writer.varint(settlementTag.handle).string(handle);
  if (first > 0) writer.varint(settlementTag.first).varint(first);
  writer.varint(settlementTag.count).varint(count);
  if (durationMs > 0) writer.varint(settlementTag.durationMs).varint(durationMs);
  if (isUntouched === true) writer.varint(settlementTag.untouched).varint(1);
  if (isByPolicy === true) writer.varint(settlementTag.byPolicy).varint(1);
  if (error !== '') writer.varint(settlementTag.error).string(error);
  writer.patchLength(at);
}

/** Decodes a request frame of a consume stream. @throws DecodeError */
export function decodeConsumeRequest(frame: Buffer): ConsumeRequest {
  const reader = requestReader(frame, 8 * settlementsMax);
  const credit = { messages: 0, bytes: 0 };
  const settlements: Settlement[] = [];
  let open: ConsumeOpen | undefined;
  let stop = false;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === requestTag.open) open = readOpen(reader.sub(reader.varint()));
    else if (tag === requestTag.creditMessages) credit.messages = reader.varint();
    else if (tag === requestTag.creditBytes) credit.bytes = reader.varint();
    else if (tag === requestTag.settlement) settlements.push(readSettlement(reader.sub(reader.varint())));
    else if (tag === requestTag.check) settlements.push(readSettlement(reader.sub(reader.varint()), 'check'));
    else if (tag === requestTag.stop) stop = reader.varint() !== 0;
    else skipField(reader, tag);
    if (settlements.length > settlementsMax)
      throw new DecodeError(`more than ${settlementsMax} settlements in one request; split it`);
  }
  return { open, credit, settlements, stop };
}

function readOpen(reader: Reader): ConsumeOpen {
  const open = { group: '', topic: '', tags: '', sql: '', leaseMs: 0 };
  const arrived: number[] = [];
  let id = '';
  let epoch = 0;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === openTag.group) open.group = reader.string();
    else if (tag === openTag.topic) open.topic = reader.string();
    else if (tag === openTag.tags) open.tags = reader.string();
    else if (tag === openTag.sql) open.sql = reader.string();
    else if (tag === openTag.leaseMs) open.leaseMs = reader.varint();
    else if (tag === openTag.resumeId) id = reader.string();
    else if (tag === openTag.arrived) readPacked(reader, arrived);
    else if (tag === openTag.resumeEpoch) epoch = reader.varint();
    else skipField(reader, tag);
  }
  return id === '' ? open : { ...open, resume: { id, arrived, ...(epoch > 0 && { epoch }) } };
}

type Cause = { isUntouched?: boolean; isByPolicy?: boolean; error?: string };

function readCause(reader: Reader, tag: number, cause: Cause): void {
  if (tag === settlementTag.untouched) cause.isUntouched = reader.varint() !== 0;
  else if (tag === settlementTag.byPolicy) cause.isByPolicy = reader.varint() !== 0;
  else if (tag === settlementTag.error) cause.error = reader.string().slice(0, errorCharsMax);
  else skipField(reader, tag);
}

function readSettlement(reader: Reader, implied?: 'check'): Settlement {
  const cause: Cause = {};
  const numbers = { sequence: 0, first: 0, count: 0, durationMs: 0 };
  let number = 0;
  let handle = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === settlementTag.sequence) numbers.sequence = reader.varint();
    else if (tag === settlementTag.action) number = reader.varint();
    else if (tag === settlementTag.handle) handle = reader.string();
    else if (tag === settlementTag.first) numbers.first = reader.varint();
    else if (tag === settlementTag.count) numbers.count = reader.varint();
    else if (tag === settlementTag.durationMs) numbers.durationMs = reader.varint();
    else readCause(reader, tag, cause);
  }
  const action = implied ?? actions[number - 1];
  if (action === undefined) throw new DecodeError(`settlement ${numbers.sequence} has no known action`);
  return { action, handle, ...numbers, ...cause };
}
