import type { Gateway } from '../gateway/api.ts';
import { plainDialer } from '../net/dialer.ts';
import type { FrontHost } from './front-host.ts';
import type { Front } from './front.ts';
import { GrpcFront } from './grpc/grpc-front.ts';
import { createHealthService } from './grpc/health.ts';
import { timedCalls } from './grpc/timed-calls.ts';
import { createAdminService } from './native/admin/admin.ts';
import { createRelayService } from './native/admin/relay.ts';
import { createConsumeService } from './native/consume/consume.ts';
import { createProduceService } from './native/produce/produce.ts';
import { createReadService } from './native/read/read.ts';
import { createRequestService } from './native/request/request.ts';
import { RemotingFront } from './remoting/remoting-front.ts';
import { createMessagingService } from './rocketmq5/messaging-service.ts';

export type OpenFront = (gateway: Gateway, host: FrontHost) => Front;

/**
 * The factories for all fronts. The client port gives each new connection to the first front in this list that recognizes the
 * protocol. A new front must be listed before the gRPC front, which accepts every connection.
 */
export const fronts: readonly OpenFront[] = [
  (gateway, host) => new RemotingFront(gateway, host),
  openGrpcFront,
];

/** Creates the front that serves both the RocketMQ 5 API and Flotilla's own API on one HTTP/2 server. */
function openGrpcFront(gateway: Gateway, host: FrontHost): Front {
  const services = [
    ...(host.services ?? []),
    createMessagingService(gateway, host.hasTls, host.addresses),
    createProduceService(gateway),
    createConsumeService(gateway, host.brokerName),
    createReadService(gateway, host.brokerName),
    createRequestService(gateway),
    createAdminService(gateway),
    createRelayService(gateway, host.dialer ?? plainDialer),
  ];
  const all = [...services, createHealthService(gateway.clock, services, host.isReady)];
  const timed = all.map((service) => timedCalls(gateway.clock, service, host.rpcTimes));
  return new GrpcFront(timed, undefined, host.dialer?.connections);
}
