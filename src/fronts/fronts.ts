import type { Gateway } from '../gateway/gateway.ts';
import type { RpcTimes } from '../metrics/rpc-times.ts';
import type { Front } from './front.ts';
import { GrpcFront, type FrontService } from './grpc/grpc-front.ts';
import { createHealthService } from './grpc/health.ts';
import { timedCalls } from './grpc/timed-calls.ts';
import { createAdminService } from './native/admin/admin.ts';
import { createConsumeService } from './native/consume/consume.ts';
import { createProduceService } from './native/produce/produce.ts';
import { createReadService } from './native/read/read.ts';
import { createMessagingService } from './rocketmq5/messaging-service.ts';

/** What a front may need to know about the process that it runs in. */
export interface FrontHost {
  /** The name of this broker, or undefined on a NameServer. */
  readonly brokerName?: string;
  readonly hasTls: boolean;
  readonly isReady: () => boolean;
  readonly rpcTimes: RpcTimes;
  /** Further gRPC services that the process serves on its client port, in addition to the standard ones. */
  readonly services?: readonly FrontService[];
}

export type OpenFront = (gateway: Gateway, host: FrontHost) => Front;

/**
 * The factories for all fronts. The client port gives each new connection to the first front in this list that recognizes the
 * protocol. A new front must be listed before the gRPC front, which accepts every connection.
 */
export const fronts: readonly OpenFront[] = [openGrpcFront];

/** Creates the front that serves both the RocketMQ 5 API and Flotilla's own API on one HTTP/2 server. */
function openGrpcFront(gateway: Gateway, host: FrontHost): Front {
  const services = [
    ...(host.services ?? []),
    createMessagingService(gateway, host.hasTls),
    createProduceService(gateway),
    createConsumeService(gateway, host.brokerName),
    createReadService(gateway),
    createAdminService(gateway),
  ];
  const all = [...services, createHealthService(services, host.isReady)];
  return new GrpcFront(all.map((service) => timedCalls(service, host.rpcTimes)));
}
