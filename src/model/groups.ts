import { isDeepStrictEqual } from 'node:util';
import { groupOfRetries } from './resource-key.ts';
import { dataFormats } from './data-formats.ts';
import type { RetryPolicy } from './retry-policy.ts';
import { rowsOf, changedValues, valuesProblem, isWhole, type Setting } from './setting-table.ts';

export type { RetryPolicy };

export const consumeStarts = ['earliest', 'latest'] as const;
/** The position at which a consumer group starts consuming a topic that it has not consumed before. */
export type ConsumeFrom = (typeof consumeStarts)[number];

export interface GroupSettings {
  /** The number of delivery attempts after which a message moves to the dead-letter topic. */
  readonly maxAttempts: number;
  /** The backoff between attempts. RocketMQ push consumers receive this policy from the server and apply it themselves. */
  readonly retry: RetryPolicy;
  readonly consumeFrom: ConsumeFrom;
  /** How long pending dead letters are kept. `Infinity` keeps them forever. @default 30 days */
  readonly deadLetterRetentionMs?: number;
  /**
   * How long the consumer group may have no consumer on a topic before it loses its offsets there. `Infinity` means never.
   * @default the broker's setting
   */
  readonly idleExpiryMs?: number;
  /** If true, the consumers stay connected but receive no messages. @default false */
  readonly paused?: boolean;
  /** The maximum number of deliveries per second to all consumers together, including redeliveries. @default 0, which means no limit */
  readonly maxDeliveryRate?: number;
  /** The maximum number of messages that all consumers together may hold. Waiting retries do not count. @default 0, which means no limit */
  readonly maxInFlight?: number;
}

/** The flag of a setting that limits a consumer group's deliveries. */
export type DeliveryLimit = 'max-delivery-rate' | 'max-in-flight';

export function hasDeliveryLimits({ maxDeliveryRate = 0, maxInFlight = 0 }: GroupSettings): boolean {
  return maxDeliveryRate !== 0 || maxInFlight !== 0;
}

export const defaultDeadLetterRetentionMs = 30 * 24 * 60 * 60_000;

/** A partial update of a consumer group's settings. Omitted settings keep their values, and a duration of 0 restores the default. */
export type GroupSettingsChange = { readonly [Key in keyof GroupSettings]?: GroupSettings[Key] | undefined };

export interface GroupSummary {
  readonly group: string;
  /** False if the consumer group uses the default settings. */
  readonly configured: boolean;
  /** Present only while the consumer group is paused. */
  readonly paused?: boolean | undefined;
  readonly topics: number;
  /**
   * The number of messages that the consumer group has not acknowledged, summed over all queues that it consumes. The count
   * includes the messages that are currently leased to consumers (`leased`), but not the group's own dead letters.
   */
  readonly lag: number;
  readonly leased: number;
  /**
   * The age of the consumer group's oldest unacknowledged message, not counting dead letters. The value is 0 if there is no such
   * message, and undefined if the age is unknown.
   */
  readonly lagMs?: number | undefined;
}

/** The summary of a consumer group as reported by one broker group. The gateway merges the summaries of all broker groups. */
export interface GroupPart extends GroupSummary {
  /**
   * The names of the consumer group's topics that other broker groups also host. Several summaries include such a topic in their
   * `topics` count, so the gateway needs the names to count the topic only once. @default none
   */
  readonly shared?: readonly string[];
}

export interface GroupStatus {
  readonly group: string;
  readonly settings: GroupSettings;
  readonly queues: readonly {
    readonly topic: string;
    readonly queueId: number;
    /** The consumer group has acknowledged every message below this offset, except for messages that retention has deleted. */
    readonly committedOffset: number;
    readonly maxOffset: number;
    /**
     * The number of unacknowledged messages in the queue, including those that consumers hold or that await a retry (`leased`). On
     * the group's own dead-letter topic, it is the number of pending dead letters, which are not part of the group's lag.
     */
    readonly lag: number;
    readonly leased: number;
  }[];
  /** The filters that the consumer group's connected clients use. */
  readonly subscriptions: readonly Subscription[];
  /** The queues in which messages are being retried or are overdue. Undefined if a server runs an older release. */
  readonly stalls?: readonly QueueStall[];
  /** Absent unless a limit pauses the delivery of new messages. */
  readonly limits?: readonly ReachedLimit[];
  /** Absent unless the consumer group needs messages that the archive cannot provide. */
  readonly archiveWaits?: readonly ArchiveWait[];
}

/** A delivered message counts as overdue if its consumer has not acknowledged it within this time. */
export const overdueMs = 30_000;

/**
 * The messages that hold a consumer group back in one queue. `offset` and the fields after it describe the message that blocks
 * the most FIFO messages, or otherwise the oldest one, preferring a message that is being retried.
 */
export interface QueueStall {
  readonly topic: string;
  readonly queueId: number;
  /** The number of unacknowledged messages that were given back, or whose lease expired, at least once. */
  readonly retrying: number;
  /** The number of messages that a consumer has held for at least 30 seconds in their first attempt. */
  readonly overdue: number;
  /** A lower bound for the number of FIFO messages that wait behind a retrying or overdue message of their message group. */
  readonly blocked: number;
  /** The error that a consumer last reported on this queue, or '' if the current leader has received none. */
  readonly error: string;
  readonly offset: number;
  readonly attempt: number;
  /** The client that received the message last, or '' if the message is one of many waiting retries. */
  readonly clientId: string;
  /** The time since the message was last delivered or given back. */
  readonly ageMs: number;
  /** The time until the message may be redelivered. Undefined while a consumer holds it. */
  readonly retryInMs?: number | undefined;
}

/** A limit that keeps a consumer group from receiving the new messages of a queue. */
export interface ReachedLimit {
  readonly topic: string;
  readonly queueId: number;
  /**
   * The limit's configuration key, such as `limits.leasesPerQueue`. A quota's key also stands for the group's share of it. For the
   * group's own limits, it is `max-delivery-rate` or `max-in-flight`.
   * `order.queue` and `order.messageGroups` mean that the messages wait because FIFO queues were added or moved.
   * `move.frozen` means that the topic is frozen while it moves to another broker group.
   */
  readonly key: string;
}

export function withLimits(limits: readonly ReachedLimit[]): Pick<GroupStatus, 'limits'> {
  return limits.length > 0 ? { limits } : {};
}

/** Messages of one queue that a consumer group needs, but that the archive cannot provide. */
export interface ArchiveWait {
  readonly topic: string;
  readonly queueId: number;
  /** The offset of the first such message. */
  readonly offset: number;
  readonly messages: number;
  /** The offset to which a reset must move the queue to give these messages up. */
  readonly resetOffset: number;
  /**
   * `deferred` if the consumers have continued with later messages, `waits` if they will do so unless the archive recovers soon, and
   * `blocks` if the rest of the queue waits until it does.
   */
  readonly state: string;
}

export function withArchiveWaits(archiveWaits: readonly ArchiveWait[]): Pick<GroupStatus, 'archiveWaits'> {
  return archiveWaits.length > 0 ? { archiveWaits } : {};
}

/** Identifies a consumer group's offsets on one topic. */
export interface GroupTopic {
  readonly group: string;
  readonly topic: string;
}

/** A request to reset a consumer group's offsets. */
export interface GroupReset {
  readonly group: string;
  readonly topic: string;
  readonly positions: readonly { readonly queueId: number; readonly queueOffset: number }[];
  /** If true, the broker reports what the reset would change but does not change any offset. */
  readonly dryRun: boolean;
}

/** A consumer group's first unacknowledged offset in a queue, before and after a reset. */
export interface ResetQueue {
  readonly queueId: number;
  readonly before: number;
  readonly after: number;
}

export interface Subscription {
  readonly topic: string;
  /** The normalized filter expression, prefixed with its kind, such as `tag a || b` or `sql price > 20`. */
  readonly filter: string;
  /** A connected client that uses this filter. */
  readonly clientId: string;
}

/** A broker group stops adding clients to a consumer group's description at this many subscriptions, but still lists each filter. */
export const listedSubscriptionsMax = 1000;

/** Returns what an operator must know about a consumer group's classic push consumers, or undefined if none is connected. */
export function classicNotice(subscriptions: readonly Subscription[]): string | undefined {
  return subscriptions.some(({ topic }) => groupOfRetries(topic) !== undefined)
    ? "Classic consumers are connected. They ignore the group's attempts, retry delays, start position and max-in-flight, and its other consumers wait until they stop."
    : undefined;
}

const seconds = [1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200];

/** The settings of a consumer group that was never configured. They match RocketMQ's defaults. */
export const defaultGroupSettings: GroupSettings = {
  maxAttempts: 17,
  retry: { kind: 'list', delaysMs: seconds.map((delay) => delay * 1000) },
  consumeFrom: 'earliest',
};

export function isDefaultRetry(retry: RetryPolicy): boolean {
  return isDeepStrictEqual(retry, defaultGroupSettings.retry);
}

export function changedSettings(settings: GroupSettings, change: GroupSettingsChange): GroupSettings {
  const { maxAttempts, retry, consumeFrom } = settings;
  return { maxAttempts, retry, consumeFrom, ...changedValues(groupSettings, settings, change) };
}

/** Whether the settings include a dead-letter retention, an idle expiry or a pause, which require data format 7. */
export function needsLifecycleFormat({
  deadLetterRetentionMs = 0,
  idleExpiryMs = 0,
  paused = false,
}: GroupSettings): boolean {
  return deadLetterRetentionMs !== 0 || idleExpiryMs !== 0 || paused;
}

/** The upper limits of consumer group settings. */
export const groupLimits = {
  attempts: 1000,
  retryDelays: 100,
  retryDelayMs: 12 * 60 * 60_000,
  multiplier: 100,
  deliveries: 1_000_000_000,
} as const;

/** The flags, resource files, forms, argument checks, validation and audit details of consumer groups are all derived from this table. */
export const groupSettings: readonly Setting<GroupSettings>[] = rowsOf<GroupSettings>({
  maxAttempts: {
    kind: 'count',
    max: groupLimits.attempts,
    default: defaultGroupSettings.maxAttempts,
    isRequired: true,
    flag: 'max-attempts',
    argument: 'n',
    help: 'maximum number of delivery attempts before a message becomes a dead letter',
    label: 'Delivery attempts',
    hint: `1 to ${groupLimits.attempts}. After the last attempt, the message becomes a dead letter.`,
  },
  retry: {
    kind: 'retry',
    default: defaultGroupSettings.retry,
    isRequired: true,
    flag: 'retry',
    argument: 'policy',
    help: 'delays between attempts: a list such as 1s,5s,10s, or a backoff such as 5s..2h*2 (starts at 5s and doubles up to 2h)',
    label: 'Retry delays',
    hint: 'A list such as 1s,5s,10s, whose last delay repeats, or a backoff such as 5s..2h*2. At most 12h each.',
  },
  consumeFrom: {
    kind: 'choice',
    choices: consumeStarts,
    default: defaultGroupSettings.consumeFrom,
    isRequired: true,
    flag: 'consume-from',
    argument: 'where',
    help: 'where the consumer group starts in a topic that it has not consumed before',
    label: 'Start position on a new topic',
  },
  deadLetterRetentionMs: {
    kind: 'period',
    unlimited: 'forever',
    default: 0,
    format: dataFormats.groupLifecycle,
    flag: 'dead-letter-retention',
    argument: 'duration',
    help: 'how long to keep pending dead letters: a duration such as 90d, forever, or default (30d)',
    label: 'Dead-letter retention',
    hint: 'A duration such as 90d, forever, or default (30d). Older dead letters are deleted.',
  },
  idleExpiryMs: {
    kind: 'period',
    unlimited: 'never',
    default: 0,
    format: dataFormats.groupLifecycle,
    flag: 'idle-expiry',
    argument: 'duration',
    help: "delete the group's offsets on a topic after this long without a consumer: a duration such as 7d, never, or default (the broker's setting)",
    label: 'Idle expiry',
    hint: "A duration such as 7d, never, or default (the broker's setting). After this long without a consumer on a topic, the group loses its offsets and its backlog there.",
  },
  maxDeliveryRate: {
    kind: 'limit',
    noun: 'quota',
    default: 0,
    format: dataFormats.deliveryLimits,
    flag: 'max-delivery-rate',
    argument: 'messages',
    help: 'maximum number of deliveries per second to all consumers together; 0 means no limit',
    label: 'Max deliveries per second',
    hint: 'For all consumers together, including redeliveries. 0 = unlimited',
  },
  maxInFlight: {
    kind: 'limit',
    noun: 'in-flight limit',
    default: 0,
    format: dataFormats.deliveryLimits,
    flag: 'max-in-flight',
    argument: 'messages',
    help: 'maximum number of messages that all consumers together may hold, not counting waiting retries; does not apply to classic consumers; 0 means no limit',
    label: 'Max messages in flight',
    hint: 'For all consumers together, except classic ones. Waiting retries do not count. 0 = unlimited',
  },
  paused: {
    kind: 'switch',
    default: false,
    format: dataFormats.groupLifecycle,
    flag: 'paused',
    argument: 'switch',
    help: 'whether the consumers receive no messages',
    label: 'Paused',
  },
});

/** The settings that `flotilla group set` and the dashboard's form offer. Pausing has its own commands and buttons. */
export const editableGroupSettings: readonly Setting<GroupSettings>[] = groupSettings.filter(
  ({ field }) => field !== 'paused',
);

/** Returns why the settings are invalid, or undefined if they are valid. */
export function settingsProblem(settings: GroupSettings): string | undefined {
  return valuesProblem(groupSettings, settings) ?? retryProblem(settings.retry) ?? limitProblem(settings);
}

function limitProblem({ maxDeliveryRate = 0, maxInFlight = 0 }: GroupSettings): string | undefined {
  return Math.max(maxDeliveryRate, maxInFlight) > groupLimits.deliveries
    ? `max-delivery-rate and max-in-flight must be at most ${groupLimits.deliveries}; use 0 for no limit`
    : undefined;
}

function retryProblem(retry: RetryPolicy): string | undefined {
  const delays = retry.kind === 'list' ? retry.delaysMs : [retry.initialMs, retry.maxMs];
  if (delays.length === 0 || delays.length > groupLimits.retryDelays)
    return `a retry policy must have 1 to ${groupLimits.retryDelays} delays`;
  if (!delays.every((delay) => isWhole(delay, 1, groupLimits.retryDelayMs)))
    return `a retry delay must be 1 to ${groupLimits.retryDelayMs} ms`;
  if (retry.kind === 'list') return undefined;
  if (retry.initialMs > retry.maxMs) return 'the initial retry delay must not exceed the maximum delay';
  const isMultiplier = retry.multiplier >= 1 && retry.multiplier <= groupLimits.multiplier;
  return isMultiplier ? undefined : `the multiplier must be 1 to ${groupLimits.multiplier}`;
}

/**
 * Returns an upper bound for a queue's lag, computed from its offsets. This is a fallback for older brokers that do not report
 * lag.
 */
export function maximumLag(queue: { readonly committedOffset: number; readonly maxOffset: number }): number {
  return queue.maxOffset - queue.committedOffset;
}

/** Returns how long to wait before redelivering a message after the given attempt. The first attempt is 1. */
export function retryDelayMs(retry: RetryPolicy, attempt: number): number {
  if (retry.kind === 'list') return retry.delaysMs[Math.min(attempt, retry.delaysMs.length) - 1] ?? 0;
  const { initialMs, maxMs, multiplier } = retry;
  return Math.min(maxMs, Math.floor(initialMs * multiplier ** (attempt - 1)));
}
