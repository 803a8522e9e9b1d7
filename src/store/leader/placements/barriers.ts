import { done } from '../../../errors/outcome.ts';
import { groupOfQueue, versionOf } from '../../../model/placement.ts';
import type { Reply } from '../../api.ts';
import type { QueueEnd } from '../../codecs/queue-ends.ts';
import { highestEnds } from '../../topics/ordering-barriers.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { growthAhead } from '../receive/growth-ahead.ts';
import type { BarrierResponse, BarrierQuery, UnfinishedGroups } from '../receive/passed-barriers.ts';
import type { ReceiveProcessor } from '../receive/receive-processor.ts';
import { orderNotice } from '../receive/order-waits.ts';
import { listUnfinishedGroups } from '../receive/unfinished-groups.ts';
import { noTopic, sliceMoved } from '../refusals.ts';
import { fixedWork } from '../command-work.ts';
import type { QueueAlias } from '../../../model/queue-aliases.ts';
import { dataFormats } from '../../../model/data-formats.ts';

/**
 * A request for the end offsets of FIFO queues that have moved. The new owner sends it to the broker group that owned the queues
 * before.
 */
export interface MovedQueues {
  readonly brokerGroup: string;
  readonly topic: string;
  /**
   * The version of the placement that moved the queues. The former owner cannot report final end offsets until it has stored this
   * placement, because it still accepts messages for the queues until then.
   */
  readonly version: number;
  /** The ids that the moved queues have in the broker group that owned them before. */
  readonly queueIds: readonly number[];
}

/** A consumer group counts as running for this long after a receive, which exceeds the longest poll. */
const runningMs = 60_000;
const noticesMax = 16;

/** Announces that other queues have inherited the messages for which a topic's barriers may wait. */
export interface BarrierRedirect {
  readonly topic: string;
  readonly aliases: readonly QueueAlias[];
}

/** A topic's number of queues, and those of its broker groups that are still in the cluster. */
export interface Survivors {
  readonly queues: number;
  readonly parts: readonly { readonly name: string; readonly part: number }[];
}

/**
 * Keeps FIFO topics in order when their queues move to another broker group. The new owner requests the queues' end offsets from
 * the former owner, and accepts messages only after the response. The new owner then sets an ordering barrier: a consumer group
 * receives no new message of a message group until it has consumed that group's messages below the end offsets. The new owner polls the former
 * owner for each consumer group's progress (`src/broker/reconcilers/barrier-poller.ts`).
 */
export class BarrierProcessor {
  readonly #context: LeaderContext;
  readonly #receives: ReceiveProcessor;

  constructor(context: LeaderContext, receives: ReceiveProcessor) {
    this.#context = context;
    this.#receives = receives;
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

  /** Describes the running consumer groups that wait because queues were added or moved. */
  notices(): string[] {
    const { state, clock, classicActivity } = this.#context;
    const notices: string[] = [];
    for (const topic of state.topics.all()) {
      if (topic.deleted || (topic.growths.length === 0 && topic.barriers.isEmpty)) continue;
      for (const group of topic.groups.keys()) {
        const usedMs = this.#receives.groupReceives(topic, group)?.lastUsedMs ?? -Infinity;
        const isRunning = clock() - usedMs < runningMs || classicActivity.isActive(topic, group);
        const notice = isRunning ? orderNotice(this.#context, topic, group) : undefined;
        if (notice !== undefined && notices.push(notice) === noticesMax) return notices;
      }
    }
    return notices;
  }

  /** Requests end offsets if the topic has queues that are still moving to this broker group. Called whenever the topic changes. */
  wake({ deleted, barriers, config }: TopicState): void {
    if (!deleted && barriers.arriving.size > 0) this.#context.host.otherGroups().pollQueueEnds(config.name);
  }

  /** Requests end offsets for every topic with a queue move that an earlier leader did not finish. */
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
   * Returns the broker groups to query for end offsets if the former owner of the moved queues is permanently gone. Returns
   * undefined if the former owner still exists. Only the former owner recorded which broker groups hold the queues' earlier
   * messages, so all of the topic's remaining broker groups must be queried.
   */
  survivors({ brokerGroup, topic }: MovedQueues): Survivors | undefined {
    const { brokerGroups, topics } = this.#context.state;
    const config = topics.get(topic)?.config;
    if (!brokerGroups.isGone(brokerGroup) || config?.placement === undefined) return undefined;
    const parts = config.placement.groups.map((name, part) => ({ name, part }));
    return { queues: config.queues, parts: parts.filter(({ name }) => !brokerGroups.isGone(name)) };
  }

  /**
   * Serves a new owner's request for the end offsets of moved queues. For each queue, in request order, the reply lists the end
   * offset in this broker group and the end offsets in the queue's earlier owners.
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
   * Completes a move of FIFO queues to this broker group. Records the end offsets that the former owner has reported, and lets
   * the queues accept messages.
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
    this.#context.workQueue.submit(fixedWork([{ kind: 'takeQueues', name, version, queues }], reply));
  }

  redirect({ topic, aliases }: BarrierRedirect, reply: Reply<null>): void {
    const work = fixedWork([{ kind: 'redirectBarriers', topic, aliases }], reply);
    this.#context.workQueue.submit({ since: dataFormats.inheritedQueues, ...work });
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
          // An end offset beyond the local queue's end refers to a lost broker group that had the same name, so its messages are
          // gone.
          if (this.#isGone(topic, end) || end.end > topic.maxOffset(end.queueId)) return 'gone';
          const committed = topic.progress(group, end.queueId)?.committed ?? 0;
          return !isBehind && Math.max(committed, topic.firstOffset(end.queueId)) >= end.end
            ? 'passed'
            : 'waits';
        }),
      );
    });
  }

  /** Reports which message groups a consumer group has not finished in the queues that have moved to another broker group. */
  unfinished({ topic: name, group, ends }: BarrierQuery, reply: Reply<UnfinishedGroups>): void {
    this.#context.reads.read(reply, () => {
      const topic = this.#context.state.topics.get(name);
      return topic === undefined ? noTopic(name) : done(listUnfinishedGroups(topic, group, ends));
    });
  }

  /**
   * Removes the ordering barriers that depend on broker groups that have left the cluster. Such a barrier must not remain,
   * because a new broker group with the same name would number its offsets from the beginning.
   */
  openGone(): void {
    const { topics, brokerGroups } = this.#context.state;
    for (const { barriers, queueIds, config } of topics.where(isPlaced)) {
      const { name, placement } = config;
      if (barriers.isEmpty || placement === undefined) continue;
      const all = highestEnds(queueIds.flatMap((queueId) => barriers.of(queueId)));
      const ends = all.filter(({ queueId }) => brokerGroups.isGone(groupOfQueue(placement, queueId)));
      if (ends.length > 0)
        this.#context.workQueue.submit(fixedWork([{ kind: 'openGates', name, ends }], () => undefined));
    }
  }

  /**
   * Returns the queries to send to the former owners of a topic's moved queues. Each query asks whether the consumer group has
   * consumed the messages that remain at one former owner.
   */
  queries(topic: string, group: string): readonly BarrierQuery[] {
    return this.#context.barriers.queries(topic, group);
  }

  /**
   * Records a former owner's response about a consumer group's progress. If the consumer group has consumed all earlier messages
   * there, the messages behind the ordering barrier become deliverable.
   */
  recordResponses(
    query: BarrierQuery,
    responses: readonly BarrierResponse[],
    unfinished: UnfinishedGroups = [],
  ): void {
    const { closed, barriers, state } = this.#context;
    const topic = state.topics.get(query.topic);
    if (closed || topic === undefined) return;
    barriers.recordResponses(query, responses, unfinished);
    const ends = query.ends.filter((_end, at) => responses[at] === 'gone');
    // Remove the barriers whose earlier messages are gone. If the command fails, the next response triggers it again.
    if (ends.length > 0)
      this.#context.workQueue.submit(
        fixedWork([{ kind: 'openGates', name: query.topic, ends }], () => undefined),
      );
    this.#receives.wake(topic);
  }
}

function isPlaced({ placement }: TopicState['config']): boolean {
  return placement !== undefined;
}
