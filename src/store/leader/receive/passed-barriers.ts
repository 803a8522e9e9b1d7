import { mark } from '../../../marks/marks.ts';
import { groupOfQueue } from '../../../model/placement.ts';
import type { QueueEnd } from '../../codecs/queue-ends.ts';
import type { OrderingBarrier } from '../../topics/ordering-barriers.ts';
import type { Growth } from '../../topics/growth.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { ReplicatedState } from '../../state.ts';
import type { TopicState } from '../../topics/topics.ts';
import { growthAhead, openEnd } from './growth-ahead.ts';
import { Holdback, type Hold } from '../leases/holdback.ts';
import { endsOf, unfinishedBelow } from './unfinished-groups.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { Command } from '../../commands/commands.ts';
import { forEachRange } from '../../commands/leases.ts';
import type { LeaderHost } from '../host.ts';

/**
 * A request to the former owner of moved FIFO queues. It asks whether a consumer group has consumed all the messages that the
 * former owner stored in those queues.
 */
export interface BarrierQuery {
  readonly brokerGroup: string;
  readonly topic: string;
  readonly group: string;
  readonly ends: readonly QueueEnd[];
}

/**
 * A former owner's response about a consumer group's progress on one moved FIFO queue:
 * - 'waits': the consumer group has not consumed all the messages that the former owner holds.
 * - 'passed': the consumer group has consumed them all.
 * - 'gone': retention has removed the messages, so no consumer group has to wait for them.
 */
export type BarrierResponse = 'waits' | 'passed' | 'gone';

/** For each end of a query, the message groups that are unfinished below it, or undefined if every message group must wait. */
export type UnfinishedGroups = readonly (readonly number[] | undefined)[];

interface Consumer {
  readonly topic: TopicState;
  readonly group: string;
}

/** What the former owners of a topic's queues have reported about one consumer group's progress. */
interface BarrierReports {
  /**
   * For each ordering barrier, the time of the former owner's latest report that the consumer group has consumed all earlier
   * messages.
   */
  readonly passedMs: Map<OrderingBarrier, number>;
  /** For each ordering barrier whose earlier messages are all leased or finished, the message groups of the leased ones. */
  readonly unfinished: Map<OrderingBarrier, ReadonlySet<number>>;
  /** When the consumer group last requested messages that an ordering barrier may be holding back. */
  wantedMs: number;
}

/**
 * How often the leader asks a former owner again about an ordering barrier that a consumer group has already passed. The recheck
 * is needed because a reset can rewind the consumer group. The barrier counts as passed until a response reports otherwise.
 */
const recheckMs = 10_000;
/**
 * If a consumer group has not requested messages for this long, the leader stops polling former owners for the consumer group's
 * progress. A waiting receive counts as a new request every `barrierRecheckMs`.
 */
const stillWantedMs = 1000;
export const barrierRecheckMs = 250;

/**
 * Tracks which ordering barriers each consumer group has passed. A consumer group passes the barrier of a moved FIFO queue when
 * it has consumed all of the queue's messages at the former owner. This state is not replicated, because the former owners store
 * the acks durably and a new leader can query them again.
 *
 * Once every earlier message has a lease, the leases show which message groups are unfinished, and only those wait. The same
 * applies after a growth. Their new messages get waiting leases, which an older leader would deliver, so this needs data format 9.
 */
export class PassedBarriers {
  readonly #host: LeaderHost;
  readonly #state: Pick<ReplicatedState, 'topics' | 'brokerGroups'>;
  readonly #clock: () => number;
  readonly #format: () => number;
  /**
   * The former owners' reports for each consumer group and topic. The key is the array that holds the consumer group's progress
   * on the topic. A recreated consumer group has a new array, so it inherits no reports.
   */
  readonly #reports = new WeakMap<readonly (QueueProgress | undefined)[], BarrierReports>();

  constructor(
    state: Pick<ReplicatedState, 'topics' | 'brokerGroups'>,
    clock: () => number,
    host: LeaderHost,
    format: () => number,
  ) {
    this.#format = format;
    this.#host = host;
    this.#state = state;
    this.#clock = clock;
  }

  /** Whether the topic's barriers and growths may hold back single message groups instead of whole queues. */
  isPerGroup({ config }: TopicState): boolean {
    return isOrdered(config.type) && this.#format() >= dataFormats.groupBarriers;
  }

  /** Returns the oldest growth that holds back every message group from consumers with leases. */
  closedGrowth({ topic, group }: Consumer): Growth | undefined {
    if (topic.growths.length === 0) return undefined;
    return growthAhead(topic, group, this.isPerGroup(topic) ? 'next' : 'committed');
  }

  /**
   * Returns the offset below which a queue's messages may be leased without breaking FIFO order or redelivering restored messages.
   * The caller must also observe `holdback`.
   * @param growth the result of `closedGrowth`
   */
  openEnd(consumer: Consumer, queueId: number, growth: Growth | undefined): number {
    return this.#end(consumer, queueId, growth, true);
  }

  /** Like `openEnd`, for classic consumers. They cannot skip a message group, so they wait for all earlier messages. */
  classicEnd(consumer: Consumer, queueId: number): number {
    return this.#end(consumer, queueId, growthAhead(consumer.topic, consumer.group), false);
  }

  #end({ topic, group }: Consumer, queueId: number, growth: Growth | undefined, hasLeases: boolean): number {
    const finishedFrom = topic.progress(group, queueId)?.finishedAhead?.start ?? Infinity;
    const end = Math.min(openEnd(topic, growth, queueId), finishedFrom);
    if (topic.barriers.isEmpty) return end;
    for (const barrier of this.#barrierHolds(topic, group, queueId, end)) {
      if (hasLeases && barrier.groups !== undefined) continue;
      mark('gateHeldBack');
      return barrier.from;
    }
    return end;
  }

  /** Returns the message groups that must wait in a queue, or undefined if none does. It covers only the messages stored so far. */
  holdback({ topic, group }: Consumer, queueId: number): Holdback | undefined {
    if ((topic.growths.length === 0 && topic.barriers.isEmpty) || !this.isPerGroup(topic)) return undefined;
    const holds = this.#barrierHolds(topic, group, queueId, topic.maxOffset(queueId));
    addGrowthHolds(holds, topic, group, queueId);
    return holds.length === 0 ? undefined : new Holdback(holds);
  }

  /** Returns a hold for each barrier below `end` that the consumer group has not passed, and polls their former owners. */
  #barrierHolds(topic: TopicState, group: string, queueId: number, end: number): Hold[] {
    const holds: Hold[] = [];
    const barriers = topic.barriers.of(queueId);
    const reports = barriers.length === 0 ? undefined : this.#reportsOf(topic, group);
    if (reports === undefined) return holds;
    for (const barrier of barriers) {
      if (barrier.from >= end || this.#isKnownPassed(topic, barrier, reports)) continue;
      reports.wantedMs = this.#clock();
      this.#host.otherGroups().pollProgress(topic.config.name, group);
      if (!reports.passedMs.has(barrier))
        holds.push({ from: barrier.from, groups: reports.unfinished.get(barrier) });
    }
    return holds;
  }

  /**
   * Counts the topic's messages in the queues that ordering barriers stop. A message counts once for each consumer group that has to wait
   * for it.
   */
  heldIn(topic: TopicState): number {
    let held = 0;
    for (const [group, progress] of topic.groups) {
      const reports = this.#reports.get(progress);
      const isOpen = (one: OrderingBarrier): boolean =>
        reports?.passedMs.has(one) === true || reports?.unfinished.has(one) === true;
      for (const queueId of topic.queueIds) {
        const barrier = topic.barriers.of(queueId).find((one) => !this.#isGone(topic, one) && !isOpen(one));
        // Count only undelivered messages, because the consumer group may already have received messages from beyond the barrier.
        const from = Math.max(barrier?.from ?? Infinity, topic.progress(group, queueId)?.next ?? 0);
        held += Math.max(0, topic.maxOffset(queueId) - from);
      }
    }
    return held;
  }

  /** Whether the ordering barrier waits for messages in a broker group that has left the cluster. */
  #isGone({ config: { placement } }: TopicState, { queueId }: OrderingBarrier): boolean {
    return this.#state.brokerGroups.isGone(placement === undefined ? '' : groupOfQueue(placement, queueId));
  }

  #reportsOf(topic: TopicState, group: string): BarrierReports | undefined {
    const progress = topic.groups.get(group);
    if (progress === undefined) return undefined;
    const reports = this.#reports.get(progress) ?? {
      passedMs: new Map<OrderingBarrier, number>(),
      unfinished: new Map<OrderingBarrier, ReadonlySet<number>>(),
      wantedMs: 0,
    };
    this.#reports.set(progress, reports);
    return reports;
  }

  /**
   * Whether the leader can treat the ordering barrier as passed without a new query. Returns true if the former owner has left
   * the cluster, or has reported within `recheckMs` that the consumer group passed the barrier.
   */
  #isKnownPassed(topic: TopicState, barrier: OrderingBarrier, { passedMs }: BarrierReports): boolean {
    if (this.#isGone(topic, barrier)) return true;
    return this.#clock() - (passedMs.get(barrier) ?? -Infinity) < recheckMs;
  }

  /**
   * Returns one query for each former owner that the leader must poll for the consumer group's progress on moved queues. The
   * result is empty if the consumer group has passed every ordering barrier or has no receive waiting.
   */
  queries(name: string, group: string): readonly BarrierQuery[] {
    const topic = this.#state.topics.get(name);
    const reports = topic && this.#reportsOf(topic, group);
    if (topic === undefined || reports === undefined || this.#clock() - reports.wantedMs > stillWantedMs)
      return [];
    const queries = new Map<string, { ends: QueueEnd[] } & BarrierQuery>();
    for (const queueId of topic.queueIds)
      for (const barrier of topic.barriers.of(queueId)) {
        if (barrier.from >= topic.maxOffset(queueId) || this.#isKnownPassed(topic, barrier, reports))
          continue;
        const brokerGroup = topic.config.placement
          ? groupOfQueue(topic.config.placement, barrier.queueId)
          : '';
        const query = queries.get(brokerGroup) ?? { brokerGroup, topic: name, group, ends: [] };
        query.ends.push({ queueId: barrier.queueId, end: barrier.end });
        queries.set(brokerGroup, query);
      }
    return [...queries.values()];
  }

  recordResponses(
    { topic: name, group, ends }: BarrierQuery,
    responses: readonly BarrierResponse[],
    unfinished: UnfinishedGroups,
  ): void {
    const topic = this.#state.topics.get(name);
    const reports = topic && this.#reportsOf(topic, group);
    if (topic === undefined || reports === undefined) return;
    for (const queueId of topic.queueIds)
      for (const barrier of topic.barriers.of(queueId)) {
        const at = ends.findIndex((end) => end.queueId === barrier.queueId && end.end === barrier.end);
        if (responses[at] === undefined) continue;
        const groups = this.isPerGroup(topic) && responses[at] === 'waits' ? unfinished[at] : undefined;
        if (responses[at] === 'waits') reports.passedMs.delete(barrier);
        else reports.passedMs.set(barrier, this.#clock());
        if (groups === undefined) reports.unfinished.delete(barrier);
        else reports.unfinished.set(barrier, new Set(groups));
        topic.progress(group, queueId)?.recheck();
      }
  }

  /** Forgets which ordering barriers a consumer group has passed. Called after the consumer group has been reset. */
  forget(topic: TopicState, group: string): void {
    const progress = topic.groups.get(group);
    if (progress !== undefined) this.#reports.delete(progress);
    recheckQueues(topic, group);
  }

  /** The ack of a message from before a growth may release its message group in any other queue. */
  onCommand(command: Command): void {
    if (command.kind !== 'ack' && command.kind !== 'ackRanges') return;
    const topic = this.#state.topics.get(command.topic);
    const end = topic?.growths.at(-1)?.ends[command.queueId - topic.firstQueue];
    if (topic === undefined || end === undefined) return;
    let lowest = Infinity;
    forEachRange(command, (first) => void (lowest = Math.min(lowest, first)));
    if (lowest < end) recheckQueues(topic, command.group);
  }
}

function recheckQueues(topic: TopicState, group: string): void {
  for (const progress of topic.groups.get(group) ?? []) progress?.recheck();
}

function addGrowthHolds(holds: Hold[], topic: TopicState, group: string, queueId: number): void {
  const end = topic.maxOffset(queueId);
  for (const growth of topic.growths.toReversed()) {
    const prefixes = unfinishedBelow(topic, group, endsOf(topic, growth));
    if (prefixes?.length === 0) break;
    const from = growth.ends[queueId - topic.firstQueue] ?? 0;
    // The queue's own leases keep their order anyway, and a sticky consumer may hold several of one message group.
    const others = prefixes?.filter((prefix) => prefix.queueId !== queueId);
    const groups = others && { has: (hash: number) => others.some((prefix) => prefix.has(hash)) };
    if (from < end && others?.length !== 0) holds.push({ from, groups });
  }
}
