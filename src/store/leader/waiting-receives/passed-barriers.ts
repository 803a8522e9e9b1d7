import { mark } from '../../../marks/marks.ts';
import { groupOfQueue } from '../../../model/placement.ts';
import type { OrderingBarrier, QueueEnd } from '../../ordering-barriers.ts';
import type { Growth } from '../../growth.ts';
import type { QueueProgress } from '../../progress.ts';
import type { ReplicatedState } from '../../state.ts';
import type { TopicState } from '../../topics.ts';
import { openEnd } from './growth-ahead.ts';

/**
 * A request to the broker group that formerly owned some FIFO queues. It asks whether a consumer group has consumed all the
 * messages that those queues still hold there.
 */
export interface BarrierQuery {
  readonly brokerGroup: string;
  readonly topic: string;
  readonly group: string;
  readonly ends: readonly QueueEnd[];
}

/**
 * A former owner's reply about one moved queue: the consumer group still has messages to consume there ('waits'), or has
 * consumed them all ('passed'). 'gone' means that retention has removed the messages, so no consumer group has to wait for them.
 */
export type BarrierResponse = 'waits' | 'passed' | 'gone';

/** What the former owners of a topic's queues have reported about one consumer group's progress. */
interface BarrierReports {
  /** For each ordering barrier, when the former owner last reported that the consumer group had consumed all earlier messages. */
  readonly passedMs: Map<OrderingBarrier, number>;
  /** When the consumer group last requested messages that an ordering barrier may be holding back. */
  wantedMs: number;
}

/**
 * How often the leader rechecks that a consumer group has passed an ordering barrier, because a reset can move the consumer group
 * back. The barrier counts as passed until a response reports otherwise.
 */
const recheckMs = 10_000;
/**
 * The leader stops polling former owners about a consumer group once it has not requested messages for this long. A waiting
 * receive counts as a new request on every tick.
 */
const stillWantedMs = 1000;

/**
 * Tracks which ordering barriers each consumer group has passed. A consumer group passes the barrier of a moved FIFO queue when
 * it has consumed all of the queue's messages at the former owner. This state is not replicated, because the former owners store
 * the acks durably and a new leader can query them again.
 */
export class PassedBarriers {
  /**
   * Called when a consumer group requests messages behind an ordering barrier, and the queue's former owner must be asked about
   * the consumer group's progress. It may be called repeatedly.
   */
  onWanted: (topic: string, group: string) => void = () => undefined;
  readonly #state: Pick<ReplicatedState, 'topics' | 'brokerGroups'>;
  readonly #clock: () => number;
  /**
   * The former owners' reports for each consumer group and topic. The key is the consumer group's progress array, so that a
   * recreated consumer group starts without reports.
   */
  readonly #reports = new WeakMap<readonly (QueueProgress | undefined)[], BarrierReports>();

  constructor(state: Pick<ReplicatedState, 'topics' | 'brokerGroups'>, clock: () => number) {
    this.#state = state;
    this.#clock = clock;
  }

  /**
   * Returns the offset below which a queue's messages may be delivered to the consumer group without breaking FIFO order.
   * @param growth the oldest addition of queues before which the consumer group still has unacknowledged messages
   */
  openEnd(
    { topic, group }: { readonly topic: TopicState; readonly group: string },
    queueId: number,
    growth: Growth | undefined,
  ): number {
    const end = openEnd(topic, growth, queueId);
    const barriers = topic.barriers.of(queueId);
    const reports = barriers.length === 0 ? undefined : this.#reportsOf(topic, group);
    if (reports === undefined) return end;
    for (const barrier of barriers) {
      if (barrier.from >= end) return end;
      if (this.#isKnownPassed(topic, barrier, reports)) continue;
      reports.wantedMs = this.#clock();
      this.onWanted(topic.config.name, group);
      if (reports.passedMs.has(barrier)) continue;
      mark('gateHeldBack');
      return barrier.from;
    }
    return end;
  }

  /**
   * Counts the topic's messages that ordering barriers hold back. A message counts once for each consumer group that has to wait
   * for it.
   */
  heldIn(topic: TopicState): number {
    let held = 0;
    for (const [group, progress] of topic.groups) {
      const passedMs = this.#reports.get(progress)?.passedMs;
      for (const queueId of topic.queueIds) {
        const barrier = topic.barriers
          .of(queueId)
          .find((one) => passedMs?.has(one) !== true && !this.#isGone(topic, one));
        // A consumer group that has already received messages from behind the barrier has passed it.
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
      wantedMs: 0,
    };
    this.#reports.set(progress, reports);
    return reports;
  }

  /** Whether the consumer group can be assumed to have passed the ordering barrier without asking the queue's former owner again. */
  #isKnownPassed(topic: TopicState, barrier: OrderingBarrier, { passedMs }: BarrierReports): boolean {
    if (this.#isGone(topic, barrier)) return true;
    return this.#clock() - (passedMs.get(barrier) ?? -Infinity) < recheckMs;
  }

  /**
   * Returns the queries that ask the former owners of a topic's queues whether the consumer group has consumed their messages.
   * There are none if the consumer group has passed every ordering barrier or has no receive waiting.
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

  recordResponses({ topic: name, group, ends }: BarrierQuery, responses: readonly BarrierResponse[]): void {
    const topic = this.#state.topics.get(name);
    const reports = topic && this.#reportsOf(topic, group);
    if (topic === undefined || reports === undefined) return;
    for (const queueId of topic.queueIds)
      for (const barrier of topic.barriers.of(queueId)) {
        const at = ends.findIndex((end) => end.queueId === barrier.queueId && end.end === barrier.end);
        if (responses[at] === 'waits') reports.passedMs.delete(barrier);
        else if (responses[at] !== undefined) reports.passedMs.set(barrier, this.#clock());
      }
  }

  /** Forgets which ordering barriers a consumer group has passed. Called after the consumer group has been reset. */
  forget(topic: TopicState, group: string): void {
    const progress = topic.groups.get(group);
    if (progress !== undefined) this.#reports.delete(progress);
  }
}
