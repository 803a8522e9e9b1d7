import { performance } from 'node:perf_hooks';
import { connectivityState, Metadata, status, type Client, type ServiceError } from '@grpc/grpc-js';
import { offAbort, onAbort } from '../aborts.ts';
import type { Dialer } from '../dialer.ts';
import type { ClientStream } from '../streams.ts';
import { ClientLane } from './client-lane.ts';
import { hasLaneHeader, withLaneHeader } from './frames.ts';
import { SharedClientLane } from './shared-client-lane.ts';
import { sharedLanePath } from './shared-frames.ts';
import { afterUnblocked } from './unblocked-timeout.ts';

export interface StreamRequest {
  readonly address: string;
  /** The gRPC client for `address`. */
  readonly client: Client;
  readonly dialer: Dialer;
  readonly path: string;
  /** Whether to ask the server for a lane. */
  readonly wantsLane: boolean;
  /** How long each step of the negotiation waits for the server's response headers. */
  readonly timeoutMs: number;
  /** On a lane, the interval of the server's heartbeats. */
  readonly heartbeatSeconds: number;
  readonly signal?: AbortSignal | undefined;
}

export interface StreamListener {
  /** Must attach the stream's listeners before it returns. `lane` is absent if the stream uses gRPC. */
  opened(stream: ClientStream, headers: Metadata, lane?: ClientLane): void;
  failed(error: ServiceError): void;
}

/** When to try a lane again, for each address at which gRPC worked but an offered lane did not. */
const retryTimes = new Map<string, number>();
const retryMs = 10 * 60_000;
const addressesMax = 256;
const identity = (bytes: Buffer): Buffer => bytes;

/** Whether a lane to the address has recently failed although gRPC worked. */
export function hasFallenBack(address: string): boolean {
  return performance.now() < (retryTimes.get(address) ?? 0);
}

/**
 * Opens a bidirectional stream, on a lane if possible. It starts with a gRPC call that asks for a lane, which a server without lanes
 * serves as usual. See docs/internals/lanes.md.
 */
export function openStream(request: StreamRequest, listener: StreamListener): void {
  const { address, dialer, wantsLane } = request;
  if (!wantsLane || hasFallenBack(address)) return openGrpc(request, dialer.metadata(), listener);
  openGrpc(request, withLaneHeader(dialer.metadata()), {
    ...listener,
    opened(stream, headers) {
      if (!hasLaneHeader(headers)) return listener.opened(stream, headers);
      stream.cancel();
      openLane(request, listener);
    },
  });
}

/**
 * Opens a shared lane, if the server offers a lane for `request.path`. Resolves to undefined if the server or the network does not
 * support shared lanes, and to an error if the server does not respond over gRPC either.
 */
export function openSharedLane(request: StreamRequest): Promise<SharedClientLane | ServiceError | undefined> {
  const { address, dialer, heartbeatSeconds } = request;
  return new Promise((resolve) => {
    openGrpc(request, withLaneHeader(dialer.metadata()), {
      opened(offer, headers) {
        offer.cancel();
        if (!hasLaneHeader(headers)) return resolve(undefined);
        const lane = new ClientLane(address, dialer.credentials);
        const carrier = lane.call(sharedLanePath, new Metadata(), { heartbeatSeconds });
        awaitHeaders(carrier, request, {
          opened: () => resolve(new SharedClientLane(carrier)),
          failed: () => resolve(undefined),
        });
      },
      failed: (error) => resolve(error.code === status.UNIMPLEMENTED ? undefined : error),
    });
  });
}

function openGrpc(request: StreamRequest, metadata: Metadata, listener: StreamListener): void {
  const { client, path } = request;
  if (client.getChannel().getConnectivityState(false) === connectivityState.SHUTDOWN)
    listener.failed(errorOf(status.UNAVAILABLE, 'the connection is closed'));
  else awaitHeaders(client.makeBidiStreamRequest(path, identity, identity, metadata), request, listener);
}

function openLane(request: StreamRequest, listener: StreamListener): void {
  const { address, dialer, path, heartbeatSeconds } = request;
  const lane = new ClientLane(address, dialer.credentials);
  awaitHeaders(lane.call(path, dialer.metadata(), { heartbeatSeconds }), request, {
    opened: (stream, headers) => listener.opened(stream, headers, lane),
    failed: (error) => (lane.isAccepted ? listener.failed(error) : fallBack(request, listener)),
  });
}

/** The address is remembered only if gRPC works, because the lane may have failed together with its server. */
function fallBack(request: StreamRequest, listener: StreamListener): void {
  openGrpc(request, request.dialer.metadata(), {
    ...listener,
    opened(stream, headers) {
      if (retryTimes.size >= addressesMax) retryTimes.clear();
      retryTimes.set(request.address, performance.now() + retryMs);
      listener.opened(stream, headers);
    },
  });
}

function awaitHeaders(
  stream: ClientStream,
  { timeoutMs, signal }: StreamRequest,
  listener: StreamListener,
): void {
  let isSettled = false;
  const settle = (report: () => void): void => {
    if (isSettled) return;
    isSettled = true;
    cancelTimeout();
    offAbort(signal, abort);
    report();
  };
  const fail = (error: ServiceError): void =>
    settle(() => {
      stream.cancel();
      listener.failed(error);
    });
  const abort = (): void => fail(errorOf(status.CANCELLED, 'the call was aborted'));
  const cancelTimeout = afterUnblocked(timeoutMs, () =>
    fail(errorOf(status.DEADLINE_EXCEEDED, 'timed out waiting for a response')),
  );
  stream.on('error', fail);
  stream.once('metadata', (headers: Metadata) => settle(() => listener.opened(stream, headers)));
  if (signal?.aborted === true) abort();
  else onAbort(signal, abort);
}

function errorOf(code: status, details: string): ServiceError {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}
