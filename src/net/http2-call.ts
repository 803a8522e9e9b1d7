import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import { join, prefixBytes, writeJoined, type Serializable } from './joined-messages.ts';

/**
 * The headers, deadline, peer and cancellation state of a gRPC call. The call objects of grpc-js and `Http2Call` implement this
 * interface.
 */
export interface CallHead {
  readonly metadata: { get(name: string): (string | Buffer)[] };
  readonly cancelled: boolean;
  getDeadline(): Date | number;
  /** Returns the host that the client dialed, or undefined if the client sent none. */
  getHost(): string | undefined;
  getPeer(): string;
  once(event: 'cancelled', listener: () => void): unknown;
}

export interface Failure {
  readonly code: status;
  readonly details: string;
}

/** The sending side of a server-streaming call. */
export interface Responses {
  /** Writes messages as fast as the client reads them. Returns false if the call ended before all of them were written. */
  write(messages: Iterable<Serializable>, retained?: readonly Buffer[]): Promise<boolean>;
  /** Ends the call, with the status OK unless a failure is given. */
  end(failure?: Failure): void;
}

const responseHeaders = { ':status': 200, 'content-type': 'application/grpc+proto' };
const withTrailers = { waitForTrailers: true, sendDate: false };
const okTrailers = { 'grpc-status': String(status.OK) };
const ignore = (): void => undefined;

function trailersOf({ code, details }: Failure): Record<string, string> {
  return { 'grpc-status': String(code), 'grpc-message': encodeURI(details) };
}

/** The server's end of an uncompressed gRPC call with one request message, directly on an HTTP/2 stream. */
export class Http2Call implements CallHead, Responses {
  request: unknown;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  /** The deadline on the monotonic clock, because the wall clock can jump during a long poll. */
  readonly #deadlineMs: number;
  #trailers: Record<string, string> = okTrailers;

  constructor(stream: ServerHttp2Stream, received: IncomingHttpHeaders, timeoutMs: number) {
    this.#stream = stream;
    this.#headers = received;
    this.#deadlineMs = performance.now() + timeoutMs;
  }

  /** Reads the request and passes its message to `onMessage`. Fails the call instead if the request is malformed or too large. */
  read(messageBytesMax: number, onMessage: (call: this, message: Buffer) => void): void {
    const chunks: Buffer[] = [];
    let bytes = 0;
    this.#stream.on('error', ignore);
    this.#stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= prefixBytes + messageBytesMax) {
        chunks.push(chunk);
        return;
      }
      chunks.length = 0;
      const details = `the request has more than ${messageBytesMax} bytes`;
      this.end({ code: status.RESOURCE_EXHAUSTED, details });
    });
    this.#stream.on('end', () => {
      // Copy the bytes, because a view would retain the whole receive buffer until the response is sent.
      const body = Buffer.concat(chunks);
      chunks.length = 0;
      if (body.length >= prefixBytes && body.length === prefixBytes + body.readUInt32BE(1))
        onMessage(this, body.subarray(prefixBytes));
      else
        this.end({ code: status.UNIMPLEMENTED, details: 'the call must have exactly one request message' });
    });
  }

  /** Returns the values of a request header, as `Metadata.get` does in grpc-js. */
  get(name: string): string[] {
    const value = this.#headers[name];
    return typeof value === 'string' ? [value] : (value ?? []);
  }

  get metadata(): this {
    return this;
  }

  get cancelled(): boolean {
    return this.#stream.destroyed || this.#stream.closed;
  }

  getDeadline(): number {
    return Date.now() + (this.#deadlineMs - performance.now());
  }

  getHost(): string | undefined {
    return this.#headers[':authority'] ?? this.#headers.host;
  }

  get socket(): Socket | undefined {
    return this.#stream.session?.socket;
  }

  getPeer(): string {
    const { socket } = this;
    return socket === undefined ? 'unknown' : `${socket.remoteAddress}:${socket.remotePort}`;
  }

  once(_event: 'cancelled', listener: () => void): void {
    this.#stream.once('close', listener);
  }

  /** Ends a unary call with its response. */
  respond(response: Buffer): void {
    if (this.cancelled) return;
    this.#sendHeaders();
    this.#stream.end(join([response], prefixBytes + response.length));
  }

  write(messages: Iterable<Serializable>, retained?: readonly Buffer[]): Promise<boolean> {
    if (performance.now() > this.#deadlineMs)
      this.end({ code: status.DEADLINE_EXCEEDED, details: 'Deadline exceeded' });
    if (this.#isOver) return Promise.resolve(false);
    if (!this.#stream.headersSent) this.#sendHeaders();
    return writeJoined(this.#stream, messages, retained);
  }

  end(failure?: Failure): void {
    if (this.#isOver) return;
    if (failure !== undefined) this.#trailers = trailersOf(failure);
    if (this.#stream.headersSent) this.#stream.end();
    else this.#stream.respond({ ...responseHeaders, ...this.#trailers }, { endStream: true });
  }

  get #isOver(): boolean {
    return this.cancelled || this.#stream.writableEnded;
  }

  #sendHeaders(): void {
    this.#stream.respond(responseHeaders, withTrailers);
    this.#stream.on('wantTrailers', () => this.#stream.sendTrailers(this.#trailers));
  }
}
