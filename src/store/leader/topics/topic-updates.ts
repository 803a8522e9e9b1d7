import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import type { Reply } from '../../api.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { growthsMax } from '../../topics/growth.ts';
import type { TopicState } from '../../topics/topics.ts';
import { formatProblem, topicProblem } from './topics.ts';
import { addRecord } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder, Work } from '../work-queue.ts';
import { noTopic, notLeader, pinnedTopic } from '../refusals.ts';
import type { SendProcessor } from '../send/sends.ts';
import type { Tail } from '../send/tail.ts';
import { versionOf } from '../../../model/placement.ts';
import {
  isOrdered,
  isSharedInOrder,
  topicSettings,
  type TopicConfig,
  type TopicUpdate,
} from '../../../model/topics.ts';
import { isFrontTopic } from '../../../model/front-topics.ts';
import { indexProblem, typeProblem } from '../../../model/setting-checks.ts';
import { changedValues } from '../../../model/setting-table.ts';

const updateBytes = 512;

/** Handles changes to topic settings. */
export class TopicUpdateProcessor {
  readonly #context: LeaderContext;
  readonly #sends: SendProcessor;

  constructor(context: LeaderContext, sends: SendProcessor) {
    this.#context = context;
    this.#sends = sends;
  }

  update(update: TopicUpdate, reply: Reply<TopicConfig>): void {
    if (this.#context.closed) return reply(notLeader);
    const topic = this.#sends.topic(update.name);
    if (topic === undefined) return this.#context.reads.read(reply, () => noTopic(update.name));
    const problem =
      typeProblem(topic.config, update) ??
      indexProblem(topic.config, update) ??
      topicProblem({ ...topic.config, ...changedValues(topicSettings, update) }) ??
      formatProblem(this.#context, update);
    if (problem !== undefined) return reply(problem);
    const { workQueue } = this.#context;
    const forbidsSends = update.permission === 'READ' || update.permission === 'NONE';
    const confirm = forbidsSends ? workQueue.afterSends(reply, this.#sends.tail(topic).share) : reply;
    const work = new UpdateWork(this.#sends, update, confirm);
    workQueue.submit(this.#context.changeIds.once(reply, work));
  }
}

/**
 * Appends one topic update to the Raft log. If the update adds queues, messages before it in the log use the old number of
 * queues, and messages after it use the new number. The mapping of message groups to queues therefore changes at exactly that
 * position.
 */
class UpdateWork implements Work {
  readonly bytes = updateBytes;
  readonly #sends: SendProcessor;
  readonly #update: TopicUpdate;
  readonly #reply: Reply<TopicConfig>;
  #topic: TopicState | undefined;
  #queuesBefore = 0;

  constructor(sends: SendProcessor, update: TopicUpdate, reply: Reply<TopicConfig>) {
    this.#sends = sends;
    this.#update = update;
    this.#reply = reply;
  }

  emit(draft: DraftBuilder): boolean {
    const change = this.#update;
    const topic = this.#sends.topic(change.name);
    if (topic === undefined) {
      this.#reply(noTopic(change.name));
      return false;
    }
    const tail = this.#sends.tail(topic);
    const queues = change.queues ?? tail.queues;
    const problem = queuesProblem(topic, tail, queues);
    if (problem !== undefined) {
      this.#reply(problem);
      return false;
    }
    this.#topic = topic;
    this.#queuesBefore = tail.queues;
    tail.queues = queues;
    addRecord(draft, encodeCommand({ kind: 'updateTopic', change }));
    return true;
  }

  undo(): void {
    if (this.#topic !== undefined) this.#sends.tail(this.#topic).queues = this.#queuesBefore;
  }

  applied(): void {
    // The topic may have been deleted right after this command. The update still took effect, and `#topic` keeps the updated
    // settings. A duplicate has emitted nothing, and replies with the current settings.
    const topic = this.#topic ?? this.#sends.topic(this.#update.name);
    this.#reply(topic === undefined ? noTopic(this.#update.name) : done(topic.config));
  }

  failed(outcome: Outcome<never>): void {
    this.#reply(outcome);
  }
}

function queuesProblem(topic: TopicState, tail: Tail, wanted: number): Outcome<never> | undefined {
  const { name, type } = topic.config;
  const now = tail.queues;
  if (wanted < now)
    return refused(
      'INVALID_ARGUMENT',
      `topic ${name} has ${now} queues, and the number of queues cannot be reduced`,
    );
  if (wanted > now && (tail.isPinned || isFrontTopic(topic.config)))
    return pinnedTopic(name, 'have more queues');
  if (wanted === now || !isOrdered(type)) return undefined;
  // Only gateways of older releases send this update for a FIFO topic that spans broker groups. Newer gateways request a
  // placement with more queues instead.
  if (isSharedInOrder(topic.config))
    return refused(
      'INVALID_ARGUMENT',
      `topic ${name} is a FIFO topic that spans broker groups; send the request to a broker of a newer release to add queues`,
    );
  if (tail.placement !== versionOf(topic.config))
    return refused('CHANGE_PENDING', `topic ${name} is moving to other broker groups; retry later`);
  if (topic.growths.length < growthsMax) return undefined;
  const text = `the queue count of FIFO topic ${name} has already been increased ${growthsMax} times, which is the limit; retry after retention has deleted the messages from before the first increase`;
  return refused('LIMIT_EXCEEDED', text);
}
