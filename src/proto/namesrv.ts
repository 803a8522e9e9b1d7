import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';

import { assert } from '../errors/flotilla-error.ts';
import type { BrokerIdentity__Output } from './gen/flotilla/v1/BrokerIdentity.ts';
import type { RegisterRequest__Output } from './gen/flotilla/v1/RegisterRequest.ts';
import type { RegisterResponse__Output } from './gen/flotilla/v1/RegisterResponse.ts';
import type { ReplicaState__Output } from './gen/flotilla/v1/ReplicaState.ts';
import type { RouteBroker__Output } from './gen/flotilla/v1/RouteBroker.ts';
import type { RouteGroup__Output } from './gen/flotilla/v1/RouteGroup.ts';
import type { RouteTopic__Output } from './gen/flotilla/v1/RouteTopic.ts';
import type { WatchRequest__Output } from './gen/flotilla/v1/WatchRequest.ts';
import type { WatchResponse__Output } from './gen/flotilla/v1/WatchResponse.ts';
import { loadService } from './loader.ts';

/** Makes a decoded protobuf message deeply read-only, so that cluster views and broker reports can safely share parts of it. */
type Frozen<T> = T extends Buffer
  ? T
  : T extends readonly (infer Element)[]
    ? readonly Frozen<Element>[]
    : T extends object
      ? { readonly [Key in keyof T]: Frozen<T[Key]> }
      : T;

export type RouteTopicMessage = Frozen<RouteTopic__Output>;
export type BrokerIdentityMessage = Frozen<BrokerIdentity__Output>;
export type ReplicaStateMessage = Frozen<ReplicaState__Output>;
export type RouteBrokerMessage = Frozen<RouteBroker__Output>;
export type RouteGroupMessage = Frozen<RouteGroup__Output>;
export type RegisterRequest = Frozen<RegisterRequest__Output>;
export type RegisterResponse = Frozen<RegisterResponse__Output>;
export type WatchRequest = Frozen<WatchRequest__Output>;
export type WatchResponse = Frozen<WatchResponse__Output>;

/** A registration lists all topics of a broker group, with their placements. */
export const registrationLimits = { fields: 4_194_304, messages: 524_288 } as const;

export const nameServerService: ServiceDefinition = loadService(
  'flotilla/v1/namesrv.proto',
  'flotilla.v1.NameServer',
  { Register: registrationLimits },
);

function method<Request, Response>(name: string): MethodDefinition<Request, Response> {
  const definition: MethodDefinition<Request, Response> | undefined = nameServerService[name];
  assert(definition !== undefined, `the NameServer service has no method ${name}`);
  return definition;
}

export const registerMethod: MethodDefinition<RegisterRequest, RegisterResponse> = method('Register');
export const watchMethod: MethodDefinition<WatchRequest, WatchResponse> = method('Watch');

/** The response header by which a NameServer announces that it accepts a topic's placement as a diff (`PlacementChange`). */
export const placementChangesHeader = 'flotilla-placement-changes';

/** How often each end of a NameServer stream sends a heartbeat. */
export const heartbeatMs = 500;
/** A NameServer that is silent for this long is considered dead. */
export const responseTimeoutMs = 2000;
/** How long a broker or gateway waits for the NameServer's first response on a new stream. */
export const firstResponseTimeoutMs = 6000;
/**
 * How long a gateway waits for the initial, full cluster view after the NameServer's response headers have arrived. The timeout
 * is long enough to transfer 90,000 topics at 1 Mbit/s.
 */
export const fullViewTimeoutMs = 30_000;
/**
 * The extra time per topic that a broker allows for the NameServer's response to a full registration. It is about three times the
 * transfer time of one topic on a slow link.
 */
export const registeredTopicMs = 1;
