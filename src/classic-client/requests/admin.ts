/** Administrative requests to a broker. Each response covers only that broker's group. */
import { z } from 'zod';
import { permissions, requestCodes, responseCodes } from '../../proto/remoting/codes.ts';
import { type MessageQueue, parseFastjson } from '../../proto/remoting/fastjson.ts';
import {
  bodyOf,
  type ClassicRequest,
  jsonBody,
  mapOf,
  noResult,
  orUndefined,
  queueSchema,
  typedRequest,
} from '../request.ts';

const topicConfigSchema = z.object({
  topicName: z.string(),
  readQueueNums: z.int(),
  writeQueueNums: z.int(),
  perm: z.int(),
  order: z.boolean().default(false),
  topicFilterType: z.string().default('SINGLE_TAG'),
  topicSysFlag: z.int().default(0),
  /** For example, `message.type`. RocketMQ 4 has no attributes. */
  attributes: z.record(z.string(), z.string()).default({}),
});

const groupConfigSchema = z.object({
  groupName: z.string(),
  consumeEnable: z.boolean().default(true),
  consumeBroadcastEnable: z.boolean().default(true),
  consumeMessageOrderly: z.boolean().default(false),
  retryQueueNums: z.int().default(1),
  retryMaxTimes: z.int().default(16),
});

const queueStatsSchema = z.object({ minOffset: z.int(), maxOffset: z.int(), lastUpdateTimestamp: z.int() });
const queueProgressSchema = z.object({
  brokerOffset: z.int(),
  consumerOffset: z.int(),
  lastTimestamp: z.int(),
});
const clientSchema = z.object({ clientId: z.string(), language: z.string(), version: z.int() });
const producerSchema = clientSchema.extend({ remoteIP: z.string() });

const consumersSchema = z.object({
  connectionSet: z.array(clientSchema.extend({ clientAddr: z.string() })),
  consumeType: z.string().optional(),
  messageModel: z.string().optional(),
  consumeFromWhere: z.string().optional(),
  subscriptionTable: mapOf(
    z.string(),
    z.object({ subString: z.string(), expressionType: z.string().default('TAG') }),
  ),
});

export type TopicConfig = z.infer<typeof topicConfigSchema>;
export type GroupConfig = z.infer<typeof groupConfigSchema>;
export type QueueStats = MessageQueue & z.infer<typeof queueStatsSchema>;
export type QueueProgress = MessageQueue & z.infer<typeof queueProgressSchema>;
export type ConsumerConnections = z.infer<typeof consumersSchema>;
export type ProducerConnection = z.infer<typeof producerSchema>;

/** Creates or updates a topic. By default, the topic is readable and writable, and keeps its attributes. */
export function createTopic(
  config: Pick<TopicConfig, 'topicName' | 'readQueueNums' | 'writeQueueNums'> & Partial<TopicConfig>,
): ClassicRequest<void> {
  const attributes = Object.entries(config.attributes ?? {}).map(([name, value]) => `+${name}=${value}`);
  const fields = {
    topic: config.topicName,
    defaultTopic: 'TBW102',
    readQueueNums: config.readQueueNums,
    writeQueueNums: config.writeQueueNums,
    perm: config.perm ?? permissions.read | permissions.write,
    topicFilterType: config.topicFilterType ?? 'SINGLE_TAG',
    topicSysFlag: config.topicSysFlag ?? 0,
    order: config.order ?? false,
    attributes: attributes.length === 0 ? undefined : attributes.join(','),
  };
  return typedRequest(requestCodes.updateAndCreateTopic, fields, noResult);
}

export function listTopicConfigs(): ClassicRequest<TopicConfig[]> {
  const schema = z.object({ topicConfigTable: mapOf(z.string(), topicConfigSchema) });
  return typedRequest(
    requestCodes.getAllTopicConfig,
    {},
    bodyOf(schema.transform((body) => [...body.topicConfigTable.values()])),
  );
}

/** Returns undefined if the topic does not exist. RocketMQ 4 does not support this request; use `listTopicConfigs`. */
export function getTopicConfig(topic: string): ClassicRequest<TopicConfig | undefined> {
  return orUndefined(
    responseCodes.topicNotExist,
    typedRequest(requestCodes.getTopicConfig, { topic }, bodyOf(topicConfigSchema)),
  );
}

/** Creates a consumer group with the default settings, or resets an existing group's settings. */
export function createGroup(groupName: string): ClassicRequest<void> {
  const body = jsonBody(groupConfigSchema.parse({ groupName }));
  return typedRequest(requestCodes.updateAndCreateSubscriptionGroup, {}, noResult, body);
}

export function listGroupConfigs(): ClassicRequest<GroupConfig[]> {
  const schema = z.object({ subscriptionGroupTable: mapOf(z.string(), groupConfigSchema) });
  return typedRequest(
    requestCodes.getAllSubscriptionGroupConfig,
    {},
    bodyOf(schema.transform((body) => [...body.subscriptionGroupTable.values()])),
  );
}

export function getTopicStats(topic: string): ClassicRequest<QueueStats[]> {
  return typedRequest(requestCodes.getTopicStatsInfo, { topic }, bodyOf(offsetTable(queueStatsSchema)));
}

/** Without a topic, returns the progress of the group in all of its topics. */
export function getConsumeStats(consumerGroup: string, topic?: string): ClassicRequest<QueueProgress[]> {
  return typedRequest(
    requestCodes.getConsumeStats,
    { consumerGroup, topic },
    bodyOf(offsetTable(queueProgressSchema)),
  );
}

/** Returns undefined if no consumer of the group is connected. */
export function getConsumerConnections(
  consumerGroup: string,
): ClassicRequest<ConsumerConnections | undefined> {
  return orUndefined(
    responseCodes.consumerNotOnline,
    typedRequest(requestCodes.getConsumerConnectionList, { consumerGroup }, bodyOf(consumersSchema)),
  );
}

/** Returns the connected producers by producer group. */
export function getProducerConnections(): ClassicRequest<Map<string, ProducerConnection[]>> {
  const schema = z.object({ data: mapOf(z.string(), z.array(producerSchema)) });
  return typedRequest(requestCodes.getAllProducerInfo, {}, bodyOf(schema.transform((body) => body.data)));
}

export function listGroupsOfTopic(topic: string): ClassicRequest<string[]> {
  const schema = z.object({ groupList: z.array(z.string()) });
  return typedRequest(
    requestCodes.queryTopicConsumeByWho,
    { topic },
    bodyOf(schema.transform((body) => body.groupList)),
  );
}

export function getRuntimeInfo(): ClassicRequest<Map<string, string>> {
  const schema = z.object({ table: mapOf(z.string(), z.coerce.string()) });
  return typedRequest(requestCodes.getBrokerRuntimeInfo, {}, bodyOf(schema.transform((body) => body.table)));
}

export function getBrokerConfig(): ClassicRequest<Map<string, string>> {
  return typedRequest(requestCodes.getBrokerConfig, {}, ({ body }) => {
    const lines = body.toString().matchAll(/^(\w+)=(.*)$/gm);
    return new Map(Array.from(lines, ([, name = '', value = '']) => [name, value]));
  });
}

/** Flattens a table whose keys are queues, and sorts it by topic, broker name and queue id. */
function offsetTable<Row extends object>(row: z.ZodType<Row>): z.ZodType<(MessageQueue & Row)[]> {
  const queue = z
    .string()
    .transform((key) => parseFastjson(key))
    .pipe(queueSchema);
  return z
    .object({ offsetTable: mapOf(queue, row) })
    .transform((body) =>
      [...body.offsetTable].map(([key, value]) => Object.assign(key, value)).sort(compareQueues),
    );
}

/** Compares names by code unit, as RocketMQ's clients do. */
function compareQueues(a: MessageQueue, b: MessageQueue): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  if (a.brokerName !== b.brokerName) return a.brokerName < b.brokerName ? -1 : 1;
  return a.queueId - b.queueId;
}
