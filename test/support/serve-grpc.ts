import { ClientPort, type ClientPortOptions } from '../../src/fronts/client-port.ts';
import { GrpcFront, type FrontService, type Keepalive } from '../../src/fronts/grpc/grpc-front.ts';
import { timedCalls } from '../../src/fronts/grpc/timed-calls.ts';
import type { RpcTimes } from '../../src/metrics/rpc-times.ts';
import { systemClock } from '../../src/runtime/clock.ts';

export interface GrpcPortOptions extends Omit<ClientPortOptions, 'fronts' | 'clock'> {
  readonly services: readonly FrontService[];
  readonly keepalive?: Keepalive | undefined;
  readonly rpcTimes?: RpcTimes;
}

/** Opens a client port that serves only the given gRPC services. */
export function serveGrpc({ services, keepalive, rpcTimes, ...port }: GrpcPortOptions): Promise<ClientPort> {
  const served =
    rpcTimes === undefined ? services : services.map((service) => timedCalls(systemClock, service, rpcTimes));
  return ClientPort.listen({ clock: systemClock, ...port, fronts: [new GrpcFront(served, keepalive)] });
}
