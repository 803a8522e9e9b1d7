import { largeBytes } from '../../bytes/shared-bytes.ts';

/** The supported versions, in ascending order. */
export const versions = ['1.0', '1.1', '1.2'] as const;
export type Version = (typeof versions)[number];

export const commands = [
  'SEND',
  'ACK',
  'NACK',
  'BEGIN',
  'COMMIT',
  'ABORT',
  'SUBSCRIBE',
  'UNSUBSCRIBE',
  'CONNECT',
  'STOMP',
  'DISCONNECT',
] as const;
export type Command = (typeof commands)[number];

/** A client's frame, without its body. */
export interface Head {
  readonly command: Command;
  readonly headers: ReadonlyMap<string, string>;
  /** The encoded size of the command and the headers. */
  readonly bytes: number;
}

export interface Frame {
  readonly head: Head;
  readonly body: Buffer;
}

/** A frame is malformed, exceeds a limit, or is not valid in the connection's state. */
export class FrameError extends Error {}

export function invalid(message: string): never {
  throw new FrameError(message);
}

/** Quotes a client's text for an error message, and shortens it if necessary. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}...` : text);
}

export function requiredHeader({ command, headers }: Head, name: string): string {
  return headers.get(name) ?? invalid(`${command} requires the header ${name}`);
}

export function integerHeader({ headers }: Head, name: string): number | undefined {
  const text = headers.get(name);
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  return invalid(`the header ${name} must be a non-negative integer, but is ${quote(text)}`);
}

export function booleanHeader({ headers }: Head, name: string): boolean | undefined {
  const text = headers.get(name)?.toLowerCase();
  if (text === undefined) return undefined;
  if (text === 'true' || text === 'false') return text === 'true';
  return invalid(`the header ${name} must be true or false, but is ${quote(text)}`);
}

const escapes = new Map([
  ['\\', '\\\\'],
  [':', '\\c'],
  ['\n', '\\n'],
  ['\r', '\\r'],
]);
const unescapes = new Map([...escapes].map(([character, sequence]) => [sequence, character]));
/** STOMP 1.0 defines no escapes, but a raw line break would let a producer forge headers. */
const special: Readonly<Record<Version, RegExp>> = {
  '1.0': /[\n\r]/g,
  '1.1': /[\\:\n]/g,
  '1.2': /[\\:\n\r]/g,
};

function escapeHeader(text: string, version: Version): string {
  return text.replace(special[version], (character) => escapes.get(character) ?? character);
}

export function unescapeHeader(text: string, version: '1.1' | '1.2'): string {
  if (!text.includes('\\')) return text;
  return text.replaceAll(/\\.?/gs, (sequence) => {
    const character = unescapes.get(sequence);
    if (character !== undefined && (character !== '\r' || version === '1.2')) return character;
    return invalid(
      `STOMP ${version} does not define the escape sequence ${sequence}; write a backslash as \\\\`,
    );
  });
}

const terminator = Buffer.alloc(1);

/** Encodes a server's frame. Headers without a value are omitted. A large body is not copied, but becomes a part of its own. */
export function encodeFrame(
  version: Version,
  command: 'CONNECTED' | 'MESSAGE' | 'RECEIPT' | 'ERROR',
  headers: Iterable<readonly [name: string, value: string | undefined]>,
  body?: Buffer,
): Buffer[] {
  let head = body === undefined ? `${command}\n` : `${command}\ncontent-length:${body.length}\n`;
  for (const [name, value] of headers)
    if (value !== undefined)
      head += `${escapeHeader(name, version).replaceAll(':', '\\c')}:${escapeHeader(value, version)}\n`;
  // NUL has no escape sequence, and many clients would take it for the end of the frame.
  head = `${head.replaceAll('\0', '\uFFFD')}\n`;
  if (body !== undefined && body.length >= largeBytes) return [Buffer.from(head), body, terminator];
  const frame = Buffer.allocUnsafe(Buffer.byteLength(head) + (body?.length ?? 0) + 1);
  const bodyStart = frame.write(head);
  body?.copy(frame, bodyStart);
  frame[frame.length - 1] = 0;
  return [frame];
}
