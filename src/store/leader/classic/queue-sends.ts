import { assert } from '../../../errors/flotilla-error.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import type { QueueSendResult } from '../../../model/classic/queues.ts';
import { messageRecord } from '../../../model/message/message-record.ts';
import { shareOf } from '../../../model/placement.ts';
import {
  notInQueue,
  type CombinedSends,
  type Reply,
  type ReplyToEach,
  type SendRequest,
  type SendResult,
} from '../../api.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic } from '../refusals.ts';
import { pendingTypeOf } from '../send/dedup.ts';
import type { SendProcessor } from '../send/sends.ts';
import { topicProblem } from '../topics/topics.ts';
import { classicRefusal } from './write-commands.ts';

/** The messages of one classic send. `queue` is undefined if the producer lets the leader choose. */
export type QueueSendRequest = Pick<
  SendRequest,
  'topic' | 'records' | 'count' | 'queue' | 'timeoutMs' | 'holdMs'
>;

/** Stores messages in the queue that the producer chose. Slices do not apply, because the producer also chose the broker group. */
export class QueueSends {
  readonly #context: LeaderContext;
  readonly #sends: SendProcessor;

  constructor(context: LeaderContext, sends: SendProcessor) {
    this.#context = context;
    this.#sends = sends;
  }

  send(request: QueueSendRequest, reply: Reply<QueueSendResult>): void {
    const refusal = classicRefusal(this.#context);
    if (refusal !== undefined) return reply(refusal);
    const topic = this.#sends.topic(request.topic);
    if (topic === undefined)
      return this.#context.reads.readTopic(request.topic, reply, () => noTopic(request.topic));
    const problem = this.#problem(topic, request);
    if (problem !== undefined) return reply(problem);
    const { placement } = this.#sends.tail(topic);
    const send = toSend(request, placement);
    return this.#sends.send(send, (outcome) => this.#respond(topic, send, outcome, reply));
  }

  /** Like `SendProcessor.sendCombined`. */
  sendCombined(
    { topic: name, records, requests }: CombinedSends<QueueSendRequest>,
    reply: ReplyToEach<QueueSendResult>,
  ): boolean {
    const topic = this.#sends.topic(name);
    if (topic === undefined || classicRefusal(this.#context) !== undefined) return false;
    if (requests.some((request) => this.#problem(topic, request) !== undefined)) return false;
    const sends = requests.map((request) => toSend(request, 0));
    return this.#sends.sendCombined({ topic: name, records, requests: sends }, (index, outcome) => {
      const send = sends[index];
      assert(send !== undefined, 'an outcome belongs to none of the combined sends');
      this.#respond(topic, send, outcome, (result) => reply(index, result));
    });
  }

  #respond(
    topic: TopicState,
    send: SendRequest,
    outcome: Outcome<SendResult>,
    reply: Reply<QueueSendResult>,
  ): void {
    if (outcome.kind === 'done') this.#locate(topic, send, outcome.value, reply);
    // The placement changed while the send waited in the write queue, so the new placement decides.
    else if (
      outcome.kind === 'refused' &&
      outcome.code === 'SLICE_MOVED' &&
      this.#sends.tail(topic).placement > (send.placement ?? 0)
    )
      this.send(send, reply);
    else reply(outcome);
  }

  #problem({ config }: TopicState, { queue = 0, records }: QueueSendRequest): Outcome<never> | undefined {
    const { groupName } = this.#context;
    const { name, queues, placement } = config;
    if (queue >= queues)
      return refused(
        'INVALID_ARGUMENT',
        `topic ${name} has no queue ${queue}; its queues are 0 to ${queues - 1}`,
      );
    // Expired transactions move to a topic with a longer name, which the creation of this topic may not have validated.
    const problem =
      pendingTypeOf(records, 0) === 'TRANSACTION'
        ? topicProblem({ ...config, type: 'TRANSACTION' })
        : undefined;
    if (problem !== undefined) return problem;
    // Producers refresh their routes every 30 s, so a former owner accepts sends until the 60-second cooldown ends.
    if (placement === undefined || placement.formerOwners.length > 0) return undefined;
    return shareOf(placement, placement.groups.indexOf(groupName)) > 0
      ? undefined
      : refused('SEND_ELSEWHERE', `broker group ${groupName} no longer accepts messages for topic ${name}`);
  }

  /** Replies with the physical offsets of the stored messages. The send has succeeded even if they cannot be read. */
  #locate(
    topic: TopicState,
    request: QueueSendRequest,
    stored: SendResult,
    reply: Reply<QueueSendResult>,
  ): void {
    const { count, records } = request;
    const [queueId = notInQueue] = stored.queueIds;
    const [queueOffset = 0] = stored.queueOffsets;
    if (queueId === notInQueue) {
      const pending = this.#sends.pendingOf(pendingTypeOf(records, 0) ?? 'DELAY');
      const slot = pending.find(records, messageRecord.idHash);
      const physicalOffsets = [slot < 0 ? 0 : pending.positionAt(slot)];
      return reply(done({ queue: request.queue ?? 0, queueOffset: 0, physicalOffsets }));
    }
    const respond = (units?: { readonly count: number; recordOffset(i: number): number }): void => {
      const physicalOffsets: number[] = [];
      for (let i = 0; i < count; i++)
        physicalOffsets.push(units !== undefined && i < units.count ? units.recordOffset(i) : 0);
      reply(done({ queue: queueId - topic.firstQueue, queueOffset, physicalOffsets }));
    };
    const units = this.#context.queues.read(topic.config.name, queueId, queueOffset, count);
    return units instanceof Promise ? void units.then(respond, () => respond()) : respond(units);
  }
}

/** Lists the fields, because an object spread would cost more than the rest of the send's admission. */
function toSend(
  { topic, records, count, queue, timeoutMs, holdMs }: QueueSendRequest,
  placement: number,
): SendRequest {
  // RocketMQ's brokers store every classic message, whatever the topic's type is.
  return { topic, records, count, queue, timeoutMs, holdMs, placement, allowsAnyType: true };
}
