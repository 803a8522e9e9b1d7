import { done } from '../../../errors/outcome.ts';
import { groupOfQueue, versionOf } from '../../../model/placement.ts';
import type { Reply } from '../../api.ts';
import { highestEnds, type QueueEnd } from '../../ordering-barriers.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics.ts';
import { logTopicCommand } from './log-topic-command.ts';
import type { SessionContext } from '../context.ts';
import { growthAhead } from '../waiting-receives/growth-ahead.ts';
import type { BarrierResponse, BarrierQuery } from '../waiting-receives/passed-barriers.ts';
import type { ReceiveProcessor } from '../waiting-receives/receive-processor.ts';
import { noTopic, sliceMoved } from '../refusals.ts';

/**
 * A request for the end offsets of FIFO queues that have moved. The new owner sends it to the broker group that owned the queues
 * before.
 */
export interface MovedQueues {
  readonly brokerGroup: string;
  readonly topic: string;
  /**
   * The version of the placement that moved the queues. The former owner keeps accepting messages until it has stored this
   * version, so it cannot report final end offsets before then.
   */
  readonly version: number;
  /** The ids that the moved queues have in the broker group that owned them before. */
  readonly queueIds: readonly number[];
}

/** The broker groups of a topic that still exist, and the topic's number of queues. */
export interface Survivors {
  readonly queues: number;
  readonly parts: readonly { readonly name: string; readonly part: number }[];
}

/**
 * Keeps FIFO topics in order when their queues move to another broker group. The new owner requests the queues' end offsets from
 * the former owner, and accepts messages only after the response. An ordering barrier then holds the new messages back from each
 * consumer group until it has consumed the former owner's queues up to those offsets. The new owner polls the former owner to
 * find out when that has happened (`src/broker/barrier-poller.ts`).
 */
export class BarrierProcessor {
  /**
   * Called while a topic has queues that are moving to this broker group and do not accept messages yet. It may be called
   * repeatedly.
   */
  onArriving: (topic: string) => void = () => undefined;
  readonly #context: SessionContext;
  readonly #receives: ReceiveProcessor;

  constructor(context: SessionContext, receives: ReceiveProcessor) {
    this.#context = context;
    this.#receives = receives;
  }

  /**
   * Sets the callback for when a consumer group waits at an ordering barrier and the former owner must be polled (see
   * `PassedBarriers`).
   */
  set onWanted(listener: (topic: string, group: string) => void) {
    this.#context.barriers.onWanted = listener;
  }

  /**
   * The number of FIFO messages that cannot be delivered until earlier messages in another broker group have been consumed,
   * summed over all consumer groups.
   */
  get held(): number {
    let held = 0;
    for (const topic of this.#context.state.topics.all())
      if (!topic.deleted && !topic.barriers.isEmpty) held += this.#context.barriers.heldIn(topic);
    return held;
  }

  /** Calls `onArriving` if the topic has queues that are still moving to this broker group. Called whenever the topic changes. */
  wake({ deleted, barriers, config }: TopicState): void {
    if (!deleted && barriers.arriving.size > 0) this.onArriving(config.name);
  }

  /** Calls `onArriving` for every topic with a queue move that an earlier leader did not finish. */
  wakeAll(): void {
    for (const topic of this.#context.state.topics.all()) this.wake(topic);
  }

  /**
   * Returns the requests for the end offsets of the queues that are moving to this broker group, one request per former owner.
   * For newly added queues, the former owner may be the local broker group.
   */
  arriving(name: string): readonly MovedQueues[] {
    const topic = this.#context.state.topics.get(name);
    const placement = topic?.config.placement;
    if (topic === undefined || placement === undefined) return [];
    const queues = [...new Set(topic.barriers.arriving.values())];
    return placement.groups.flatMap((brokerGroup) => {
      const queueIds = queues.filter((queueId) => groupOfQueue(placement, queueId) === brokerGroup);
      return queueIds.length === 0
        ? []
        : [{ brokerGroup, topic: name, version: placement.version, queueIds }];
    });
  }

  /**
   * If the former owner of moved queues is permanently gone, returns the topic's remaining broker groups, which must be queried
   * instead. Otherwise returns undefined. Any of those broker groups may hold earlier messages, and the record of which ones do
   * was lost with the former owner.
   */
  survivors({ brokerGroup, topic }: MovedQueues): Survivors | undefined {
    const { brokerGroups, topics } = this.#context.state;
    const config = topics.get(topic)?.config;
    if (!brokerGroups.isGone(brokerGroup) || config?.placement === undefined) return undefined;
    const parts = config.placement.groups.map((name, part) => ({ name, part }));
    return { queues: config.queues, parts: parts.filter(({ name }) => !brokerGroups.isGone(name)) };
  }

  /**
   * Replies with the offsets at which each moved queue ends, both in this broker group and in every broker group that owned the
   * queue earlier. The queue's new owner sends this request. The results are in request order.
   */
  ends(
    { topic: name, version, queueIds }: MovedQueues,
    reply: Reply<readonly (readonly QueueEnd[])[]>,
  ): void {
    this.#context.reads.read(reply, () => {
      const topic = this.#context.state.topics.get(name);
      if (topic === undefined) return noTopic(name);
      if (versionOf(topic.config) < version) return sliceMoved;
      return done(queueIds.map((queueId) => this.#endsOf(topic, queueId)));
    });
  }

  #endsOf(topic: TopicState, queueId: number): readonly QueueEnd[] {
    const ends = highestEnds(topic.barriers.of(queueId));
    const own = { queueId, end: topic.maxOffset(queueId) };
    return this.#isGone(topic, own) ? ends : [own, ...ends];
  }

  /** Whether retention has removed every message of the queue below the offset `end`. */
  #isGone(topic: TopicState, { queueId, end }: QueueEnd): boolean {
    return topic.growths.length === 0 && minOffset(topic, this.#context.queues, queueId) >= end;
  }

  /**
   * Opens queues that have moved to this broker group for writes, and records the end offsets that their former owner has
   * reported.
   */
  take(
    { topic: name, version, queueIds }: MovedQueues,
    ends: readonly (readonly QueueEnd[])[],
    reply: Reply<null>,
  ): void {
    const topic = this.#context.state.topics.get(name);
    if (topic === undefined) return reply(noTopic(name));
    const queues = [...topic.barriers.arriving].flatMap(([queueId, former]) => {
      const reported = ends[queueIds.indexOf(former)];
      return reported === undefined ? [] : [{ queueId, ends: reported }];
    });
    return logTopicCommand(this.#context, { kind: 'takeQueues', name, version, queues }, reply);
  }

  /**
   * Reports, for each queue that has moved to another broker group, whether a consumer group has acknowledged all the messages
   * that the queue still holds here.
   */
  passed({ topic: name, group, ends }: BarrierQuery, reply: Reply<readonly BarrierResponse[]>): void {
    this.#context.reads.read(reply, () => {
      const topic = this.#context.state.topics.get(name);
      if (topic === undefined) return noTopic(name);
      const isBehind = growthAhead(topic, group) !== undefined;
      return done(
        ends.map((end) => {
          // If the end offset is beyond the local queue's end, the offset came from a lost broker group that had the same name.
          if (this.#isGone(topic, end) || end.end > topic.maxOffset(end.queueId)) return 'gone';
          const committed = topic.progress(group, end.queueId)?.committed ?? topic.baseOffset(end.queueId);
          return !isBehind && committed >= end.end ? 'passed' : 'waits';
        }),
      );
    });
  }

  /**
   * Removes the ordering barriers that wait for broker groups that have left the cluster. A new broker group may reuse such a
   * name, and its offsets would start from the beginning.
   */
  openGone(): void {
    const { topics, brokerGroups } = this.#context.state;
    for (const { barriers, queueIds, config } of topics.all()) {
      const { name, placement } = config;
      if (barriers.isEmpty || placement === undefined) continue;
      const all = highestEnds(queueIds.flatMap((queueId) => barriers.of(queueId)));
      const ends = all.filter(({ queueId }) => brokerGroups.isGone(groupOfQueue(placement, queueId)));
      if (ends.length > 0) logTopicCommand(this.#context, { kind: 'openGates', name, ends }, () => undefined);
    }
  }

  /**
   * Returns the queries to send to the former owners of a topic's queues, to ask whether a consumer group has consumed their
   * messages.
   */
  queries(topic: string, group: string): readonly BarrierQuery[] {
    return this.#context.barriers.queries(topic, group);
  }

  /**
   * Records a former owner's response about a consumer group's progress. If the consumer group has consumed all earlier messages
   * there, the messages behind the ordering barrier become deliverable.
   */
  recordResponses(query: BarrierQuery, responses: readonly BarrierResponse[]): void {
    const { closed, barriers, state } = this.#context;
    const topic = state.topics.get(query.topic);
    if (closed || topic === undefined) return;
    barriers.recordResponses(query, responses);
    const ends = query.ends.filter((_end, at) => responses[at] === 'gone');
    // A failed command needs no retry, because the next response reports the same end offsets.
    if (ends.length > 0)
      logTopicCommand(this.#context, { kind: 'openGates', name: query.topic, ends }, () => undefined);
    this.#receives.wake(topic);
  }
}
