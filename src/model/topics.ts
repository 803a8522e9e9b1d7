import type { MessageType } from './message/fields.ts';
import { periodProblem } from './periods.ts';
import { sliceCount, topicQueuesMax, type Placement } from './placement.ts';
import type { QueueAlias } from './queue-aliases.ts';

export { topicQueuesMax };

export const topicTypes: readonly TopicType[] = [
  'NORMAL',
  'FIFO',
  'DELAY',
  'TRANSACTION',
  'PRIORITY',
  'MIXED',
  'MIXED_FIFO',
];
export const permissions: readonly Permission[] = ['NONE', 'READ', 'WRITE', 'READ_WRITE'];

/**
 * A topic accepts only messages of its own type, except from classic producers. A MIXED topic accepts normal, delayed and
 * transactional messages. A MIXED_FIFO topic is a FIFO topic that also accepts those three types.
 */
export type TopicType = MessageType | 'MIXED' | 'MIXED_FIFO';
export type Permission = 'NONE' | 'READ' | 'WRITE' | 'READ_WRITE';

/** Whether retention keeps or drops messages that one of the topic's consumer groups has not acknowledged. */
export type Unconsumed = 'keep' | 'drop';

/**
 * Whether the topic's messages are indexed by id and key. Without the index, lookups scan the log. `levels` also indexes the
 * prefixes of keys that are MQTT topic names.
 */
export type TopicIndex = 'on' | 'off' | 'levels';
export const topicIndexes: readonly TopicIndex[] = ['on', 'off', 'levels'];

/** Whether a topic at its backlog limit refuses sends or deletes its oldest messages. */
export type BacklogPolicy = 'refuse' | 'drop-oldest';
export const backlogPolicies: readonly BacklogPolicy[] = ['refuse', 'drop-oldest'];

/** The settings that determine how long a topic keeps messages and how large its backlog may grow. */
export interface TopicRetention {
  /** How long the topic keeps messages, even consumed ones. `Infinity` keeps them forever. @default the broker's retention */
  readonly retentionMs?: number;
  /** The limit on the size of the topic's backlog in each broker group. @default none */
  readonly maxBacklogBytes?: number;
  /** The limit on the number of messages in the topic's backlog in each broker group. @default none */
  readonly maxBacklogMessages?: number;
  /** What happens when the backlog reaches a limit. @default 'refuse' */
  readonly backlogPolicy?: BacklogPolicy;
}

/** A partial update of a topic's retention settings. Omitted settings keep their values, and 0 restores the default. */
export type TopicRetentionChange = {
  readonly [Key in keyof TopicRetention]?: TopicRetention[Key] | undefined;
};

/** A topic's settings. `name` includes the topic's namespace, if it has one, in the form `namespace%topic`. */
export interface TopicConfig extends TopicRetention {
  readonly name: string;
  readonly type: TopicType;
  /**
   * The number of queues that the topic has in each of its broker groups. In a FIFO topic, each queue number is owned by one
   * broker group, and only the owner accepts new messages for it.
   */
  readonly queues: number;
  /** The number of queues including the inherited ones. It is set only in the routes of a broker group that has such queues. */
  readonly readQueues?: number;
  readonly permission: Permission;
  /** Whether retention keeps or drops messages that a consumer group has not acknowledged. @default 'keep' */
  readonly unconsumed?: Unconsumed;
  /** The send quota in messages per second. @default none */
  readonly maxSendRate?: number;
  /** The send quota in bytes per second, measured by the stored size of the messages. @default none */
  readonly maxSendBytes?: number;
  /** Whether the topic's messages are indexed by id and key. @default 'on' */
  readonly index?: TopicIndex;
  /** How the topic is spread across broker groups. Absent if one broker group stores all of the topic's messages. */
  readonly placement?: Placement;
  /** How long the topic may be unused before the broker deletes it. Only STOMP clients can set it, and any update removes it. */
  readonly autoDeleteMs?: number;
}

/** A partial update of a topic's settings. Omitted settings keep their values. */
export interface TopicChange extends TopicRetentionChange {
  readonly name: string;
  /** The topic's type. The only possible change is from NORMAL, DELAY or TRANSACTION to MIXED. */
  readonly type?: TopicType | undefined;
  /** The new number of queues. Queues can only be added, so a number below the current one has no effect. */
  readonly queues?: number | undefined;
  readonly permission?: Permission | undefined;
  readonly unconsumed?: Unconsumed | undefined;
  /** The new send quota in messages per second, or 0 to remove the quota. */
  readonly maxSendRate?: number | undefined;
  /** The new send quota in bytes per second, or 0 to remove the quota. */
  readonly maxSendBytes?: number | undefined;
  readonly index?: TopicIndex | undefined;
}

/** A request to change a topic. */
export type TopicUpdate = TopicChange;

export interface TopicStatus {
  readonly config: TopicConfig;
  /** The number of messages that are delayed or belong to open transactions. */
  readonly pending: number;
  /** The number of stored messages from expired transactions. */
  readonly expired: number;
  readonly queues: readonly {
    readonly queueId: number;
    readonly minOffset: number;
    readonly maxOffset: number;
    /** Present if the queue holds messages that have moved here from other broker groups. */
    readonly aliases?: readonly QueueAlias[];
  }[];
}

/** Message counts, summed over a topic's queues. */
export interface TopicTotal {
  readonly name: string;
  /** The number of messages that the topic has ever stored, including those that retention has deleted. */
  readonly sent: number;
  /** The number of messages that retention has not deleted yet. */
  readonly stored: number;
  /** The number of stored messages that each consumer group has not acknowledged. */
  readonly groups: readonly { readonly group: string; readonly lag: number }[];
}

/**
 * Returns a topic's settings with the change applied. Settings that have their default value are omitted, so that equal settings
 * always serialize to equal bytes.
 */
export function changedTopic(config: TopicConfig, change: TopicChange): TopicConfig {
  const { name } = config;
  const queues = Math.max(config.queues, change.queues ?? 0);
  const permission = change.permission ?? config.permission;
  const unconsumed = change.unconsumed ?? config.unconsumed;
  const maxSendRate = change.maxSendRate ?? config.maxSendRate ?? 0;
  const maxSendBytes = change.maxSendBytes ?? config.maxSendBytes ?? 0;
  return {
    name,
    type: typeAfter(config, change),
    queues,
    permission,
    ...(unconsumed === 'drop' ? { unconsumed } : {}),
    ...(maxSendRate > 0 ? { maxSendRate } : {}),
    ...(maxSendBytes > 0 ? { maxSendBytes } : {}),
    ...indexOf(change.index ?? config.index),
    ...retentionOf(config, change),
    ...placementOf(config),
    ...autoDeleteOf(config),
  };
}

export function permanentTopic({ autoDeleteMs: _autoDeleteMs, ...config }: TopicConfig): TopicConfig {
  return config;
}

export function autoDeleteOf({
  autoDeleteMs,
}: {
  readonly autoDeleteMs?: number | undefined;
}): Pick<TopicConfig, 'autoDeleteMs'> {
  return autoDeleteMs === undefined ? {} : { autoDeleteMs };
}

/** Returns the retention settings that differ from their defaults after the change. */
export function retentionOf(config: TopicRetentionChange, change: TopicRetentionChange = {}): TopicRetention {
  const settings: { -readonly [Key in keyof TopicRetention]: TopicRetention[Key] } = {};
  for (const key of ['retentionMs', 'maxBacklogBytes', 'maxBacklogMessages'] as const) {
    const value = change[key] ?? config[key] ?? 0;
    if (value !== 0) settings[key] = value;
  }
  const backlogPolicy = change.backlogPolicy ?? config.backlogPolicy ?? 'refuse';
  if (backlogPolicy !== 'refuse') settings.backlogPolicy = backlogPolicy;
  return settings;
}

/** Whether the settings or the change specify a retention setting, which requires data format 7. */
export function namesRetention(settings: TopicRetentionChange): boolean {
  const { retentionMs, maxBacklogBytes, maxBacklogMessages, backlogPolicy } = settings;
  return (retentionMs ?? maxBacklogBytes ?? maxBacklogMessages ?? backlogPolicy) !== undefined;
}

/** Returns why the retention settings are invalid, or undefined if they are valid. */
export function retentionProblem(settings: TopicRetentionChange): string | undefined {
  const { retentionMs, maxBacklogBytes = 0, maxBacklogMessages = 0 } = settings;
  const wrong = [maxBacklogBytes, maxBacklogMessages].find(
    (limit) => !Number.isSafeInteger(limit) || limit < 0,
  );
  return wrong === undefined
    ? periodProblem('retention', retentionMs)
    : `${wrong} is not a valid backlog limit; use a whole number, or 0 for no limit`;
}

function typeAfter(config: TopicConfig, change: TopicChange): TopicType {
  return change.type ?? config.type;
}

const mixedTypes: readonly MessageType[] = ['NORMAL', 'DELAY', 'TRANSACTION'];
const mixedFifoTypes: readonly MessageType[] = [...mixedTypes, 'FIFO'];

/** Returns the types of message that a topic of this type accepts. */
export function acceptedTypes(type: TopicType): readonly MessageType[] {
  if (type === 'MIXED_FIFO') return mixedFifoTypes;
  return type === 'MIXED' ? mixedTypes : [type];
}

/** Whether a topic of this type accepts messages of the given type. */
export function accepts(type: TopicType, message: MessageType): boolean {
  return acceptedTypes(type).includes(message);
}

/** Whether an update may set the type `wanted` on a topic of this type. */
export function canBecome(type: TopicType, wanted: TopicType): boolean {
  return type === wanted || (wanted === 'MIXED' && mixedTypes.some((mixed) => mixed === type));
}

/** Whether a topic of this type delivers each message group in order. Comments call every such topic a FIFO topic. */
export function isOrdered(type: TopicType): boolean {
  return type === 'FIFO' || type === 'MIXED_FIFO';
}

/** Returns the number of slices that the topic has when it is spread across broker groups. */
export function slicesOf({ type, queues }: Pick<TopicConfig, 'type' | 'queues'>): number {
  return isOrdered(type) ? queues : sliceCount;
}

/**
 * Returns whether the topic is a FIFO topic that spans several broker groups. In such a topic, each queue number is owned by one
 * broker group, and only the owner accepts new messages for it.
 */
export function isSharedInOrder({ type, placement }: Pick<TopicConfig, 'type' | 'placement'>): boolean {
  return isOrdered(type) && placement !== undefined && placement.groups.length > 1;
}

/**
 * Checks whether a FIFO topic that spans several broker groups can grow to `wanted` queues. Returns an error message if it
 * cannot, and undefined if it can.
 *
 * The new queue count must be a multiple of the old count. Each new queue then inherits its message groups from exactly one old
 * queue, its parent. To preserve order, consumers of the new queue wait only until the parent is consumed. Likewise, only the
 * parent's broker group is checked for duplicates.
 */
export function growthProblem(
  { name, queues }: Pick<TopicConfig, 'name' | 'queues'>,
  wanted: number,
): string | undefined {
  if (wanted % queues === 0) return undefined;
  const next = Math.ceil(wanted / queues) * queues;
  const hint = next <= topicQueuesMax ? `such as ${next}` : `up to ${topicQueuesMax}`;
  return `topic ${name} is a FIFO topic that spans broker groups, so its queue count can only grow to a multiple of ${queues}, ${hint}`;
}

function indexOf(index: TopicIndex | undefined): Pick<TopicConfig, 'index'> {
  return index === undefined || index === 'on' ? {} : { index };
}

export function placementOf({ placement }: TopicConfig): Pick<TopicConfig, 'placement'> {
  return placement === undefined ? {} : { placement };
}

/** The changes between two versions of a broker group's topics. */
export interface TopicsDelta {
  readonly fromVersion: number;
  readonly version: number;
  /** The topics that were created or changed. */
  readonly topics: readonly TopicConfig[];
  readonly removedTopics: readonly string[];
}
