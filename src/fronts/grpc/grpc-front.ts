import type { Socket } from 'node:net';
import type { ServerOptions } from '@grpc/grpc-js';
import type { ConnectionObserver } from '../../net/connection-log.ts';
import { GrpcEndpoint, type GrpcService } from '../../net/grpc-server.ts';
import { watchResets } from '../../net/stream-resets.ts';
import type { Front } from '../front.ts';
import { decompressInTurn } from './request-buffers.ts';
import type { SendBackpressure } from './send-backpressure.ts';
import { callsMax, Http2SendConnection } from './send-connections.ts';
import { limitUpload, requestBytesMax, type SendMethod } from './stream-upload.ts';

export interface FrontService extends GrpcService {
  /** Ends the service's streams and timers. The front calls this method once, when the server stops. */
  drain?(): void;
  /**
   * Returns the result code of a response, for use as a metric label. Only services that report failures in the response body
   * need this method. @default 'OK'
   */
  codeOf?(response: unknown): string;
  /** The names of the methods to leave out of the general RPC latency metric, because they have their own metric. */
  readonly untimed?: readonly string[];
  /** Lets the front refuse an unfinished send for lack of memory as the service would refuse a complete one. */
  readonly sendMethod?: SendMethod;
  /** Slows down the connections that call `sendMethod` faster than the broker's CPU allows. */
  readonly backpressure?: SendBackpressure;
}

/** The server pings a connection that has been idle for `timeMs`, and closes it if there is no reply within `timeoutMs`. */
export interface Keepalive {
  readonly timeMs: number;
  readonly timeoutMs: number;
}

const serverOptions: ServerOptions = {
  'grpc.max_receive_message_length': requestBytesMax,
  'grpc.max_send_message_length': -1,
  'grpc.max_concurrent_streams': callsMax,
  interceptors: [decompressInTurn],
};

/**
 * The default keepalive timing. Pings detect clients that have vanished, so that the server can end their long polls. Pings also
 * detect broken HTTP/2 sessions, whose sockets Node.js stops reading but never closes.
 */
const defaultKeepalive: Keepalive = { timeMs: 60_000, timeoutMs: 20_000 };

/** Serves all gRPC services of the client port. It accepts any connection, so it must be the last front in the list. */
export class GrpcFront implements Front {
  readonly #endpoint: GrpcEndpoint;
  readonly #services: readonly FrontService[];

  constructor(
    services: readonly FrontService[],
    { timeMs, timeoutMs } = defaultKeepalive,
    connections?: ConnectionObserver,
  ) {
    const options = {
      ...serverOptions,
      'grpc.keepalive_time_ms': timeMs,
      'grpc.keepalive_timeout_ms': timeoutMs,
    };
    this.#endpoint = new GrpcEndpoint(services, options, true);
    this.#services = services;
    const methods = services.flatMap(({ definition }) => Object.values(definition));
    const streaming = new Set(methods.filter(({ requestStream }) => requestStream).map(({ path }) => path));
    const sends = new Map(services.map(({ sendMethod }) => [sendMethod?.path, sendMethod]));
    this.#endpoint.onStream((stream, path) => limitUpload(stream, streaming.has(path), sends.get(path)));
    this.#endpoint.onSession((session, socket) => {
      const address = socket.remoteAddress ?? '';
      watchResets(session, socket, (cause) => connections?.failed({ kind: 'clientPort', address }, cause));
      for (const { sendMethod, backpressure } of services)
        if (sendMethod !== undefined && backpressure !== undefined)
          new Http2SendConnection(session, socket).watch(sendMethod, backpressure);
    });
  }

  recognizes(): boolean {
    return true;
  }

  accept(socket: Socket): void {
    this.#endpoint.accept(socket);
  }

  close(graceMs: number): Promise<void> {
    for (const service of this.#services) service.drain?.();
    return this.#endpoint.close(graceMs);
  }
}
