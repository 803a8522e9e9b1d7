import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import type { StoredMessage } from '../../model/message/stored-message.ts';
import { groupOfQueue } from '../../model/placement.ts';
import type { QueuePicture, RoutedTopic, TopicDetails, TopicList, TopicPicture } from '../model.ts';
import type { ClusterLink } from './cluster-link.ts';
import { configIn, newestTopics, placementPicture } from './placements.ts';
import type { BytesOf } from './topic-sizes.ts';
import type { SharedTraffic } from './traffic.ts';
import { mapRows } from './rows.ts';

/**
 * Lists the topics that the visitor may see. A topic's message counts and rates are unknown if no leader that hosts the topic
 * responds.
 */
export async function readTopics(link: ClusterLink): Promise<TopicList> {
  const { groups } = await link.status();
  requireBrokers(groups);
  const [traffic, bytesOf] = await Promise.all([link.traffic(groups), link.sizes(groups)]);
  return {
    topics: await mapRows(newestTopics(groups), (config) => pictureOf(config, groups, traffic, bytesOf)),
    silent: groups.filter((group) => group.hasUnknownTopics === true).map(({ name }) => name),
  };
}

/**
 * Throws if no broker has registered yet, because an empty list of topics or consumer groups would then be misleading.
 * @throws FlotillaError NO_LEADER
 */
export function requireBrokers(groups: readonly BrokerGroupInfo[]): void {
  if (groups.length === 0) throw new FlotillaError('NO_LEADER', 'no brokers have registered yet');
}

function pictureOf(
  config: RoutedTopic,
  groups: readonly BrokerGroupInfo[],
  { topics, silent }: SharedTraffic,
  bytesOf: BytesOf,
): TopicPicture {
  const { name, placement } = config;
  const brokerGroups = groups
    .filter((group) => group.topics.has(name) || placement?.groups.includes(group.name) === true)
    .map((group) => group.name);
  const sizes = brokerGroups.flatMap((group) => bytesOf(name, group) ?? []);
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  return {
    config,
    size: sizes.length === 0 ? undefined : { bytes, isLowerBound: sizes.length < brokerGroups.length },
    brokerGroups,
    silent: brokerGroups.filter((group) => silent.includes(group)),
    traffic: topics.get(name),
  };
}

/** Reads the data for a topic's page. @throws FlotillaError TOPIC_NOT_FOUND */
export async function readTopic(link: ClusterLink, name: string): Promise<TopicDetails> {
  const { groups } = await link.status();
  const config = findTopic(groups, name);
  const missing: string[] = [];
  const [bytesOf, traffic, status] = await Promise.all([
    link.sizes(groups),
    link.traffic(groups),
    link.cluster.describeTopic(name, (names) => void missing.push(...names)).catch(() => undefined),
  ]);
  const picture = pictureOf(config, groups, traffic, bytesOf);
  const oldest = { isForbidden: false };
  const times = await link.oldestTimes.of(name, status?.queues ?? [], ({ queueId, minOffset }) =>
    storedAt(link, groups, { topic: name, queueId, offset: minOffset }, () => (oldest.isForbidden = true)),
  );
  const queues = status?.queues.map((queue, at): QueuePicture => ({
    ...queue,
    brokerGroup: holderOf(groups, { topic: name, queueId: queue.queueId })?.name,
    oldestAtMs: times[at],
  }));
  return {
    ...picture,
    settings: status?.config,
    silent: [...new Set([...picture.silent, ...missing])],
    placement: config.placement && placementPicture(config.placement, groups),
    queues,
    isOldestForbidden: oldest.isForbidden,
    pending: status?.pending,
  };
}

/**
 * Finds a topic in the cluster view.
 * @throws FlotillaError TOPIC_NOT_FOUND, or NO_LEADER if the topic may exist in an unresponsive broker group
 */
export function findTopic(groups: readonly BrokerGroupInfo[], name: string): RoutedTopic {
  const config = configIn(groups, name);
  requireBrokers(groups);
  const silent = groups.filter((group) => group.hasUnknownTopics === true).map((group) => group.name);
  if (config === undefined && silent.length > 0)
    throw new FlotillaError(
      'NO_LEADER',
      `cannot determine whether topic "${name}" exists, because the leader of ${silent.join(', ')} has not responded`,
    );
  if (config === undefined)
    throw new FlotillaError('TOPIC_NOT_FOUND', `topic "${name}" does not exist, or you have no access to it`);
  return config;
}

interface QueuePlace {
  readonly topic: string;
  readonly queueId: number;
}

/** Returns the broker group that hosts the queue. */
function holderOf(
  groups: readonly BrokerGroupInfo[],
  { topic, queueId }: QueuePlace,
): BrokerGroupInfo | undefined {
  const placement = configIn(groups, topic)?.placement;
  const holder = placement && groupOfQueue(placement, queueId);
  return groups.find(({ name, topics }) => (holder === undefined ? topics.has(topic) : name === holder));
}

/**
 * Returns the time at which the message at a queue offset was stored, as Unix time in milliseconds. Reads from the leader of the
 * queue's broker group, or from another live broker if the leader is down. Returns undefined if the read fails.
 */
export async function storedAt(
  link: ClusterLink,
  groups: readonly BrokerGroupInfo[],
  place: QueuePlace & { readonly offset: number },
  onForbidden?: () => void,
): Promise<number | undefined> {
  return (await messageAt(link, groups, place, onForbidden))?.storeTimestamp;
}

/** Reads the message at a queue offset. Returns undefined if it is unavailable, or if the visitor may not read it. */
export async function messageAt(
  link: ClusterLink,
  groups: readonly BrokerGroupInfo[],
  { topic, queueId, offset }: QueuePlace & { readonly offset: number },
  onForbidden?: () => void,
): Promise<StoredMessage | undefined> {
  const { brokers = [], leader } = holderOf(groups, { topic, queueId }) ?? {};
  const live = brokers.filter((broker) => broker.live);
  const best = live.find(({ name }) => name === leader) ?? live[0];
  if (best === undefined) return undefined;
  const found = await link.ask(best.clientAddress, (broker) =>
    broker.readQueue(topic, queueId, { offset, maxMessages: 1 }).catch((error: unknown) => {
      if (FlotillaError.is(error, 'FORBIDDEN')) onForbidden?.();
      return undefined;
    }),
  );
  return found?.[0];
}
