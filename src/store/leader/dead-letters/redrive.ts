import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { done, refused } from '../../../errors/outcome.ts';
import { ownerOf, versionOf } from '../../../model/placement.ts';
import { messageRecord } from '../../../model/message/message-record.ts';
import type { Reply, SendRequest } from '../../api.ts';
import { deadLetterQueues } from '../../backlog.ts';
import { keyElsewhere, originOf, redrivenRecord } from '../../dead-letter.ts';
import { copyRoomBytes } from '../../limits.ts';
import { messageGroupHash } from '../../../model/message/record-fields.ts';
import type { QueueProgress } from '../../progress.ts';
import { QueueReader } from '../../queue-reader.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics.ts';
import type { SessionContext } from '../context.ts';
import type { ReceiveProcessor } from '../waiting-receives/receive-processor.ts';
import { deadLettersInUse, RedriveWork, type DeadLetter, type QueueOwner } from './redrive-work.ts';
import { noTopic, notLeader, overloaded } from '../refusals.ts';
import { checkMessages } from '../send/send-checks.ts';
import type { SendProcessor } from '../send/sends.ts';
import type { DeadLetterQueue, RedriveRequest, RedriveResult } from '../../../model/dead-letters.ts';

/** The maximum number and total size of the dead letters that one request redrives. The batch must fit in one log entry. */
const deadLettersMax = 64;
const bytesMax = 4 * 1024 * 1024;

/**
 * The batch of dead letters that one redrive request handles, in offset order. `next` is the offset at which the next batch
 * starts.
 */
interface Step {
  readonly letters: DeadLetter[];
  /**
   * `fromNext` is the consumer group's first undelivered offset in the dead-letter queue. Redriving this batch advances that
   * offset to `toNext`.
   */
  readonly fromNext: number;
  toNext: number;
  next: number;
}

/**
 * Redrives dead letters to their original topic or to a given topic. A redrive consumes the dead-letter topic in the name of the
 * consumer group that owns the dead letters. Each redrive therefore resumes where the previous one stopped, even on a new leader.
 * Dead letters that cannot be redriven remain unacknowledged.
 */
export class RedriveProcessor {
  /**
   * Sends messages to another broker group, which skips duplicates. Resolves to undefined on success, or to the reason for a
   * failure.
   */
  deliver: (brokerGroup: string, request: SendRequest) => Promise<string | undefined> = () =>
    Promise.resolve('the target queue is in another broker group');
  readonly #context: SessionContext;
  readonly #sends: SendProcessor;
  readonly #receives: ReceiveProcessor;
  readonly #reader: QueueReader;

  constructor(
    context: SessionContext,
    processors: { readonly sends: SendProcessor; readonly receives: ReceiveProcessor },
  ) {
    this.#context = context;
    this.#sends = processors.sends;
    this.#receives = processors.receives;
    this.#reader = new QueueReader(context);
  }

  /** Lists the queues of all dead-letter topics. */
  list(reply: Reply<readonly DeadLetterQueue[]>): void {
    this.#context.reads.read(reply, () => done(deadLetterQueues(this.#context)));
  }

  /**
   * Redrives one batch of dead letters. Normally, a single log entry stores a redriven message and acknowledges its dead letter.
   * If the target is a FIFO queue in another broker group, the leader first sends the message there and then commits the ack.
   * The message may then be sent more than once, but the other broker group deduplicates it by id.
   */
  redrive(request: RedriveRequest, reply: Reply<RedriveResult>): void {
    const refusal = this.#context.closed ? notLeader : this.#sends.refusal();
    if (refusal !== undefined) return reply(refusal);
    const group = groupOfDeadLetters(request.topic);
    const topic = this.#context.state.topics.get(request.topic);
    if (topic === undefined) return this.#context.reads.read(reply, () => noTopic(request.topic));
    if (group === undefined || topic.config.type !== 'NORMAL')
      return reply(refused('INVALID_ARGUMENT', `${request.topic} is not a dead-letter topic of type NORMAL`));
    // Reserve the queue, because a concurrent receive would lease the dead letters that this step redrives.
    const release = this.#receives.reserve(topic, group, request.queueId);
    if (release === undefined) return reply(deadLettersInUse);
    const finish: Reply<RedriveResult> = (outcome) => {
      release();
      reply(outcome);
    };
    this.#step(request, { topic, group }, finish).catch((error: unknown) => {
      const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
      finish(refused(code, toError(error).message));
    });
  }

  async #step(
    request: RedriveRequest,
    place: { readonly topic: TopicState; readonly group: string },
    reply: Reply<RedriveResult>,
  ): Promise<void> {
    const step = await this.#scan(request, place);
    if (this.#context.closed) return reply(notLeader);
    if (request.dryRun) return reply(done(resultOf(step)));
    await this.#sendRemoteCopies(step.letters);
    const { topic, group } = place;
    const { queueId } = request;
    const ref = { group, topic: topic.config.name, queueId };
    const work = new RedriveWork(
      {
        sends: this.#sends,
        ref,
        progress: () => topic.progress(group, queueId),
        topicExists: () =>
          this.#sends.topic(ref.topic) === topic && step.fromNext >= topic.baseOffset(queueId),
      },
      step,
      (outcome) => reply(outcome.kind === 'done' ? done(resultOf(step)) : outcome),
    );
    return this.#log(work, reply);
  }

  /**
   * Adds a redrive batch to the work queue. Leadership may have ended while the batch's messages were being sent to other broker
   * groups. In that case the method replies with NOT_LEADER, because the work queue is no longer processed.
   */
  #log(work: RedriveWork, reply: Reply<never>): void {
    if (this.#context.closed) reply(notLeader);
    else if (!this.#context.workQueue.push(work)) reply(overloaded);
  }

  /** Sends the redriven messages whose queues belong to other broker groups. Storing those messages locally would break FIFO order. */
  async #sendRemoteCopies(letters: readonly DeadLetter[]): Promise<void> {
    const runs = new Map<string, DeadLetter[]>();
    for (const deadLetter of letters) {
      const { target = '', place } = deadLetter;
      if (place === undefined || place.brokerGroup === this.#context.groupName) continue;
      const run = `${place.brokerGroup} ${place.placement} ${target}`;
      runs.set(run, [...(runs.get(run) ?? []), deadLetter]);
    }
    await Promise.all([...runs.values()].map((run) => this.#sendRun(run)));
  }

  /** Sends redriven messages in one request. The caller must ensure that they all have the same target topic and broker group. */
  async #sendRun(letters: readonly DeadLetter[]): Promise<void> {
    const [{ target = '', place } = {}] = letters;
    if (place === undefined) return;
    const copies = letters.flatMap(({ copy }) => (copy === undefined ? [] : [copy]));
    for (const copy of copies) keyElsewhere(copy, this.#context.groupName).copy(copy, messageRecord.idHash);
    const { brokerGroup, placement } = place;
    const request = { topic: target, records: Buffer.concat(copies), count: copies.length, placement };
    const problem = await this.deliver(brokerGroup, request);
    if (problem !== undefined) for (const deadLetter of letters) deadLetter.problem = problem;
  }

  /** Reads the next batch of dead letters to redrive. */
  async #scan(
    request: RedriveRequest,
    { topic, group }: { readonly topic: TopicState; readonly group: string },
  ): Promise<Step> {
    const { queueId } = request;
    const progress = topic.progress(group, queueId);
    const fromNext = progress?.next ?? topic.baseOffset(queueId);
    const step: Step = { letters: [], fromNext, toNext: fromNext, next: request.until };
    const max = Math.min(Math.max(1, request.max), deadLettersMax);
    const room = Math.min(bytesMax, this.#context.limits.maxEntryBytes - copyRoomBytes / 2);
    let bytes = 0;
    for (const offset of wanted(progress, this.#range(request, topic, fromNext))) {
      const lease = progress?.leases.get(offset);
      const deadLetter = await this.#read(topic, { queueId, offset, lease }, request.to);
      bytes += deadLetter === undefined ? 0 : bytesOf(deadLetter);
      const isFull = step.letters.length === max || (step.letters.length > 0 && bytes > room);
      if (isFull) {
        step.next = offset;
        break;
      }
      if (deadLetter !== undefined) step.letters.push(deadLetter);
      // Move the consumer group past this offset, even if retention has already removed the dead letter.
      if (offset >= fromNext) step.toNext = offset + 1;
    }
    return step;
  }

  #range(request: RedriveRequest, topic: TopicState, fromNext: number): Range {
    const kept = minOffset(topic, this.#context.queues, request.queueId);
    const from = Math.max(request.from, kept);
    // Only a dry run may skip undelivered dead letters below `request.from`. In a real redrive, they would count as consumed and
    // be lost.
    const fresh = request.dryRun ? Math.max(from, fromNext) : Math.max(kept, fromNext);
    return { from, fresh, until: Math.min(request.until, topic.maxOffset(request.queueId)) };
  }

  /** Reads a dead letter and builds the message to republish. Returns undefined if retention has removed the dead letter. */
  async #read(
    topic: TopicState,
    at: Pick<DeadLetter, 'lease'> & { readonly queueId: number; readonly offset: number },
    to: string,
  ): Promise<DeadLetter | undefined> {
    const { queueId, offset, lease } = at;
    const units = await this.#context.queues.read(topic.config.name, queueId, offset, 1);
    const record = units.count === 0 ? undefined : await this.#reader.record(topic, queueId, units, 0);
    if (record === undefined) return undefined;
    const deadLetter = { offset, lease, generation: lease?.generation ?? 0 };
    const { clients, clock } = this.#context;
    if (lease !== undefined && clients.leaseEnd(lease) > clock())
      return { ...deadLetter, problem: 'a consumer of the group is processing the dead letter' };
    const target = to === '' ? originOf(record)?.topic : to;
    if (target === undefined)
      return { ...deadLetter, problem: 'the dead letter does not record its original topic' };
    const copy = redrivenRecord(record, target);
    const problem = this.#problem(target, copy);
    return problem === undefined
      ? { ...deadLetter, target, copy, place: this.#placeOf(target, copy) }
      : { ...deadLetter, problem };
  }

  /**
   * Returns the broker group that must store a redriven message. The result is the local broker group, unless the target is a
   * FIFO topic that spans several broker groups.
   */
  #placeOf(target: string, copy: Buffer): QueueOwner {
    const { groupName } = this.#context;
    const config = this.#sends.topic(target)?.config;
    const placement = config?.placement;
    if (config?.type !== 'FIFO' || placement === undefined) return { brokerGroup: groupName, placement: 0 };
    const queue = (messageGroupHash(copy, 0) ?? 0) % config.queues;
    return {
      brokerGroup: placement.groups[ownerOf(placement, queue)] ?? groupName,
      placement: versionOf(config),
    };
  }

  #problem(target: string, copy: Buffer): string | undefined {
    const topic = this.#sends.topic(target);
    if (topic === undefined) return `topic ${target} does not exist in this broker group`;
    const problem = checkMessages({ topic: target, records: copy, count: 1 }, topic);
    return problem === undefined || problem.kind === 'done' ? undefined : problem.message;
  }
}

interface Range {
  readonly from: number;
  /** The first offset that has never been leased to the consumer group. */
  readonly fresh: number;
  readonly until: number;
}

/** Yields the offsets of the dead letters that are not yet acknowledged: first those with a lease, then those never delivered. */
function* wanted(progress: QueueProgress | undefined, range: Range): Generator<number> {
  const held = [...(progress?.leases.keys() ?? [])];
  for (const offset of held) if (offset >= range.from && offset < range.until) yield offset;
  for (let offset = range.fresh; offset < range.until; offset++) yield offset;
}

function bytesOf({ copy }: DeadLetter): number {
  return copy?.length ?? 0;
}

function resultOf({ letters, next }: Step): RedriveResult {
  const skipped = letters.filter(({ problem }) => problem !== undefined);
  const problem = skipped.at(-1)?.problem ?? '';
  return { moved: letters.length - skipped.length, skipped: skipped.length, next, problem };
}
