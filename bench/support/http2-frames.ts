/** The subset of HTTP/2 (RFC 9113) that the load generator needs. */
export const frameType = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8 } as const;
export const frameFlag = { ack: 1, endStream: 1, endHeaders: 4 } as const;
export const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

const headBytes = 9;
const payloadBytesMax = 16_384;

export interface FrameHead {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
}

export function frame({ type, flags, stream }: FrameHead, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(headBytes + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes[3] = type;
  bytes[4] = flags;
  payload.copy(bytes, bytes.writeUInt32BE(stream, 5));
  return bytes;
}

/**
 * Encodes the headers common to all calls of a connection with HPACK. The first call adds them to the dynamic table, and later
 * calls refer to them by index. Together, they must fit in the table's 4 KiB.
 */
export function repeatedHeaders(headers: Readonly<Record<string, string>>): {
  readonly first: Buffer;
  readonly again: Buffer;
} {
  const fields = Object.entries(headers);
  const literals = fields.flatMap(([name, value]) => [Buffer.of(0x40), text(name), text(value)]);
  // The newest entry of the dynamic table has index 62.
  const places = fields.map((_, at) => 0x80 | (61 + fields.length - at));
  return { first: Buffer.concat(literals), again: Buffer.from(places) };
}

/** Encodes the `:path` header without adding it to the dynamic table. It must be the first header. */
export function pathHeader(path: string): Buffer {
  return Buffer.concat([Buffer.of(0x04), text(path)]);
}

/** Encodes a header without adding it to the dynamic table. */
export function literalHeader(name: string, value: string): Buffer {
  return Buffer.concat([Buffer.of(0), text(name), text(value)]);
}

function text(value: string): Buffer {
  return Buffer.concat([lengthPrefix(value.length), Buffer.from(value)]);
}

/** Encodes an HPACK integer with a 7-bit prefix. */
function lengthPrefix(length: number): Buffer {
  if (length < 127) return Buffer.of(length);
  const bytes = [127];
  let rest = length - 127;
  for (; rest >= 128; rest >>= 7) bytes.push(0x80 | (rest & 0x7f));
  return Buffer.from([...bytes, rest]);
}

/** Encodes the DATA frames of a request with one gRPC message. */
export function messageFrames(stream: number, message: Buffer): Buffer {
  const data = Buffer.allocUnsafe(messagePrefixBytes + message.length);
  data[0] = 0;
  message.copy(data, data.writeUInt32BE(message.length, 1));
  const frames: Buffer[] = [];
  for (let from = 0; from < data.length; from += payloadBytesMax) {
    const payload = data.subarray(from, from + payloadBytesMax);
    const flags = from + payloadBytesMax >= data.length ? frameFlag.endStream : 0;
    frames.push(frame({ type: frameType.data, flags, stream }, payload));
  }
  return Buffer.concat(frames);
}

/** A gRPC message starts with a compression flag and its length. */
export const messagePrefixBytes = 5;

/** Returns the complete gRPC messages of a response body, without their prefixes. */
export function splitMessages(body: Buffer): Buffer[] {
  const messages: Buffer[] = [];
  for (let start = messagePrefixBytes; start <= body.length;) {
    const end = start + body.readUInt32BE(start - 4);
    if (end <= body.length) messages.push(body.subarray(start, end));
    start = end + messagePrefixBytes;
  }
  return messages;
}

/** Splits a connection's byte stream into frames. */
export class FrameReader {
  #rest: Buffer = Buffer.alloc(0);

  read(chunk: Buffer, visit: (head: FrameHead, payload: Buffer) => void): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (bytes.length - at >= headBytes) {
      const end = at + headBytes + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      const head = {
        type: bytes.readUInt8(at + 3),
        flags: bytes.readUInt8(at + 4),
        stream: bytes.readUInt32BE(at + 5),
      };
      visit(head, bytes.subarray(at + headBytes, end));
      at = end;
    }
    this.#rest = bytes.subarray(at);
  }
}
