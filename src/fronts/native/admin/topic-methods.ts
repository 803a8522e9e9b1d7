import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import { mapDone, type Outcome } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/gateway.ts';
import { unaryMethod } from '../unary-method.ts';
import { topicFrom, topicMessage, topicUpdateFrom } from '../../../proto/admin-wire.ts';
import type { CreateTopicRequest__Output } from '../../../proto/gen/flotilla/v1/CreateTopicRequest.ts';
import type { DescribeTopicRequest__Output } from '../../../proto/gen/flotilla/v1/DescribeTopicRequest.ts';
import type { DescribeTopicResponse } from '../../../proto/gen/flotilla/v1/DescribeTopicResponse.ts';
import type { ListTopicsRequest__Output } from '../../../proto/gen/flotilla/v1/ListTopicsRequest.ts';
import type { SpreadTopicRequest__Output } from '../../../proto/gen/flotilla/v1/SpreadTopicRequest.ts';
import type { UpdateTopicRequest__Output } from '../../../proto/gen/flotilla/v1/UpdateTopicRequest.ts';
import type { TopicConfig } from '../../../model/topics.ts';

export function topicMethods(gateway: Gateway): UntypedServiceImplementation {
  return {
    // CreateTopic and UpdateTopic check rights before they decode the topic settings, so that FORBIDDEN takes precedence over a
    // decoding error.
    CreateTopic: unaryMethod(
      gateway,
      async (caller, request: CreateTopicRequest__Output, limits) =>
        caller.authorize('admin', 'topic', request.topic?.name ?? '') ??
        topicResponse(await caller.topics.create(topicFrom(request.topic), request.brokerGroups, limits)),
    ),
    UpdateTopic: unaryMethod(
      gateway,
      async (caller, request: UpdateTopicRequest__Output, limits) =>
        caller.authorize('admin', 'topic', request.name) ??
        topicResponse(await caller.topics.update(topicUpdateFrom(request), limits)),
    ),
    SpreadTopic: unaryMethod(gateway, async ({ topics }, request: SpreadTopicRequest__Output, limits) =>
      topicResponse(await topics.spread(request, limits)),
    ),
    DeleteTopic: unaryMethod(gateway, async ({ topics }, { name }: { name: string }, limits) =>
      mapDone(await topics.delete(name, limits), () => ({})),
    ),
    DescribeTopic: unaryMethod<DescribeTopicRequest__Output, DescribeTopicResponse>(
      gateway,
      async ({ topics }, { name, partial }, limits) =>
        mapDone(
          await topics.describe(name, partial, limits),
          ({ value: { config, pending, expired, queues }, missing }) => ({
            topic: topicMessage(config),
            pending,
            expired,
            queues: [...queues],
            missing,
          }),
        ),
    ),
    ListTopics: unaryMethod(gateway, async ({ topics }, { partial }: ListTopicsRequest__Output, limits) =>
      mapDone(await topics.list(partial, limits), ({ value, missing }) => ({
        topics: value.map(topicMessage),
        missing,
      })),
    ),
    TopicTotals: unaryMethod(gateway, async (caller, { brokerGroup }: { brokerGroup: string }, limits) =>
      mapDone(await caller.topics.totals(brokerGroup, limits), (topics) => ({ topics })),
    ),
  };
}

function topicResponse(outcome: Outcome<TopicConfig>): Outcome<object> {
  return mapDone(outcome, (topic) => ({ topic: topicMessage(topic) }));
}
