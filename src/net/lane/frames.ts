// The wire format of a lane. See docs/internals/lanes.md.
import { Metadata, type StatusObject } from '@grpc/grpc-js';
import { DecodeError } from '../../bytes/bytes.ts';
import { prefixOf } from '../joined-messages.ts';

/** Each side starts with these bytes. They are as long as a frame's prefix, and the line feed makes HTTP servers fail at once. */
export const preface: Buffer = Buffer.from('FLN1\n');

/** A TLS lane offers this protocol name beside `h2`, so that a broker can recognize it before the handshake. No server selects it. */
export const laneAlpn = 'flotilla-lane';

/** The gRPC header with which a client asks for a lane, and with which a server offers one. */
const laneHeader = 'flotilla-lane';

/** A data frame has the same bytes as an uncompressed gRPC message, so the same code writes both. */
export const frameTypes = { data: 0, call: 1, headers: 2, end: 3, status: 4, heartbeat: 5 } as const;

/** The maximum payload of all frames except data frames. */
export const controlBytesMax: number = 16 << 10;
export const heartbeatSecondsMax = 5;
/** Node.js fires longer timers immediately. */
export const timeoutMsMax: number = 2 ** 31 - 1;

export interface CallStart {
  readonly path: string;
  readonly metadata: Metadata;
  /** Infinity if the call has no deadline. */
  readonly timeoutMs: number;
  /** How often the server must show that it is alive. */
  readonly heartbeatSeconds: number;
}

export function withLaneHeader(metadata: Metadata): Metadata {
  metadata.set(laneHeader, '1');
  return metadata;
}

export function hasLaneHeader(metadata: Metadata): boolean {
  return metadata.get(laneHeader)[0] === '1';
}

export function controlFrame(type: number, fields?: object): Buffer {
  const payload = Buffer.from(fields === undefined ? '' : JSON.stringify(fields));
  return Buffer.concat([prefixOf(payload.length).fill(type, 0, 1), payload]);
}

export function encodeCall({ metadata, ...fields }: CallStart): Buffer {
  return controlFrame(frameTypes.call, { headers: metadata.toHttp2Headers(), ...fields });
}

export function encodeHeaders(metadata: Metadata): Buffer {
  return controlFrame(frameTypes.headers, { headers: metadata.toHttp2Headers() });
}

export function encodeStatus({ code, details, metadata }: StatusObject): Buffer {
  // JSON needs up to six bytes for a character.
  const text = details.slice(0, controlBytesMax / 8);
  return controlFrame(frameTypes.status, { code, details: text, headers: metadata.toHttp2Headers() });
}

/** Like the other decoders, throws DecodeError if the payload is malformed. */
export function decodeCall(payload: Buffer): CallStart {
  const { path, headers, timeoutMs, heartbeatSeconds } = parse(payload);
  if (typeof path !== 'string' || typeof heartbeatSeconds !== 'number')
    throw new DecodeError('a call frame needs a path and a heartbeat interval');
  return {
    path,
    metadata: metadataOf(headers),
    timeoutMs: typeof timeoutMs === 'number' ? Math.min(timeoutMs, timeoutMsMax) : Infinity,
    heartbeatSeconds: Math.min(heartbeatSeconds, heartbeatSecondsMax),
  };
}

export function decodeHeaders(payload: Buffer): Metadata {
  return metadataOf(parse(payload)['headers']);
}

export function decodeStatus(payload: Buffer): StatusObject {
  const { code, details, headers } = parse(payload);
  if (typeof code !== 'number' || typeof details !== 'string')
    throw new DecodeError('a status frame needs a code and details');
  return { code, details, metadata: metadataOf(headers) };
}

function parse(payload: Buffer): Record<string, unknown> {
  try {
    return fieldsOf(JSON.parse(payload.toString()));
  } catch {
    throw new DecodeError('a control frame does not contain a JSON object');
  }
}

function fieldsOf(value: unknown): Record<string, unknown> {
  if (typeof value !== 'object' || value === null) throw new DecodeError('expected an object');
  return { ...value };
}

function metadataOf(headers: unknown): Metadata {
  const metadata = new Metadata();
  try {
    for (const [name, values] of Object.entries(fieldsOf(headers)))
      for (const value of [values].flat().map(String))
        metadata.add(name, name.endsWith('-bin') ? Buffer.from(value, 'base64') : value);
  } catch {
    throw new DecodeError('a control frame has invalid headers');
  }
  return metadata;
}
