import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { status, type ServiceDefinition } from '@grpc/grpc-js';

/**
 * The headers, deadline, peer and cancellation state of a gRPC call. The call objects of both grpc-js and `UnaryServer` implement
 * this interface.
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

interface UnaryCall<Req> extends CallHead {
  readonly request: Req;
}

interface Failure {
  readonly code: status;
  readonly details: string;
}

/**
 * The callback with which a handler ends a unary call. The handler passes either a failure, or null and the response. The
 * callback throws if the response cannot be serialized, and the handler may then call it again with a failure.
 */
export type Respond<Res> = (failure: Failure | null, response?: Res) => void;

/**
 * The handler of a unary gRPC method. The type is declared through a method signature, because TypeScript checks method
 * parameters less strictly (bivariantly). As a result, one service can list handlers that have different request types.
 */
export type UnaryHandler<Req, Res> = {
  handle(call: UnaryCall<Req>, respond: Respond<Res>): void;
}['handle'];

export interface UnaryService {
  readonly definition: ServiceDefinition;
  /**
   * The unary methods that `UnaryServer` serves without grpc-js, by name. Their request deserializers must never throw (see
   * decoding.ts).
   */
  readonly unary?: Readonly<Record<string, UnaryHandler<unknown, unknown>>>;
}

interface Method {
  readonly read: (request: Buffer) => unknown;
  readonly handle: UnaryHandler<unknown, unknown>;
  readonly write: (response: unknown) => Buffer;
}

/** The size of the prefix of each gRPC message, which holds a compression flag and the message length. */
const prefixBytes = 5;
const failureHeaders = { ':status': 200, 'content-type': 'application/grpc+proto' };
const responseHeaders = {
  ...failureHeaders,
  'grpc-encoding': 'identity',
  'grpc-accept-encoding': 'identity,deflate,gzip',
};
const okTrailers = { 'grpc-status': status.OK, 'grpc-message': 'OK' };
const timeoutPattern = /^(\d{1,8})([HMSmun])$/;
const unitMs = new Map([
  ['H', 3_600_000],
  ['M', 60_000],
  ['S', 1000],
  ['m', 1],
  ['u', 1e-3],
  ['n', 1e-6],
]);
const ignore = (): void => undefined;

/**
 * Serves unary gRPC calls directly on node:http2, bypassing grpc-js for speed. The overhead of grpc-js would make up a quarter of
 * the gateway's cost per send. Streams, compressed calls and calls with unusual headers are still passed to grpc-js. Handlers can
 * read a call's deadline, but this class does not enforce it.
 */
export class UnaryServer {
  readonly #methods = new Map<string, Method>();
  readonly #messageBytesMax: number;

  constructor(services: readonly UnaryService[], messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
    for (const { definition, unary = {} } of services)
      for (const [name, handle] of Object.entries(unary)) {
        const method = definition[name];
        if (method === undefined) continue;
        const { path, requestDeserialize: read, responseSerialize: write } = method;
        this.#methods.set(path, { read, handle, write });
      }
  }

  /** Handles the HTTP/2 streams for the registered unary methods, and passes all other streams to the server's existing listeners. */
  intercept(server: Http2Server): void {
    const others = server.listeners('stream');
    server.removeAllListeners('stream');
    server.on('stream', (stream, received, ...rest) => {
      if (this.#take(stream, received)) return;
      for (const other of others) Reflect.apply(other, server, [stream, received, ...rest]);
    });
  }

  #take(stream: ServerHttp2Stream, received: IncomingHttpHeaders): boolean {
    const method = this.#methods.get(received[':path'] ?? '');
    const { 'content-type': type = '', 'grpc-encoding': encoding = 'identity' } = received;
    const timeoutMs = timeoutMsOf(received['grpc-timeout']);
    if (method === undefined || !type.startsWith('application/grpc') || encoding !== 'identity') return false;
    if (Number.isNaN(timeoutMs)) return false;
    new Http2Call(stream, received, Date.now() + timeoutMs).serve(method, this.#messageBytesMax);
    return true;
  }
}

/** Parses a `grpc-timeout` header. Returns Infinity if the header is absent, and NaN if it is malformed. */
function timeoutMsOf(text: string | string[] | undefined): number {
  if (text === undefined) return Infinity;
  const [, value, unit = ''] = timeoutPattern.exec(String(text)) ?? [];
  return Number(value) * (unitMs.get(unit) ?? Number.NaN);
}

class Http2Call implements UnaryCall<unknown> {
  request: unknown;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  readonly #deadline: number;

  constructor(stream: ServerHttp2Stream, received: IncomingHttpHeaders, deadline: number) {
    this.#stream = stream;
    this.#headers = received;
    this.#deadline = deadline;
  }

  serve(method: Method, messageBytesMax: number): void {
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
      this.#refuse(status.RESOURCE_EXHAUSTED, `the request has more than ${messageBytesMax} bytes`);
    });
    this.#stream.on('end', () => {
      // Copy the bytes, because a view would retain the whole receive buffer until the response is sent.
      const body = Buffer.concat(chunks);
      if (body.length < prefixBytes || body.length !== prefixBytes + body.readUInt32BE(1)) {
        this.#refuse(status.UNIMPLEMENTED, 'the call must have exactly one request message');
        return;
      }
      this.request = method.read(body.subarray(prefixBytes));
      method.handle(this, (failure, response) => {
        if (failure === null) this.#respond(method.write(response));
        else this.#refuse(failure.code, failure.details);
      });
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
    return this.#deadline;
  }

  getHost(): string | undefined {
    return this.#headers[':authority'] ?? this.#headers.host;
  }

  getPeer(): string {
    const socket = this.#stream.session?.socket;
    return socket === undefined ? 'unknown' : `${socket.remoteAddress}:${socket.remotePort}`;
  }

  once(_event: 'cancelled', listener: () => void): void {
    this.#stream.once('close', listener);
  }

  #respond(response: Buffer): void {
    if (this.cancelled) return;
    const message = Buffer.allocUnsafe(prefixBytes + response.length);
    message[0] = 0;
    response.copy(message, message.writeUInt32BE(response.length, 1));
    this.#stream.respond(responseHeaders, { waitForTrailers: true });
    this.#stream.on('wantTrailers', () => this.#stream.sendTrailers(okTrailers));
    this.#stream.end(message);
  }

  #refuse(code: status, details: string): void {
    if (this.cancelled || this.#stream.headersSent) return;
    const outcome = { 'grpc-status': code, 'grpc-message': encodeURI(details) };
    this.#stream.respond({ ...failureHeaders, ...outcome }, { endStream: true });
  }
}
