import { isSubscriptionGroup } from './generated-groups.ts';
import { defaultGroupSettings, isDefaultRetry, retryDelayMs, type RetryPolicy } from './groups.ts';
import type { MessageFields } from './message/decode-message.ts';
import { groupOfDeadLetters, resourceKey, splitKey } from './resource-key.ts';

const queuePrefix = 'queue-';

/** The bits that record how AMQP and STOMP clients have used a topic. They reveal whether an implicit queue is really a queue. */
export const addressUse = {
  /** A sender whose messages reach both the queue and the topic's subscribers. */
  bareSender: 1,
  /** A sender whose messages reach only the queue. */
  queueSender: 2,
  subscriber: 4,
} as const;
export type AddressUse = keyof typeof addressUse;

export interface AddressReport {
  readonly topic: string;
  readonly use: AddressUse;
}

/** Returns the consumer group of a queue. On a dead-letter topic, it is the group whose progress records the handled dead letters. */
export function queueGroup(topic: string): string {
  const { namespace, name } = splitKey(topic);
  return groupOfDeadLetters(topic) ?? resourceKey({ namespace, name: queuePrefix + name });
}

/** Returns the topic of the queue that owns a dead-letter topic, or undefined for any other topic. */
export function queueOfDeadLetters(topic: string): string | undefined {
  const { namespace, name } = splitKey(groupOfDeadLetters(topic) ?? '');
  if (name.startsWith(queuePrefix)) return resourceKey({ namespace, name: name.slice(queuePrefix.length) });
  // The group of the queue `%x` is `queue-%x`, in which the prefix is parsed as a namespace.
  return namespace === queuePrefix ? `%${name}` : undefined;
}

/** Whether the consumer group belongs to a JMS queue or subscription, whose consumers skip expired messages. */
export function isJmsGroup(topic: string, group: string): boolean {
  return group === queueGroup(topic) || isSubscriptionGroup(topic, group);
}

export const defaultImmediateRedeliveries = 3;

/**
 * Returns the default delay after an AMQP or STOMP consumer has failed the given attempt. JMS applications expect a rollback to
 * redeliver at once, so the default retry delays start only after the immediate redeliveries.
 */
export function redeliveryDelayMs(attempt: number, immediateRedeliveries: number): number {
  return attempt <= immediateRedeliveries
    ? 0
    : retryDelayMs(defaultGroupSettings.retry, attempt - immediateRedeliveries);
}

/** Whether immediate redeliveries precede the consumer group's retry delays. */
export function retriesImmediately(
  group: string,
  retry: RetryPolicy,
  queues: readonly { readonly topic: string }[],
): boolean {
  return (
    isDefaultRetry(retry) &&
    queues.some(({ topic }) => groupOfDeadLetters(topic) === undefined && isJmsGroup(topic, group))
  );
}

/** Returns when a message's time to live ends, in ms since 1970. Dead letters have none, so that they can still be inspected. */
export function jmsExpiryOf({ properties, deadLetterTopic }: MessageFields): number | undefined {
  const expiration = deadLetterTopic === undefined ? Number(properties['JMSExpiration'] ?? 0) : 0;
  return Number.isSafeInteger(expiration) && expiration > 0 ? expiration : undefined;
}
