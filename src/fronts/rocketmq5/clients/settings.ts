import type { RetryPolicy } from '../../../proto/gen/apache/rocketmq/v2/RetryPolicy.ts';
import type { Settings, Settings__Output } from '../../../proto/gen/apache/rocketmq/v2/Settings.ts';
import type { Subscription } from '../../../proto/gen/apache/rocketmq/v2/Subscription.ts';
import { groupKey, limits, Rejected, topicKey } from '../../../gateway/api.ts';
import { retryFor, type Quirks } from '../quirks.ts';
import { durationMs, toDuration } from '../time.ts';
import type { GroupSettings } from '../../../model/groups.ts';
import type { ClientCall } from '../client-call.ts';
import { throwIfRefused, unwrap } from '../outcomes.ts';
import { filterOf } from '../filter.ts';
import { checkNotLite, isJavaLitePush, liteSettings } from '../lite.ts';

/**
 * Validates the settings that a client sent on its Telemetry stream.
 * @throws Rejected or StatusError if the settings are invalid, or name a topic or consumer group that the caller may not use
 */
export function checkSettings(settings: Settings__Output, { caller, namespace }: ClientCall): void {
  if (!isJavaLitePush(settings)) checkNotLite(settings.clientType);
  const { publishing, subscription } = settings;
  if (publishing)
    for (const topic of publishing.topics)
      throwIfRefused(caller.authorize('pub', 'topic', topicKey(topic, namespace)));
  else if (subscription) {
    throwIfRefused(caller.authorize('sub', 'group', groupKey(subscription.group, namespace)));
    for (const entry of subscription.subscriptions) {
      throwIfRefused(caller.authorize('sub', 'topic', topicKey(entry.topic, namespace)));
      unwrap(caller.checkFilter(filterOf(entry.expression)));
    }
  } else throw new Rejected('badRequest', 'the settings must contain either publishing or subscription');
}

/**
 * Builds the response to a client's settings. The response repeats the client's settings and adds the values that the server
 * decides. Topic and consumer group names keep the client's spelling, because clients copy them from the response.
 *
 * `quirks` holds the workarounds for this client, and `group` holds its consumer group's settings. `isFifo` says whether the
 * client must process each message group sequentially.
 */
export function settingsResponse(
  settings: Settings__Output,
  {
    quirks,
    group,
    isFifo,
  }: { readonly quirks: Quirks; readonly group: GroupSettings; readonly isFifo: boolean },
): Settings {
  const response: Settings = { ...settings, metric: { on: false } };
  if (settings.publishing)
    return {
      ...response,
      backoffPolicy: producerBackoff,
      publishing: {
        topics: settings.publishing.topics,
        maxBodySize: limits.bodyBytes,
        validateMessageType: true,
      },
    };
  if (!settings.subscription) return response;
  return {
    ...response,
    backoffPolicy: retryFor(group, quirks),
    subscription: {
      ...subscriptionResponse(settings, isFifo),
      ...(isJavaLitePush(settings) && liteSettings),
    },
  };
}

/**
 * Builds the subscription settings that the server returns to a consumer. Only a RocketMQ SimpleConsumer may choose its own
 * long-polling timeout. The Python client ignores fractions of a second in that timeout.
 */
function subscriptionResponse({ subscription, clientType }: Settings__Output, isFifo: boolean): Subscription {
  const asked = clientType === 'SIMPLE_CONSUMER' ? durationMs(subscription?.longPollingTimeout) : undefined;
  return {
    ...subscription,
    fifo: isFifo,
    receiveBatchSize: clientType === 'PUSH_CONSUMER' && !isFifo ? limits.pushBatch : limits.receiveBatch,
    longPollingTimeout: toDuration(asked === undefined || asked <= 0 ? limits.pollMs : asked),
  };
}

/** The retry policy for producers. It is exponential, because three of the official clients accept no other kind. */
const producerBackoff: RetryPolicy = {
  maxAttempts: 3,
  exponentialBackoff: { initial: toDuration(10), max: toDuration(1000), multiplier: 2 },
};
