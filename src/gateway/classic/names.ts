import { deadLetterKey, groupOfDeadLetters, groupOfRetries, retryKey } from '../../model/resource-key.ts';
import { groupKey, isSystemGroup, topicKey, writtenName } from '../validate/names.ts';
import { Rejected } from '../validate/rejected.ts';

/** The topic to which classic clients send their message traces. */
export const traceTopic = 'RMQ_SYS_TRACE_TOPIC';
/** The consumer group with which mqadmin and the RocketMQ dashboard read messages. It has no offsets and no members. */
export const toolsGroup = 'TOOLS_CONSUMER';

/** Whether RocketMQ's tools consume with this group. Like `toolsGroup`, such a group has no offsets and no members. */
export function isToolGroup(name: string): boolean {
  return name === toolsGroup || name === '__MONITOR_CONSUMER' || name === 'SELF_TEST_C_GROUP';
}

/** The longest topic name that a classic message can hold, and the longest group name whose retry topic fits in it. */
const topicCharsMax = 127;
const groupCharsMax = topicCharsMax - '%RETRY%'.length;

/**
 * Validates a topic name from a classic client and returns the topic's key. Classic clients put the namespace of a retry or
 * dead-letter topic after the prefix, as in `%RETRY%shop%billing`, whereas the key is `shop%%RETRY%billing`.
 * @throws Rejected
 */
export function classicTopicKey(name: string): string {
  if (name === traceTopic) return name;
  if (name.startsWith('%RETRY%')) return retryKey(classicGroupKey(name.slice('%RETRY%'.length)));
  if (name.startsWith('%DLQ%')) return deadLetterKey(classicGroupKey(name.slice('%DLQ%'.length)));
  if (name.length > topicCharsMax)
    throw new Rejected(
      'topicName',
      `a topic name, including its namespace, must not exceed ${topicCharsMax} characters`,
    );
  return topicKey(writtenName(name), '');
}

/** Returns the name under which classic clients know a topic. */
export function classicTopicName(key: string): string {
  const [retries, deadLetters] = [groupOfRetries(key), groupOfDeadLetters(key)];
  return retries === undefined
    ? deadLetters === undefined
      ? key
      : `%DLQ%${deadLetters}`
    : `%RETRY%${retries}`;
}

/**
 * Validates a consumer group name from a classic client and returns the group's key.
 * @throws Rejected
 */
export function classicGroupKey(name: string): string {
  if (name.length > groupCharsMax)
    throw new Rejected(
      'groupName',
      `a consumer group name, including its namespace, must not exceed ${groupCharsMax} characters`,
    );
  return groupKey(writtenName(name), '');
}

/**
 * Like `classicGroupKey`, but for a request that changes nothing. Tools ask about RocketMQ's system groups, which then appear as
 * unused consumer groups.
 * @throws Rejected
 */
export function queriedGroupKey(name: string): string {
  return isSystemGroup(name) && name.length <= groupCharsMax ? name : classicGroupKey(name);
}

/**
 * Like `classicTopicKey`, but also accepts a system group's retry topic, whose route tools use to find the group's brokers.
 * @throws Rejected
 */
export function routedTopicKey(name: string): string {
  return name.startsWith('%RETRY%')
    ? retryKey(queriedGroupKey(name.slice('%RETRY%'.length)))
    : classicTopicKey(name);
}
