import type { MessageQueue } from '../../../proto/gen/apache/rocketmq/v2/MessageQueue.ts';
import { acceptedTypes } from '../../../model/topics.ts';
import type { QueryAssignmentRequest__Output } from '../../../proto/gen/apache/rocketmq/v2/QueryAssignmentRequest.ts';
import type { QueryAssignmentResponse } from '../../../proto/gen/apache/rocketmq/v2/QueryAssignmentResponse.ts';
import type { QueryRouteRequest__Output } from '../../../proto/gen/apache/rocketmq/v2/QueryRouteRequest.ts';
import type { QueryRouteResponse } from '../../../proto/gen/apache/rocketmq/v2/QueryRouteResponse.ts';
import {
  advertisedBrokers,
  groupKey,
  isReadable,
  operationLimits,
  Rejected,
  topicKey,
} from '../../../gateway/api.ts';
import { throwIfRefused, unwrap } from '../outcomes.ts';
import type { Broker } from '../../../proto/gen/apache/rocketmq/v2/Broker.ts';
import type { AccessPoints } from './access-points.ts';
import { pseudoBrokers } from './pseudo-brokers.ts';
import { quirksOfCaller } from '../quirks.ts';
import { okStatus, statusCode, StatusError } from '../status.ts';
import type { BrokerInfo, ClusterView } from '../../../model/cluster.ts';
import type { ClientCall } from '../client-call.ts';

interface Routing {
  /** Whether clients that verify certificates may use TLS. */
  readonly hasTls: boolean;
  readonly accessPoints: AccessPoints | undefined;
}

/**
 * Serves QueryRoute. The route lists every live broker as if it held all queues of the topic. Any broker serves any request, so a
 * client fails over by choosing another broker and never has to find the leader.
 *
 * The response is deterministic for a given cluster view, because clients compare it with the previous response. It spells the
 * topic name as the client did, because the client uses the name as a cache key. Adjacent queues belong to different brokers,
 * because the Python client retries a failed send at the next queue in the list.
 */
export async function queryRoute(
  request: QueryRouteRequest__Output,
  call: ClientCall,
  routing: Routing,
): Promise<QueryRouteResponse> {
  const { caller, namespace, context } = call;
  const key = topicKey(request.topic, namespace);
  const topic = unwrap(await caller.topic(key, operationLimits(caller.clock, context)));
  const brokers = await routeEntries(key, request, call, routing);
  const messageQueues = Array.from({ length: topic.queues }, (_, id) =>
    brokers.map((broker): MessageQueue => ({
      topic: request.topic,
      id,
      permission: topic.permission,
      broker,
      acceptMessageTypes: [...acceptedTypes(topic.type)],
    })),
  ).flat();
  return { status: okStatus, messageQueues };
}

/**
 * Serves QueryAssignment. Every consumer is assigned every broker, with queue id -1, which means any queue. Consumers need no
 * queues of their own, because the leader distributes the messages among them.
 */
export async function queryAssignment(
  request: QueryAssignmentRequest__Output,
  call: ClientCall,
  routing: Routing,
): Promise<QueryAssignmentResponse> {
  const { caller, namespace, context } = call;
  const key = topicKey(request.topic, namespace);
  throwIfRefused(caller.authorize('sub', 'topic', key));
  throwIfRefused(caller.authorize('sub', 'group', groupKey(request.group, namespace)));
  const topic = unwrap(await caller.topic(key, operationLimits(caller.clock, context)));
  if (!isReadable(topic))
    throw new Rejected(
      'topicNotReadable',
      "no readable queue: the topic's permission does not allow reading",
    );
  const assignments = (await routeEntries(key, request, call, routing)).map((broker) => ({
    messageQueue: { topic: request.topic, id: -1, permission: topic.permission, broker },
  }));
  return { status: okStatus, assignments };
}

/** Returns the entries of a topic's route. A client outside the cluster's network gets its own access point instead of the brokers. */
async function routeEntries(
  topic: string,
  { endpoints }: Pick<QueryRouteRequest__Output, 'endpoints'>,
  { caller, clientId, context }: ClientCall,
  { hasTls, accessPoints }: Routing,
): Promise<readonly Broker[]> {
  const external = (await accessPoints?.external(endpoints?.addresses ?? [], clientId, caller.view)) ?? [];
  const brokers = requireBrokers(caller.view, topic);
  const entries = external.map((clientAddress, at) => ({ name: `external-${at}`, clientAddress }));
  return pseudoBrokers(entries.length > 0 ? entries : brokers, { hasTls, ...quirksOfCaller(context) });
}

/**
 * Returns the brokers to list in a topic's route. Throws instead of returning an empty list, because some clients would cache an
 * empty route and others would treat it as an error.
 */
function requireBrokers(view: ClusterView, topic: string): readonly BrokerInfo[] {
  const brokers = advertisedBrokers(view, topic);
  if (brokers.length === 0)
    throw new StatusError({ code: statusCode.HA_NOT_AVAILABLE, message: 'no live broker is known' });
  return brokers;
}
