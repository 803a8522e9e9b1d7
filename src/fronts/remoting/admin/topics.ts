/** Lists topics, and reports their settings and offsets. */
import { classicTopicKey, classicTopicName, traceTopic } from '../../../gateway/api.ts';
import { groupOfRetries, retryKey } from '../../../model/resource-key.ts';
import type { TopicConfig, TopicType } from '../../../model/topics.ts';
import { permissions } from '../../../proto/remoting/codes.ts';
import { QueueMap } from '../../../proto/remoting/fastjson.ts';
import { optionalText, requiredText } from '../../../proto/remoting/fields.ts';
import { adminLimits, type BrokerCall, type Call } from '../call.ts';
import { jsonResponse, unwrap, type Response } from '../response.ts';
import { dataVersion, messageQueue } from './requests.ts';

/**
 * Serves GET_ALL_TOPIC_LIST_FROM_NAMESERVER and GET_TOPICS_BY_CLUSTER. Tools discover consumer groups by their retry topics, so
 * the list has one for every consumer group. Broker groups without a leader are skipped.
 */
export async function getTopicList({ command, caller }: Call): Promise<Response> {
  const { clusterName } = caller.view;
  if ((optionalText(command.fields, 'cluster') ?? clusterName) !== clusterName)
    return jsonResponse({ topicList: [] });
  const limits = adminLimits(caller.clock);
  const [topics, groups] = await Promise.all([
    caller.topics.list(true, limits),
    caller.groups.list(true, limits),
  ]);
  const keys = new Set([
    ...unwrap(topics).value.map(({ name }) => name),
    ...unwrap(groups).value.map(({ group }) => retryKey(group)),
  ]);
  return jsonResponse({ topicList: [...keys].map((key) => classicTopicName(key)) });
}

/** Serves GET_SYSTEM_TOPIC_LIST_FROM_NS and GET_SYSTEM_TOPIC_LIST_FROM_BROKER. Tools use the list only to classify topics. */
export function getSystemTopics(): Response {
  return jsonResponse({ topicList: [traceTopic] });
}

/** Serves GET_ALL_TOPIC_CONFIG. */
export async function getTopicConfigs({ caller, brokerGroup }: BrokerCall): Promise<Response> {
  const limits = adminLimits(caller.clock);
  const [all, own] = await Promise.all([
    caller.topics.list(true, limits),
    caller.topics.totals(brokerGroup, limits),
  ]);
  const names = new Set(unwrap(own).value.map(({ name }) => name));
  const configs = unwrap(all).value.filter(({ name }) => names.has(name));
  return jsonResponse({
    dataVersion,
    topicConfigTable: Object.fromEntries(
      configs.map((config) => [classicTopicName(config.name), classicConfig(config)]),
    ),
  });
}

/** Serves GET_TOPIC_CONFIG. */
export async function getTopicConfig({ command, caller, classic }: BrokerCall): Promise<Response> {
  const name = classicTopicKey(requiredText(command.fields, 'topic'));
  const limits = adminLimits(caller.clock);
  const { length: queues } = unwrap(await classic.lookups.queues({ topic: name }, limits));
  // A retry topic has a route before it exists.
  if (groupOfRetries(name) !== undefined)
    return jsonResponse(classicConfig({ name, type: 'MIXED', queues, permission: 'READ_WRITE' }));
  return jsonResponse(classicConfig(unwrap(await caller.topics.describe(name, true, limits)).value.config));
}

/** Tools create a MIXED topic by asking for NORMAL, and the RocketMQ dashboard has no filter that shows mixed topics. */
export function displayedType(type: TopicType): TopicType {
  if (type === 'MIXED_FIFO') return 'FIFO';
  return type === 'MIXED' ? 'NORMAL' : type;
}

function classicConfig({ name, type, queues, permission }: TopicConfig): object {
  return {
    attributes: { 'message.type': displayedType(type) },
    order: false,
    perm:
      (permission.startsWith('READ') ? permissions.read : 0) |
      (permission.endsWith('WRITE') ? permissions.write : 0),
    readQueueNums: queues,
    topicFilterType: 'SINGLE_TAG',
    topicName: classicTopicName(name),
    topicSysFlag: 0,
    writeQueueNums: queues,
  };
}

/**
 * Serves GET_TOPIC_STATS_INFO. Tools merge the tables of all names in a route by queue, and add up the rates. The queues therefore
 * carry the broker group's name even at an alias, and the rate counts only what this broker stored as the leader.
 */
export async function getTopicStats(call: BrokerCall): Promise<Response> {
  const topic = classicTopicKey(requiredText(call.command.fields, 'topic'));
  const queues = unwrap(
    await call.classic.lookups.queues({ topic, hasTimes: true }, adminLimits(call.caller.clock)),
  );
  const growths = await call.front.statistics?.growths({ of: 'topic', topic, field: 'messages' });
  return jsonResponse({
    offsetTable: new QueueMap(
      queues.map(({ queue, minOffset, maxOffset, lastMs }) => [
        messageQueue(call, { topic, queue }),
        { lastUpdateTimestamp: lastMs, maxOffset, minOffset },
      ]),
    ),
    topicPutTps: growths?.minute.perSecond ?? 0,
  });
}
