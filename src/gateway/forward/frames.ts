import { crc32 } from '../../bytes/crc32.ts';
import { isErrorCode, type ErrorCode } from '../../errors/codes.ts';
import { done, refused, refusedAtLimit, unknown, type Outcome } from '../../errors/outcome.ts';
import { unpin } from '../../bytes/slabs.ts';
import { DecodeError, Reader, type Writer } from '../../bytes/bytes.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { decodeFrame, finishFrame, frameWriter } from '../../proto/frame.ts';
import type { AnyOperation } from '../operations/operation.ts';

/**
 * The version of the frame format that gateways and leaders exchange. A receiver ends the stream if a frame has a different
 * version.
 */
const version = 2;
/**
 * The byte offset of the CRC-32 in a frame's payload. The CRC follows the version byte and covers the rest of the payload. TCP's
 * checksum misses some corruption, so without the CRC a leader could store an altered message, or a producer could get the wrong
 * confirmation.
 */
const crcAt = 1;
const crcEnd = crcAt + 4;
/**
 * A frame is sent as soon as it reaches this size. A request that is larger gets its own frame. The size is small enough for a
 * slow link to transfer a frame every second, so the gateway keeps receiving responses.
 */
const frameBytesTarget = 128 * 1024;
/** The size up to which a full frame still accepts replies that refer to its records. */
const sharedFrameBytesMax = 20 * 1024 * 1024;

/** A broker's report of its broker group's current leader and Raft term. `leader` is undefined if the broker knows of no leader. */
export interface LeaderHint {
  readonly leader: string | undefined;
  readonly term: number;
}
export const noHint: LeaderHint = { leader: undefined, term: 0 };

export interface Entry {
  readonly code: number;
  readonly id: number;
  readonly body: Reader;
}

/**
 * Batches requests, replies and notices into frames of about `frameBytesTarget` bytes. Each item is written as one entry: the
 * length of the rest of the entry (u32), a code (u8), a request id (u32) and the body.
 */
export class FramePacker {
  readonly #group: string;
  readonly #allowsReferences: boolean;
  #writer: Writer | undefined;
  readonly #pinned: (readonly Buffer[])[] = [];
  /**
   * The initial size in bytes of the next frame's buffer. It is derived from the size of the previous frame, because growing a
   * buffer requires a copy. A full frame always exceeds `frameBytesTarget`, by a part of its last entry.
   */
  #capacity = 4096;

  /** @param allowsReferences whether a frame may carry a large record once for several replies */
  constructor(group: string, allowsReferences = false) {
    this.#allowsReferences = allowsReferences;
    this.#group = group;
  }

  get full(): boolean {
    return this.#writer !== undefined && this.#writer.length >= frameBytesTarget;
  }

  get bytes(): number {
    return this.#writer?.length ?? 0;
  }

  /** Whether the current frame already carries these records, so that another reply with them adds only a few bytes. */
  carries(records: readonly Buffer[]): boolean {
    const writer = this.#writer;
    if (writer === undefined || records.length === 0 || writer.length > sharedFrameBytesMax) return false;
    return records.every((record) => writer.positionOf(record) !== undefined);
  }

  /**
   * Starts an entry in the current frame. The caller must write the entry's body to the returned `writer`, and then pass the
   * returned object to `end`.
   */
  begin(code: number, id: number): { writer: Writer; at: number } {
    const writer = (this.#writer ??= frameWriter(this.#capacity).u8(version).u32(0).string(this.#group));
    if (this.#allowsReferences) writer.allowReferences();
    const at = writer.length;
    writer.u32(0).u8(code).u32(id);
    return { writer, at };
  }

  end(entry: { writer: Writer; at: number }): void {
    entry.writer.patchU32(entry.at, entry.writer.length - entry.at - 4);
  }

  /** Takes over the pins of a reply's records, with which later replies are compared until the frame is finished (S71). */
  unpinWhenTaken(records: readonly Buffer[]): void {
    this.#pinned.push(records);
  }

  /** Discards an entry that could not be written. The caller must pass the most recently started entry. */
  drop(entry: { writer: Writer; at: number }): void {
    entry.writer.truncate(entry.at);
  }

  /** Finishes and returns the current frame. Returns undefined if no entry was added since the previous call. */
  take(): Buffer | undefined {
    const writer = this.#writer;
    this.#writer = undefined;
    if (writer === undefined) return undefined;
    for (const records of this.#pinned.splice(0)) for (const record of records) unpin(record);
    const { length } = writer;
    this.#capacity = Math.min(Math.ceil(length * 1.25), 2 * frameBytesTarget);
    const frame = finishFrame(writer);
    const payload = frame.subarray(frame.length - length);
    payload.writeUInt32LE(crc32(payload.subarray(crcEnd)), crcAt);
    return frame;
  }
}

/** Calls `visit` for each entry of a Frame message. Throws `DecodeError` on malformed bytes. */
export function readEntries(message: Buffer, visit: (group: string, entry: Entry) => void): void {
  const payload = decodeFrame(message);
  const reader = new Reader(payload);
  if (reader.u8() !== version) throw new DecodeError('unknown version of the forward format');
  if (reader.u32() !== crc32(payload.subarray(crcEnd))) throw new DecodeError('frame checksum mismatch');
  const group = reader.string();
  while (reader.remaining > 0) {
    const body = reader.sub(reader.u32());
    visit(group, { code: body.u8(), id: body.u32(), body });
  }
}

/**
 * The entry codes of notices, which are one-way messages from a gateway to a leader. The body of `cancelReceive` is a request id,
 * and the body of the other notices is a client id.
 */
export const noticeCode = { cancelReceive: 3, clientAlive: 11, clientGone: 12 } as const;
/**
 * The entry code of the `whoLeads` request, which asks a broker for the current leader of its broker group. The response is
 * always a `LeaderHint`.
 */
export const whoLeadsCode = 13;
/**
 * A reserved request id. If a `whoLeads` request has this id, the broker's reply also includes the newest data format that the
 * broker supports.
 */
export const formatQueryId = 0;
/** The entry codes of the replies that a broker sends to a gateway. */
export const replyCode = { done: 0, refused: 1, unknown: 2, leader: 3 } as const;

function writeHint(writer: Writer, hint: LeaderHint): void {
  writer.string(hint.leader ?? '').u64(hint.term);
}

function readHint(reader: Reader): LeaderHint {
  const leader = reader.string();
  return { leader: leader === '' ? undefined : leader, term: reader.u64() };
}

/**
 * Adds the response to request `id` to the current frame. A refusal also names the current leader, so that the gateway can retry
 * there.
 */
export function packOutcome(
  packer: FramePacker,
  id: number,
  response: { operation: AnyOperation; outcome: Outcome<unknown>; hint: LeaderHint },
): void {
  const { operation, outcome, hint } = response;
  const entry = packer.begin(replyCode[outcome.kind], id);
  if (outcome.kind === 'done') operation.result.write(entry.writer, outcome.value);
  else if (outcome.kind === 'unknown') entry.writer.string(outcome.message);
  else {
    entry.writer.string(outcome.code).string(outcome.message);
    writeHint(entry.writer, hint);
    if (outcome.limit !== undefined) entry.writer.string(outcome.limit);
  }
  packer.end(entry);
}

export function packLeader(packer: FramePacker, id: number, hint: LeaderHint): void {
  const entry = packer.begin(replyCode.leader, id);
  writeHint(entry.writer, hint);
  if (id === formatQueryId) entry.writer.varint(dataFormats.newest);
  packer.end(entry);
}

/**
 * Returns the newest data format that a broker supports, from its reply to a format query. A broker that supports only data
 * format 1 omits the number and replies with just the leader hint.
 */
export function readFormat({ body }: Entry): number {
  readHint(body);
  return body.remaining > 0 ? body.varint() : dataFormats.first;
}

/**
 * Decodes a broker's reply to a request for `operation`. `operation` is undefined for a `whoLeads` request, whose reply only
 * names the leader.
 */
export function readOutcome(
  entry: Entry,
  operation: AnyOperation | undefined,
  group: string,
): { outcome: Outcome<unknown>; hint: LeaderHint | undefined } {
  const { body } = entry;
  switch (entry.code) {
    case replyCode.done:
      if (operation === undefined) throw new DecodeError('unexpected result for a request that returns none');
      return { outcome: done(operation.result.read(body, group)), hint: undefined };
    case replyCode.refused:
      return readRefusal(body);
    case replyCode.unknown:
      return { outcome: unknown(body.string()), hint: undefined };
    case replyCode.leader:
      return { outcome: done(null), hint: readHint(body) };
    default:
      throw new DecodeError(`unknown reply code ${entry.code}`);
  }
}

/** Older versions neither write nor read the limit's key. */
function readRefusal(body: Reader): { outcome: Outcome<never>; hint: LeaderHint } {
  const [code, message, hint] = [readCode(body), body.string(), readHint(body)];
  const outcome = body.remaining > 0 ? refusedAtLimit(body.string(), code, message) : refused(code, message);
  return { outcome, hint };
}

/** Reads an error code. A code that only newer versions define is mapped to INTERNAL. */
function readCode(reader: Reader): ErrorCode {
  const code = reader.string();
  return isErrorCode(code) ? code : 'INTERNAL';
}
