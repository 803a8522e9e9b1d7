import {
  listGroupConfigs,
  listGroupsOfTopic,
  listTopicConfigs,
  type GroupConfig,
  type TopicConfig,
} from '../../classic-client/requests/admin.ts';
import type { MessageQueue } from '../../proto/remoting/fastjson.ts';
import { inParallel } from './lists.ts';
import type { SourceCluster } from './source.ts';

/** The RocketMQ consumer group whose offsets record what has been forwarded since the switch. */
export const progressGroup = 'flotilla-migrate';

export interface SourceTopic {
  readonly name: string;
  /** The topic's settings on each of its brokers. */
  readonly configs: ReadonlyMap<string, TopicConfig>;
  /** The queues, sorted by broker name and id. */
  readonly queues: readonly MessageQueue[];
}

/** What the RocketMQ cluster contains. */
export interface Inventory {
  /** All topics, including system, retry and dead-letter topics. */
  readonly topics: ReadonlyMap<string, SourceTopic>;
  /** The application topics, sorted by name, with the consumer groups of each. */
  readonly groupsByTopic: ReadonlyMap<string, readonly string[]>;
  readonly groupConfigs: readonly GroupConfig[];
}

const systemTopic =
  /^(?:%RETRY%|%DLQ%|%LMQ%|rmq_sys_|RMQ_SYS_)|_REPLY_TOPIC$|^(?:TBW102|SCHEDULE_TOPIC_XXXX|BenchmarkTest|SELF_TEST_TOPIC|OFFSET_MOVED_EVENT|TRANS_CHECK_MAX_TIME_TOPIC|CHECKPOINT_TOPIC|DefaultHeartBeatSyncerTopic)$/;
const systemGroup =
  /^(?:CID_RMQ_SYS_|CID_ONSAPI_)|^(?:TOOLS_CONSUMER|FILTERSRV_CONSUMER|SELF_TEST_C_GROUP|__MONITOR_CONSUMER)$/;

export async function takeInventory(source: SourceCluster): Promise<Inventory> {
  const { brokerNames } = source;
  const topics = await topicsOf(source);
  // Brokers register a topic under their own name, and one under the name of their cluster.
  const own = new Set([...source.brokers].flatMap(([name, { cluster }]) => [name, cluster]));
  const names = [...topics.keys()].filter((name) => !systemTopic.test(name) && !own.has(name)).toSorted();
  const groupsByTopic = await inParallel(names, async (name) => {
    const brokers = [...(topics.get(name)?.configs.keys() ?? [])];
    const lists = await inParallel(brokers, (broker) => source.call(broker, listGroupsOfTopic(name)));
    return [name, [...new Set(lists.flat())].filter((group) => !systemGroup.test(group)).toSorted()] as const;
  });
  const groupConfigs = await inParallel(brokerNames, (broker) => source.call(broker, listGroupConfigs()));
  return { topics, groupsByTopic: new Map(groupsByTopic), groupConfigs: groupConfigs.flat() };
}

async function topicsOf(source: SourceCluster): Promise<Map<string, SourceTopic>> {
  const topics = new Map<
    string,
    { name: string; configs: Map<string, TopicConfig>; queues: MessageQueue[] }
  >();
  for (const brokerName of source.brokerNames)
    for (const config of await source.call(brokerName, listTopicConfigs())) {
      const name = config.topicName;
      const topic = topics.get(name) ?? { name, configs: new Map<string, TopicConfig>(), queues: [] };
      topics.set(name, topic);
      topic.configs.set(brokerName, config);
      for (let queueId = 0; queueId < config.readQueueNums; queueId++)
        topic.queues.push({ topic: name, brokerName, queueId });
    }
  return topics;
}
