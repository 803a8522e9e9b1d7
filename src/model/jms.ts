import { isSubscriptionGroup } from './generated-groups.ts';
import { isDefaultRetry, type RetryPolicy } from './groups.ts';
import type { MessageFields } from './message/decode-message.ts';
import { groupOfDeadLetters, resourceKey, splitKey } from './resource-key.ts';

const queuePrefix = 'queue-';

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

/** Whether the consumer group's retry delays apply only to repeatedly released messages, and not after a rollback or failure. */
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
