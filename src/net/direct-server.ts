import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { ServiceDefinition } from '@grpc/grpc-js';
import { longestTimeoutMs } from './grpc-deadline.ts';
import { Http2Call, type CallHead, type Failure, type Responses } from './http2-call.ts';

/** A call with one request message. */
interface Call<Req> extends CallHead {
  readonly request: Req;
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
  handle(call: Call<Req>, respond: Respond<Res>): void;
}['handle'];

/** The handler of a server-streaming gRPC method. */
export type StreamHandler<Req> = { handle(call: Call<Req>, responses: Responses): void }['handle'];

export interface DirectService {
  readonly definition: ServiceDefinition;
  /**
   * The unary methods that `DirectServer` serves without grpc-js, by name. Their request deserializers must never throw (see
   * decoding.ts).
   */
  readonly unary?: Readonly<Record<string, UnaryHandler<unknown, unknown>>>;
  /** The server-streaming methods that `DirectServer` serves without grpc-js. The same rule applies to their deserializers. */
  readonly streaming?: Readonly<Record<string, StreamHandler<unknown>>>;
}

type Method = (call: Http2Call, request: Buffer) => void;

const timeoutPattern = /^(\d{1,8})([HMSmun])$/;
const unitMs = new Map([
  ['H', 3_600_000],
  ['M', 60_000],
  ['S', 1000],
  ['m', 1],
  ['u', 1e-3],
  ['n', 1e-6],
]);

/**
 * Serves unary and server-streaming gRPC calls directly on node:http2, bypassing grpc-js for speed. The overhead of grpc-js would
 * make up a quarter of the gateway's cost per send. Other streams, compressed calls and calls with unusual headers are still
 * passed to grpc-js. Handlers can read a call's deadline, but this class does not interrupt them when it passes.
 */
export class DirectServer {
  readonly #methods = new Map<string, Method>();
  /**
   * The paths of the bidirectional streams, whose deadlines only clients enforce. The Java client sets a 60-year timeout on its
   * Telemetry stream. That overflows the 32 bits in which grpc-js stores it, so grpc-js would end the stream immediately.
   */
  readonly #untimed = new Set<string>();
  readonly #messageBytesMax: number;

  constructor(services: readonly DirectService[], messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
    for (const { definition, unary = {}, streaming = {} } of services)
      for (const [name, method] of Object.entries(definition)) {
        const { path, requestDeserialize, responseSerialize } = method;
        if (method.requestStream && method.responseStream) this.#untimed.add(path);
        const [handleUnary, handleStream] = [unary[name], streaming[name]];
        if (handleUnary === undefined && handleStream === undefined) continue;
        this.#methods.set(path, (call, request) => {
          call.request = requestDeserialize(request);
          handleStream?.(call, call);
          handleUnary?.(call, (failure, response) =>
            failure === null ? call.respond(responseSerialize(response)) : call.end(failure),
          );
        });
      }
  }

  /** Handles the HTTP/2 streams for the registered methods, and passes all other streams to the server's existing listeners. */
  intercept(server: Http2Server): void {
    const others = server.listeners('stream');
    server.removeAllListeners('stream');
    server.on('stream', (stream, received, ...rest) => {
      // A listener of the session has already refused this call.
      if (stream.headersSent) return;
      if (this.#untimed.has(received[':path'] ?? '')) delete received['grpc-timeout'];
      // A stream that is reset within a connection's first bytes has already closed, and responding to it would throw.
      if (stream.closed || stream.destroyed) stream.on('error', () => undefined).destroy();
      else if (!this.#take(stream, received)) {
        capTimeout(received);
        for (const other of others) Reflect.apply(other, server, [stream, received, ...rest]);
      }
    });
  }

  #take(stream: ServerHttp2Stream, received: IncomingHttpHeaders): boolean {
    const method = this.#methods.get(received[':path'] ?? '');
    const { 'content-type': type = '', 'grpc-encoding': encoding = 'identity' } = received;
    const timeoutMs = timeoutMsOf(received['grpc-timeout']);
    if (method === undefined || !type.startsWith('application/grpc') || encoding !== 'identity') return false;
    if (Number.isNaN(timeoutMs)) return false;
    new Http2Call(stream, received, timeoutMs).read(this.#messageBytesMax, method);
    return true;
  }
}

/** Shortens a timeout that would overflow in grpc-js, which would then end the call immediately. */
function capTimeout(received: IncomingHttpHeaders): void {
  const timeoutMs = timeoutMsOf(received['grpc-timeout']);
  if (timeoutMs > longestTimeoutMs && timeoutMs < Infinity)
    received['grpc-timeout'] = `${longestTimeoutMs / 1000}S`;
}

/** Parses a `grpc-timeout` header. Returns Infinity if the header is absent, and NaN if it is malformed. */
export function timeoutMsOf(text: string | string[] | undefined): number {
  if (text === undefined) return Infinity;
  const [, value, unit = ''] = timeoutPattern.exec(String(text)) ?? [];
  return Number(value) * (unitMs.get(unit) ?? Number.NaN);
}
