import { inlineCommand } from '../../errors/command.ts';
import { count, several, span } from '../../model/util/figures.ts';
import {
  type ArchiveWait,
  type GroupSettings,
  type GroupStatus,
  type QueueStall,
  type ReachedLimit,
} from '../../model/groups.ts';
import { isOrderWait, orderWaits, worstOrderWait } from '../../model/order-waits.ts';
import { freezeAdvice, frozenKey } from '../../model/relocation.ts';
import { countsAsLag, groupOfRetries } from '../../model/resource-key.ts';

/** One reason why a consumer group is behind on a topic. */
export interface LagCause {
  readonly kind:
    | 'paused'
    | 'noConsumer'
    | 'limit'
    | 'throttled'
    | 'blocked'
    | 'retries'
    | 'overdue'
    | 'slow'
    | 'archive'
    | 'moving';
  readonly topic: string;
  /** What is wrong, as one or more sentences. */
  readonly what: string;
  /** What the operator should do, as a clause without a final period. */
  readonly next: string;
  /** The queue and message that show the problem best, if the cause concerns single messages. */
  readonly stall?: QueueStall;
}

/** The messages per second that a topic receives, and that the consumer group acknowledges. */
export interface TopicRates {
  readonly inRate: number;
  readonly outRate: number;
}

interface Backlog {
  readonly topic: string;
  readonly lag: number;
  readonly leased: number;
}

/** Qualifies a diagnosis for which `GroupStatus.stalls` is undefined. */
export const stallsUnknown =
  'Failing or blocked messages cannot be detected, because a server runs an older release.';

/** A backlog that the consumers can process within this many seconds does not mean that they are too slow. */
const toleratedSeconds = 5;

/**
 * Explains a consumer group's lag, starting with the topic that has the largest backlog.
 * @param ratesOf returns a topic's current rates. Without them, slow consumers cannot be detected.
 */
export function lagCauses(
  {
    group,
    queues,
    subscriptions,
    stalls,
    settings,
    limits = [],
    archiveWaits = [],
  }: Omit<GroupStatus, 'settings'> & Partial<GroupStatus>,
  ratesOf: (topic: string) => TopicRates | undefined = () => undefined,
): readonly LagCause[] {
  const backlogs = new Map<string, Backlog>();
  for (const { topic, lag, leased } of queues) {
    const known = backlogs.get(topic) ?? { lag: 0, leased: 0 };
    backlogs.set(topic, { topic, lag: known.lag + lag, leased: known.leased + leased });
  }
  const behind = [...backlogs.values()].filter(({ topic, lag }) => lag > 0 && countsAsLag(topic, group));
  return behind
    .toSorted((a, b) => b.lag - a.lag)
    .flatMap(({ topic, lag, leased }) => {
      if (settings?.paused === true) return [paused(topic, lag)];
      // A frozen topic refuses receives, so its consumers would look absent or slow.
      if (limits.some((limit) => limit.topic === topic && limit.key === frozenKey)) return [moving(topic)];
      const own = (stalls ?? []).filter((stall) => stall.topic === topic);
      const isConsumed = subscriptions.some((subscription) => subscription.topic === topic);
      // A consumer that holds leases may not have contacted a new leader yet.
      if (!isConsumed && leased === 0) return [noConsumer(topic, lag)];
      if (groupOfRetries(topic) !== undefined) return [classicRetries(topic, lag)];
      const waits = archiveWaits.filter((wait) => wait.topic === topic);
      const causes = [
        unreadable(group, waits),
        throttled(topic, limits, settings),
        atLimit(topic, limits),
        blocked(group, own),
        retries(group, own),
        overdue(own),
        inOrder(topic, limits),
      ].filter((cause) => cause !== undefined);
      const unexplained =
        lag - sum(own, 'retrying') - sum(own, 'overdue') - sum(own, 'blocked') - sum(waits, 'messages');
      // A blocked message group can stop a whole queue, which would look like slow consumers. So would the group's own limits.
      const isBlocked =
        causes.some(({ kind }) => kind === 'blocked' || kind === 'throttled') ||
        waits.some(({ state }) => state !== 'deferred');
      const tooSlow = isBlocked ? undefined : slow({ topic, lag: unexplained, leased }, ratesOf(topic));
      if (tooSlow === undefined) return causes;
      return [
        ...causes,
        stalls === undefined ? { ...tooSlow, what: `${tooSlow.what} ${stallsUnknown}` } : tooSlow,
      ];
    });
}

function sum<Key extends string>(rows: readonly Readonly<Record<Key, number>>[], key: Key): number {
  return rows.reduce((total, row) => total + row[key], 0);
}

function paused(topic: string, lag: number): LagCause {
  return {
    kind: 'paused',
    topic,
    what: `The consumer group is paused, and has a backlog of ${several(lag, 'message')} on ${topic}.`,
    next: 'resume the group when its consumers are ready',
  };
}

function moving(topic: string): LagCause {
  return {
    kind: 'moving',
    topic,
    what: `Messages of ${topic} wait because the topic is frozen while it moves to another broker group.`,
    next: `if this lasts more than a few seconds, run \`flotilla cluster health\`, and ${freezeAdvice}`,
  };
}

function noConsumer(topic: string, lag: number): LagCause {
  return {
    kind: 'noConsumer',
    topic,
    what: `No consumer is receiving from ${topic}, which has a backlog of ${several(lag, 'message')}.`,
    next: 'start a consumer, or reset the offsets if the group no longer needs these messages',
  };
}

function classicRetries(topic: string, lag: number): LagCause {
  return {
    kind: 'retries',
    topic,
    what: `Classic consumers failed to process ${several(lag, 'message')}, now due for a retry in ${topic}.`,
    next: "find the error in the consumers' logs, and fix the handler",
  };
}

type LimitText = readonly [key: string, reason: string, next: string];

const behindUnacknowledged = 'too many messages wait behind unacknowledged messages of their message groups';
const leaseLimitText: LimitText = [
  'limits.leasesPerQueue',
  'the consumers hold too many unacknowledged messages',
  'acknowledge messages sooner, add queues, or raise limits.leasesPerQueue',
];
const limitTexts: readonly LimitText[] = [
  [
    'limits.retries',
    'too many messages wait for a retry',
    'fix the failing consumers, or raise limits.retries and limits.retriesPerGroup',
  ],
  [
    'limits.blockedMessages',
    behindUnacknowledged,
    'fix the slow consumer, or raise limits.blockedMessages and limits.blockedMessagesPerGroup',
  ],
  ['limits.blockedPerQueue', behindUnacknowledged, 'fix the slow consumer, or raise limits.blockedPerQueue'],
  ['limits.selectorWindow', behindUnacknowledged, 'fix the slow consumer, or raise limits.selectorWindow'],
];

function isGroupLimit({ key }: ReachedLimit): boolean {
  return key === 'max-in-flight' || key === 'max-delivery-rate';
}

function throttled(
  topic: string,
  limits: readonly ReachedLimit[],
  { maxInFlight = 0, maxDeliveryRate = 0 }: Partial<GroupSettings> = {},
): LagCause | undefined {
  const key = limits.find((limit) => limit.topic === topic && isGroupLimit(limit))?.key;
  if (key === undefined) return undefined;
  const limit =
    key === 'max-in-flight'
      ? `${several(maxInFlight, 'message')} in flight`
      : `${several(maxDeliveryRate, 'message')} per second`;
  return {
    kind: 'throttled',
    topic,
    what: `Messages of ${topic} wait because the consumer group is at its limit of ${limit}. More consumers do not help.`,
    next: `raise the group's ${key} setting if the service that the consumers call can take more`,
  };
}

const archiveEffects: Readonly<Record<string, string>> = {
  deferred: 'Consumers continue with later messages, and receive these when they return.',
  waits: 'Consumers will continue with later messages unless the archive recovers within 30 seconds.',
  blocks:
    'The rest of that queue waits, because of message groups, classic consumers, dead letters or an upgrade that is not finalized.',
};

function unreadable(group: string, waits: readonly ArchiveWait[]): LagCause | undefined {
  const wait = waits.find(({ state }) => state !== 'deferred') ?? waits[0];
  if (wait === undefined) return undefined;
  const { topic, queueId, offset, resetOffset, state } = wait;
  const reset = inlineCommand`flotilla group reset ${group} --topic ${topic} --queue ${queueId} --to ${resetOffset}`;
  return {
    kind: 'archive',
    topic,
    what: `The archive cannot provide ${several(sum(waits, 'messages'), 'message')} of ${topic}, starting at queue ${queueId}, offset ${offset}. ${archiveEffects[state] ?? ''}`,
    next: `repair the store or restore the object that \`flotilla cluster health\` names; if the messages are lost for good, give them up with ${reset}`,
  };
}

function atLimit(topic: string, limits: readonly ReachedLimit[]): LagCause | undefined {
  const own = limits.filter(
    (limit) => limit.topic === topic && !isGroupLimit(limit) && !isOrderWait(limit.key),
  );
  if (own.length === 0) return undefined;
  const [, reason, next] = limitTexts.find(([name]) => own.some(({ key }) => key === name)) ?? leaseLimitText;
  return {
    kind: 'limit',
    topic,
    what: `New messages wait in ${several(own.length, 'queue')} of ${topic}, because ${reason}.`,
    next,
  };
}

function inOrder(topic: string, limits: readonly ReachedLimit[]): LagCause | undefined {
  const own = limits.filter((limit) => limit.topic === topic);
  const wait = worstOrderWait(own);
  if (wait === undefined) return undefined;
  const { reason, advice } = orderWaits[wait];
  const queues = several(own.filter(({ key }) => key === wait).length, 'queue');
  return {
    kind: 'blocked',
    topic,
    what: `New messages wait in ${queues} of ${topic}, because ${reason}.`,
    next: advice,
  };
}

function retryAdvice(group: string, topic: string): string {
  const retry = inlineCommand`flotilla group retry ${group} --topic ${topic}`;
  return `run ${retry} to retry the waiting messages now, or add --dead-letter to move them to the dead-letter topic`;
}

function blocked(group: string, stalls: readonly QueueStall[]): LagCause | undefined {
  const [stall] = stalls.toSorted((a, b) => b.blocked - a.blocked);
  if (stall === undefined || stall.blocked === 0) return undefined;
  const { topic, queueId, offset } = stall;
  const isFailing = stall.attempt > 1 || stall.retryInMs !== undefined;
  return {
    kind: 'blocked',
    topic,
    what: `FIFO order blocks at least ${several(sum(stalls, 'blocked'), 'message')} of ${topic}. The message at queue ${queueId}, offset ${offset} ${stateOf(stall)}.`,
    next: isFailing
      ? `fix the handler, and ${retryAdvice(group, topic)} so that their message groups continue`
      : 'check whether the handler hangs, and restart that client if it does',
    stall,
  };
}

/** Reports the failing messages of the queues that `blocked` does not already explain. */
function retries(group: string, stalls: readonly QueueStall[]): LagCause | undefined {
  const failing = stalls.filter((stall) => stall.retrying > 0 && stall.blocked === 0);
  const [stall] = failing.toSorted((a, b) => b.attempt - a.attempt);
  if (stall === undefined) return undefined;
  const { topic, queueId, offset } = stall;
  const waiting = failing.some(({ retryInMs }) => retryInMs !== undefined)
    ? ' While they wait for a retry they count as in flight, although no consumer holds them.'
    : '';
  return {
    kind: 'retries',
    topic,
    what: `Consumers failed to process ${several(sum(failing, 'retrying'), 'message')} of ${topic}.${waiting} The message at queue ${queueId}, offset ${offset} ${stateOf(stall)}.`,
    next: `fix the handler or the service that it calls, and ${retryAdvice(group, topic)}`,
    stall,
  };
}

function overdue(stalls: readonly QueueStall[]): LagCause | undefined {
  const held = stalls.filter((stall) => stall.overdue > 0 && stall.retrying + stall.blocked === 0);
  const [stall] = held.toSorted((a, b) => b.ageMs - a.ageMs);
  if (stall === undefined) return undefined;
  const { topic, queueId, offset } = stall;
  return {
    kind: 'overdue',
    topic,
    what: `Consumers are slow to acknowledge ${several(sum(held, 'overdue'), 'message')} of ${topic}. The message at queue ${queueId}, offset ${offset} ${stateOf(stall)}.`,
    next: 'check whether the handler hangs, and restart that client if it does; otherwise add consumers',
    stall,
  };
}

function stateOf({ attempt, clientId, ageMs, retryInMs }: QueueStall): string {
  if (retryInMs === undefined)
    return `has been with client ${clientId} for ${span(ageMs)}, in attempt ${count(attempt)}`;
  const retry = retryInMs < 1000 ? 'is due for a retry' : `is retried in ${span(retryInMs)}`;
  return `has failed ${attempt === 1 ? 'once' : `${count(attempt)} times`} and ${retry}`;
}

function slow({ topic, lag, leased }: Backlog, rates: TopicRates | undefined): LagCause | undefined {
  if (rates === undefined || lag <= rates.outRate * toleratedSeconds) return undefined;
  const { inRate, outRate } = rates;
  // A few messages that a consumer has just received are not a backlog, even though none was acknowledged yet.
  if (outRate === 0 && lag <= leased) return undefined;
  return {
    kind: 'slow',
    topic,
    what: `Consumers of ${topic} acknowledge ${perSecond(outRate)} messages per second while ${perSecond(inRate)} arrive. ${outlook(lag, rates)}`,
    next: `${outRate === 0 && leased > 0 ? 'check whether a handler hangs, which in a FIFO topic blocks its message group; otherwise ' : ''}add consumers, raise their concurrency, or speed up the handler`,
  };
}

function outlook(lag: number, { inRate, outRate }: TopicRates): string {
  if (outRate > inRate) return `They catch up in about ${span((lag / (outRate - inRate)) * 1000)}.`;
  return inRate === 0
    ? 'Their handlers take longer than the few seconds that were measured.'
    : 'At this rate they do not catch up.';
}

export function perSecond(rate: number): string {
  return rate > 0 && rate < 10 ? rate.toFixed(1) : count(rate);
}
