import type { ServerDuplexStream, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';

import { acceptGrpc, forwardMethod } from './grpc-streams.ts';
import { defaultForwardLimits, type ForwardServiceDeps } from './service-deps.ts';
import { ForwardSession, type ForwardStats } from './session.ts';
import type { AcceptedStream, StreamEvents } from './streams.ts';

interface ForwardService {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
  readonly stats: Readonly<ForwardStats>;
  /** Serves a stream from one of this broker's gateway workers, which counts its requests in the shared memory budget itself. */
  readonly accept: (stream: AcceptedStream) => StreamEvents;
}

/**
 * Creates the gRPC service through which the gateways of other processes forward requests to this broker while it is the leader.
 * The service runs on the broker's peer port.
 */
export function createForwardService(deps: ForwardServiceDeps): ForwardService {
  const stats: ForwardStats = { streams: 0, requests: 0, overloaded: 0, malformed: 0 };
  const limits = deps.limits ?? defaultForwardLimits;
  const accept = (accepted: AcceptedStream): StreamEvents =>
    new ForwardSession(accepted, { ...deps, limits, stats, memory: undefined });
  const stream = (call: ServerDuplexStream<Buffer, Buffer>): void =>
    acceptGrpc(call, (accepted) => new ForwardSession(accepted, { ...deps, limits, stats }));
  return { definition: { Stream: forwardMethod }, implementation: { Stream: stream }, stats, accept };
}
