import { isSubscriptionGroup } from '../../model/generated-groups.ts';
import { addressUse } from '../../model/jms.ts';
import type { TopicState } from './topics.ts';

const { bareSender, queueSender, subscriber } = addressUse;

/** Whether the consumer group receives all messages of the topic's JMS queue. Subscriptions skip those of a `queueSender`. */
export function receivesQueue({ config, addressUses }: TopicState, group: string): boolean {
  return (addressUses & queueSender) === 0 || !isSubscriptionGroup(config.name, group);
}

/** Whether a consumer group other than the implicit queue receives that queue's messages. */
export function hasOtherGroups(topic: TopicState): boolean {
  for (const group of topic.groups.keys())
    if (group !== topic.implicitGroup && receivesQueue(topic, group)) return true;
  return false;
}

/**
 * Whether the consumer group is an implicit queue whose messages others receive. Its senders may never have meant a queue, so its
 * backlog must not fill the disk, refuse sends or raise a lag alert.
 */
export function isOptionalQueue(topic: TopicState, group: string): boolean {
  if (group !== topic.implicitGroup) return false;
  // MQTT subscribers do not report themselves, but their topic exists only for them.
  const uses = topic.addressUses | (topic.config.index === 'levels' ? subscriber : 0);
  return uses === (bareSender | subscriber) || hasOtherGroups(topic);
}
