import { isUtf8 } from 'node:buffer';
import { InputBuffer } from '../../bytes/input-buffer.ts';
import {
  commands,
  integerHeader,
  invalid,
  quote,
  unescapeHeader,
  type Command,
  type Frame,
  type Head,
  type Version,
} from './frame.ts';
import { limits } from './limits.ts';

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/** Splits a byte stream into frames. It takes linear time however the stream is divided into chunks. */
export class Parser {
  /** The negotiated version. Until it is set, the parser accepts only CONNECT and STOMP. */
  version: Version | undefined;
  /** The size of the unfinished body with its NUL byte, or the limit if the size is unknown. It is 0 outside a body. */
  expectedBytes = 0;
  readonly #input = new InputBuffer();
  /** The number of unread bytes that are known not to contain the next delimiter. */
  #scanned = 0;
  #command: Command | undefined;
  #headers = new Map<string, string>();
  #headBytes = 0;
  #head: Head | undefined;

  get bufferedBytes(): number {
    return this.#input.length;
  }

  /** The `receipt` header of the incomplete frame, if it has been parsed. */
  get receipt(): string | undefined {
    return this.#headers.get('receipt');
  }

  push(chunk: Buffer): void {
    this.#input.push(chunk, this.expectedBytes);
  }

  /** Discards the unread bytes. */
  clear(): void {
    this.#consume(this.bufferedBytes);
  }

  /**
   * Returns the next frame, or undefined if it is incomplete.
   * @throws FrameError
   */
  next(): Frame | undefined {
    const head = (this.#head ??= this.#readHead());
    const body = head && this.#readBody(head);
    if (head === undefined || body === undefined) return undefined;
    if (head.command !== 'SEND' && this.version !== '1.0' && body.toString().trim() !== '')
      invalid(`${head.command} must not have a body`);
    this.#head = undefined;
    this.#command = undefined;
    this.#headers = new Map();
    this.#headBytes = 0;
    return { head, body };
  }

  /** Consumes the empty lines between frames, which are heartbeats, without creating a string for each. */
  #skipHeartbeats(): void {
    const { bytes, start, length } = this.#input;
    let count = 0;
    for (let at = 0; at < length; at += 1) {
      if (bytes[start + at] === lineFeed) count = at + 1;
      else if (bytes[start + at] !== carriageReturn || at > count) break;
    }
    if (count > 0) this.#consume(count);
  }

  #readHead(): Head | undefined {
    if (this.#command === undefined) this.#skipHeartbeats();
    for (let line = this.#readLine(); line !== undefined; line = this.#readLine()) {
      if (this.#command !== undefined) {
        if (line === '') return { command: this.#command, headers: this.#headers, bytes: this.#headBytes };
        this.#addHeader(line);
      } else this.#command = this.#parseCommand(line);
    }
    return undefined;
  }

  #readLine(): string | undefined {
    const { bytes, start, length } = this.#input;
    const limit = start + limits.headBytes - this.#headBytes;
    for (let at = start + this.#scanned; at < start + length; at += 1) {
      if (at >= limit) invalid(`the frame's headers are larger than ${limits.headBytes} bytes`);
      if (bytes[at] === 0) invalid('the frame ends before the empty line that must follow its headers');
      if (bytes[at] !== lineFeed) continue;
      const line = bytes.toString('utf8', start, at);
      if (line.includes('\uFFFD') && !isUtf8(bytes.subarray(start, at)))
        invalid('the command and the headers must be valid UTF-8');
      this.#headBytes += at + 1 - start;
      this.#consume(at + 1 - start);
      return line.endsWith('\r') ? line.slice(0, -1) : line;
    }
    this.#scanned = this.bufferedBytes;
    return undefined;
  }

  #parseCommand(line: string): Command {
    const command = commands.find((one) => one === line) ?? invalid(`${quote(line)} is not a STOMP command`);
    if (this.version === undefined && command !== 'CONNECT' && command !== 'STOMP')
      invalid('the first frame must be CONNECT or STOMP');
    return command;
  }

  #addHeader(line: string): void {
    const colon = line.indexOf(':');
    if (colon < 1) invalid('each header must have the form NAME:VALUE');
    const name = this.#decode(line.slice(0, colon));
    const value = this.#decode(line.slice(colon + 1));
    if (!this.#headers.has(name)) this.#headers.set(name, value);
    if (this.#headers.size > limits.headers) invalid(`the frame has more than ${limits.headers} headers`);
  }

  #decode(text: string): string {
    if (this.#command === 'CONNECT') return text;
    return this.version === '1.0' ? text.trim() : unescapeHeader(text, this.version ?? '1.2');
  }

  #readBody(head: Head): Buffer | undefined {
    const declared = integerHeader(head, 'content-length');
    const length = declared ?? this.#scanBody();
    const limit = head.command === 'SEND' ? limits.bodyBytes : limits.paddingBytes;
    if (length > limit) invalid(`the body of ${head.command} is larger than ${limit} bytes`);
    this.expectedBytes = (declared ?? limit) + 1;
    if (length >= this.bufferedBytes) return undefined;
    const { bytes, start } = this.#input;
    const end = start + length;
    if (bytes[end] !== 0)
      invalid('no NUL byte follows the body; content-length must count bytes, not characters');
    this.#consume(length + 1);
    return bytes.subarray(start, end);
  }

  /** Returns the number of unread bytes before the first NUL, or all of them if there is none. */
  #scanBody(): number {
    this.#scanned = this.#input.lengthBefore(0, this.#scanned);
    return this.#scanned;
  }

  #consume(count: number): void {
    this.#input.consume(count);
    this.#scanned = 0;
    this.expectedBytes = 0;
  }
}
