import { gunzipSync } from 'node:zlib';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { Reader } from '../../proto/bytes.ts';
import { messageBytesMax } from '../../proto/channel.ts';
import { skipField } from '../../proto/frame.ts';

/** Tags of protobuf fields: number * 8, and 2 for what has a length. */
const messageField = { property: 0x12, system: 0x1a, body: 0x22 } as const;
const entryField = { name: 0x0a, value: 0x12 } as const;
const timestampField = { seconds: 0x08, nanos: 0x10 } as const;
const systemField = {
  tag: 0x0a,
  key: 0x12,
  id: 0x1a,
  encoding: 0x28,
  born: 0x3a,
  messageGroup: 17 * 8 + 2,
  traceContext: 18 * 8 + 2,
  priority: 22 * 8,
} as const;
const encodingGzip = 2;
const nothing: Buffer = Buffer.alloc(0);

interface Details {
  readonly id: string;
  readonly tag: string | undefined;
  readonly keys: readonly string[];
  readonly bornMs: number;
  readonly priority: number | undefined;
  readonly traceContext: string | undefined;
}

/**
 * An `apache.rocketmq.v2.Message`, read by hand. The details and properties are read when they are first needed.
 */
export class MessageFields {
  readonly #bytes: Buffer;
  readonly #start: number;
  readonly #end: number;
  readonly #system: Buffer;
  /** Maybe compressed. */
  readonly rawBody: Buffer;
  readonly #isCompressed: boolean;
  readonly #hasProperties: boolean = false;
  readonly messageGroup: string | undefined;
  #details: Details | undefined;

  /** Takes a range, because a view would cost as much as the parsing. Throws `DecodeError`. */
  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    let system = nothing;
    let body = nothing;
    const reader = new Reader(bytes, start, Math.min(end, bytes.length));
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === messageField.body) body = reader.bytes();
      else if (tag === messageField.system) system = reader.bytes();
      else {
        this.#hasProperties ||= tag === messageField.property;
        skipField(reader, tag);
      }
    }
    let encoding = 0;
    let messageGroup: string | undefined;
    const systemReader = new Reader(system);
    while (systemReader.remaining > 0) {
      const tag = systemReader.varint();
      if (tag === systemField.encoding) encoding = systemReader.varint();
      else if (tag === systemField.messageGroup) messageGroup = systemReader.string();
      else skipField(systemReader, tag);
    }
    this.#bytes = bytes;
    this.#start = start;
    this.#end = reader.position;
    this.#system = system;
    this.rawBody = body;
    this.#isCompressed = encoding === encodingGzip;
    this.messageGroup = messageGroup;
  }

  /** The body as its sender gave it. @throws FlotillaError INVALID_ARGUMENT if it cannot be decompressed */
  body(): Buffer {
    if (!this.#isCompressed) return this.rawBody;
    try {
      return gunzipSync(this.rawBody, { maxOutputLength: messageBytesMax });
    } catch (cause) {
      const reason =
        cause instanceof RangeError ? `it expands beyond ${messageBytesMax} bytes` : toError(cause).message;
      throw new FlotillaError('INVALID_ARGUMENT', `the gzip body cannot be decompressed: ${reason}`, {
        cause,
      });
    }
  }

  get details(): Details {
    return (this.#details ??= readDetails(this.#system));
  }

  properties(): Readonly<Record<string, string>> {
    if (!this.#hasProperties) return {};
    const entries: [string, string][] = [];
    const reader = new Reader(this.#bytes, this.#start, this.#end);
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === messageField.property) entries.push(readEntry(reader.sub(reader.varint())));
      else skipField(reader, tag);
    }
    return Object.fromEntries(entries);
  }
}

function readDetails(system: Buffer): Details {
  const reader = new Reader(system);
  const keys: string[] = [];
  const numbers: { bornMs: number; priority: number | undefined } = { bornMs: 0, priority: undefined };
  let id = '';
  let messageTag: string | undefined;
  let traceContext: string | undefined;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === systemField.tag) messageTag = reader.string();
    else if (tag === systemField.key) keys.push(reader.string());
    else if (tag === systemField.id) id = reader.string();
    else if (tag === systemField.born) numbers.bornMs = readTimestamp(reader.sub(reader.varint()));
    else if (tag === systemField.traceContext) traceContext = reader.string();
    else if (tag === systemField.priority) numbers.priority = reader.varint();
    else skipField(reader, tag);
  }
  return { id, tag: messageTag, keys, bornMs: numbers.bornMs, priority: numbers.priority, traceContext };
}

function readEntry(reader: Reader): [string, string] {
  let name = '';
  let value = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === entryField.name) name = reader.string();
    else if (tag === entryField.value) value = reader.string();
    else skipField(reader, tag);
  }
  return [name, value];
}

/** ms since 1970 */
function readTimestamp(reader: Reader): number {
  let seconds = 0;
  let nanos = 0;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === timestampField.seconds) seconds = reader.varint();
    else if (tag === timestampField.nanos) nanos = reader.varint();
    else skipField(reader, tag);
  }
  return seconds * 1000 + Math.floor(nanos / 1_000_000);
}
