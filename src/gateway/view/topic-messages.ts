import { afterChange, changeBetween } from '../../model/placement-change.ts';
import type { Placement } from '../../model/placement.ts';
import type { Permission, TopicConfig, TopicType } from '../../model/topics.ts';
import type { RouteTopicMessage } from '../../proto/namesrv.ts';
import { sameTopic, type Topics } from './topic-table.ts';

const types: Partial<Record<string, TopicType>> = {
  NORMAL: 'NORMAL',
  FIFO: 'FIFO',
  DELAY: 'DELAY',
  TRANSACTION: 'TRANSACTION',
  PRIORITY: 'PRIORITY',
  MIXED: 'MIXED',
  MIXED_FIFO: 'MIXED_FIFO',
};
const permissions: Partial<Record<string, Permission>> = {
  NONE: 'NONE',
  READ: 'READ',
  WRITE: 'WRITE',
  READ_WRITE: 'READ_WRITE',
};

/**
 * Encodes a topic for a broker's registration with a NameServer, or for a NameServer's update of the cluster view.
 * @param known the topics that the receiver already has. If they include this topic, its placement is omitted or sent as a diff.
 * Pass them only if the receiver supports this compact encoding
 */
export function encodeTopic(topic: TopicConfig, known: readonly Topics[] = []): RouteTopicMessage {
  const { name, type, queues, permission, placement, readQueues } = topic;
  const whole = {
    name,
    type,
    queues,
    permission,
    placement: placement ?? null,
    change: null,
    ...(readQueues !== undefined && { readQueues }),
  };
  if (placement === undefined) return whole;
  if (sameIn(known, topic) !== undefined) return encodeKnownTopic(topic);
  const [base] = placementsIn(known, name);
  const change = base && changeBetween(base, placement);
  return change === undefined ? whole : { ...encodeKnownTopic(topic), change };
}

/** Encodes a topic for a receiver that already has its placement, so only the placement version is sent. */
export function encodeKnownTopic(topic: TopicConfig): RouteTopicMessage {
  const message = encodeTopic(topic);
  if (message.placement === null) return message;
  const { version } = message.placement;
  return {
    ...message,
    placement: { version, groups: [], owners: [], formerOwners: [], home: 0, goal: [] },
  };
}

/**
 * Decodes a topic that `encodeTopic` encoded. If `known` already has an identical topic, that object is returned, so a topic that
 * spans several broker groups is held in memory once. If the sender omitted the placement and `known` lacks it too, the decoded
 * placement has no broker groups. Unknown enum values from a newer sender map to the default.
 */
export function decodeTopic(message: RouteTopicMessage, known: readonly Topics[]): TopicConfig {
  const { name, type, queues, permission, placement, change, readQueues } = message;
  const plain = {
    name,
    type: types[type] ?? 'NORMAL',
    queues,
    permission: permissions[permission] ?? 'READ_WRITE',
    ...(readQueues !== undefined && { readQueues }),
  };
  if (placement === null) return plain;
  const decoded = { ...plain, placement };
  const same = sameIn(known, decoded);
  if (same !== undefined || change === null) return same ?? decoded;
  const base = placementsIn(known, name).find(({ version }) => version === change.baseVersion);
  return base === undefined ? decoded : { ...plain, placement: afterChange(base, change, placement.version) };
}

function sameIn(known: readonly Topics[], topic: TopicConfig): TopicConfig | undefined {
  return known.find((topics) => sameTopic(topic, topics.get(topic.name)))?.get(topic.name);
}

function placementsIn(known: readonly Topics[], name: string): readonly Placement[] {
  return known.flatMap((topics) => topics.get(name)?.placement ?? []);
}
