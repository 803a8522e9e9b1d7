import { combined, type TrafficMeasure } from '../../model/history.ts';
import { countsAsLag, groupOfDeadLetters, groupOfRetries } from '../../model/resource-key.ts';
import { unacknowledged } from '../../store/queues/backlog.ts';
import type { QueueIndex } from '../../store/sources.ts';
import type { TopicState } from '../../store/topics/topics.ts';
import type { QueueProgress } from '../../store/consumers/progress.ts';

export type TrafficValues = Record<TrafficMeasure, number>;
type GroupValues = Pick<TrafficValues, 'consumed' | 'redelivered' | 'lag'>;

/**
 * After this many backlogs of one topic, an idle consumer group with at most their average lag counts only toward the sums. The
 * history has no room for it, and listing thousands of abandoned consumer groups would block the event loop.
 */
export const backlogsPerTopic = 2048;

/** A consumer group's backlog on one topic. */
export interface Backlog {
  readonly topic: TopicState;
  readonly group: string;
  readonly lag: number;
}

function zero(): TrafficValues {
  return { sent: 0, consumed: 0, redelivered: 0, deadLettered: 0, lag: 0, lagSeconds: 0 };
}

/** Returns the key of a consumer group's backlog on a topic. Names cannot contain spaces. */
export function backlogKey(topic: string, group: string): string {
  return `${topic} ${group}`;
}

export function splitBacklogKey(key: string): { readonly topic: string; readonly group: string } {
  const [topic = '', group = ''] = key.split(' ');
  return { topic, group };
}

/**
 * Collects the rates and lag of one interval from a replica's state. It lists only the topics and consumer groups that were active
 * or have a backlog, so idle ones cost no memory.
 */
export class TrafficSample {
  readonly total: TrafficValues = zero();
  readonly topics = new Map<string, TrafficValues>();
  readonly groups = new Map<string, TrafficValues>();
  /** The backlogs by `backlogKey`. */
  readonly backlogs = new Map<string, Backlog>();
  readonly #queues: QueueIndex;
  readonly #seconds: number;
  readonly #hasHistory: (topic: string, group: string) => boolean;

  /** @param seconds the length of the interval */
  constructor(
    queues: QueueIndex,
    seconds: number,
    hasHistory: (topic: string, group: string) => boolean = () => false,
  ) {
    this.#hasHistory = hasHistory;
    this.#queues = queues;
    this.#seconds = seconds;
  }

  /** Adds a topic and its consumer groups to the sample, and resets their activity counters. */
  take(topic: TopicState): void {
    const { name } = topic.config;
    const sent = topic.recentlyStored / this.#seconds;
    topic.recentlyStored = 0;
    if (topic.deleted) return;
    const owner = groupOfDeadLetters(name) ?? groupOfRetries(name);
    if (sent > 0) this.#addStored(name, sent, owner);
    this.#takeGroups(topic, owner === undefined ? sent : 0);
  }

  #takeGroups(topic: TopicState, sent: number): void {
    const { name } = topic.config;
    let [listed, listedLag, omittedLag] = [0, 0, 0];
    for (const [group, byQueue] of topic.groups) {
      const values = this.#takeProgress(topic, group, byQueue);
      if (!countsAsLag(name, group)) continue;
      const { lag } = values;
      const isIdle = values.consumed + values.redelivered === 0;
      if (
        isIdle &&
        listed >= backlogsPerTopic &&
        lag <= listedLag / listed &&
        !this.#hasHistory(name, group)
      ) {
        omittedLag += lag;
        continue;
      }
      this.#list({ topic, group, lag }, values, sent);
      listed += Math.sign(lag);
      listedLag += lag;
    }
    if (omittedLag === 0) return;
    for (const sum of [this.total, valuesIn(this.topics, name)]) {
      sum.lag += omittedLag;
      sum.lagSeconds = NaN;
    }
  }

  #list(backlog: Backlog, values: GroupValues, sent: number): void {
    const { topic, group, lag } = backlog;
    if (sent > 0) valuesIn(this.groups, group).sent += sent;
    if (values.consumed + values.redelivered + lag > 0)
      for (const sum of this.#sumsOf(backlog)) {
        sum.consumed += values.consumed;
        sum.redelivered += values.redelivered;
        sum.lag += lag;
      }
    if (lag > 0) this.backlogs.set(backlogKey(topic.config.name, group), backlog);
  }

  /** @param seconds the age of the backlog's oldest message, or NaN if it is unknown */
  addAge(backlog: Backlog, seconds: number): void {
    for (const sum of this.#sumsOf(backlog)) sum.lagSeconds = combined('lagSeconds', sum.lagSeconds, seconds);
  }

  #sumsOf({ topic, group }: Backlog): readonly TrafficValues[] {
    return [this.total, valuesIn(this.topics, topic.config.name), valuesIn(this.groups, group)];
  }

  /** @param owner the consumer group that owns the topic, if it is a dead-letter or retry topic */
  #addStored(topic: string, perSecond: number, owner: string | undefined): void {
    valuesIn(this.topics, topic).sent = perSecond;
    // A message in a dead-letter or retry topic is a copy that the broker made, so it does not count as sent to the cluster.
    const copies = groupOfDeadLetters(topic) === undefined ? 'redelivered' : 'deadLettered';
    this.total[owner === undefined ? 'sent' : copies] += perSecond;
    if (owner !== undefined) valuesIn(this.groups, owner)[copies] += perSecond;
  }

  #takeProgress(
    topic: TopicState,
    group: string,
    byQueue: readonly (QueueProgress | undefined)[],
  ): GroupValues {
    let [consumed, redelivered, lag] = [0, 0, 0];
    for (const queueId of topic.queueIds) {
      const progress = byQueue[queueId - topic.firstQueue];
      // Skip queues without a backlog, because `unacknowledged` may have to open the ConsumeQueue.
      const next = progress?.next ?? topic.baseOffset(queueId);
      if (next < topic.maxOffset(queueId) || progress?.isSettled === false)
        lag += unacknowledged(this.#queues, topic, { group, queueId });
      if (progress === undefined) continue;
      consumed += progress.recentlyConsumed;
      redelivered += progress.recentlyRedelivered;
      progress.recentlyConsumed = 0;
      progress.recentlyRedelivered = 0;
    }
    return { consumed: consumed / this.#seconds, redelivered: redelivered / this.#seconds, lag };
  }
}

function valuesIn(subjects: Map<string, TrafficValues>, name: string): TrafficValues {
  let values = subjects.get(name);
  if (values === undefined) subjects.set(name, (values = zero()));
  return values;
}
