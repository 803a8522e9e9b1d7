import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { done, mapDone, refused, type Outcome, type Refusal } from '../../../errors/outcome.ts';
import { ownerOf, versionOf } from '../../../model/placement.ts';
import { messageRecord } from '../../../model/message/message-record.ts';
import type { Reply } from '../../api.ts';
import { deadLetterQueues } from '../../queues/backlog.ts';
import { keyElsewhere, originOf, redrivenRecord } from '../../messages/dead-letter.ts';
import { copyRoomBytes } from '../../limits.ts';
import { messageGroupHash } from '../../../model/message/record-fields.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import type { ReceiveProcessor } from '../receive/receive-processor.ts';
import { pendingOffsets, type OffsetRange, type PendingDeadLetters } from './pending-dead-letters.ts';
import { deadLettersInUse, RedriveWork, type DeadLetter, type QueueOwner } from './redrive-work.ts';
import { noTopic, notLeader } from '../refusals.ts';
import { checkMessages } from '../send/send-checks.ts';
import type { SendProcessor } from '../send/sends.ts';
import type {
  DeadLetterQueue,
  RedriveOneRequest,
  RedriveOneResult,
  RedriveRequest,
  RedriveResult,
} from '../../../model/dead-letters.ts';
import { isOrdered } from '../../../model/topics.ts';
import { withRecipient } from '../../../model/message/recipient.ts';
import { FilterCache } from '../../../model/filter/filter-cache.ts';
import type { FilterExpression } from '../../../model/filter/message-filter.ts';
import { FilterSyntaxError } from '../../../model/filter/syntax-error.ts';
import { classicSubscriptions } from '../consumer-groups/filter-problems.ts';
import { mayUser } from '../../../model/identity/access.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { Eventually, FilterShare } from '../../../model/filter/filter-scheduler.ts';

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
  /** The first of the undelivered offsets that a redrive of one dead letter passes over. */
  readonly passedFrom?: number;
}

/** A consumer group's dead-letter queue during a redrive. */
interface Queue {
  readonly topic: TopicState;
  readonly group: string;
  readonly queueId: number;
  /** Whether only this consumer group receives the redriven messages. */
  readonly isGroupOnly: boolean;
  readonly publisher: string | undefined;
  readonly share: FilterShare;
}

/**
 * Redrives dead letters to their original topic or to a given topic. A redrive consumes the dead-letter topic in the name of the
 * consumer group that owns the dead letters. Each redrive therefore resumes where the previous one stopped, even on a new leader.
 * Dead letters that cannot be redriven remain unacknowledged.
 */
export class RedriveProcessor {
  readonly #context: LeaderContext;
  readonly #sends: SendProcessor;
  readonly #receives: ReceiveProcessor;
  readonly #pending: PendingDeadLetters;
  readonly #filters = new FilterCache();

  constructor(
    context: LeaderContext,
    processors: { readonly sends: SendProcessor; readonly receives: ReceiveProcessor },
    pending: PendingDeadLetters,
  ) {
    this.#context = context;
    this.#sends = processors.sends;
    this.#receives = processors.receives;
    this.#pending = pending;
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
    this.#withQueue(request, reply, async (queue, finish) => {
      const step = await this.#scan(request, queue);
      const end: Reply<null> = (outcome) =>
        finish(outcome.kind === 'done' ? done(resultOf(step, queue)) : outcome);
      await this.#commit(step, { ...queue, dryRun: request.dryRun }, end);
    });
  }

  /**
   * Redrives the dead letter at one offset. The consumer group's progress is a single offset plus leases, so the undelivered dead
   * letters before that offset get an expired lease. They stay pending, and a later redrive finds them but not this dead letter.
   */
  redriveOne(request: RedriveOneRequest, reply: Reply<RedriveOneResult>): void {
    this.#withQueue(request, reply, async (queue, finish) => {
      const step = await this.#single(request, queue);
      // Confirm leadership before refusing, because a former leader's progress may be stale.
      if (step.kind !== 'done') return this.#context.reads.read(finish, () => step);
      return this.#commit(step.value, { ...queue, dryRun: request.dryRun }, (outcome) => {
        const problem = step.value.letters[0]?.problem;
        if (outcome.kind === 'done' && problem !== undefined) finish(notRedriven(problem));
        else finish(mapDone(outcome, () => (queue.isGroupOnly ? { isGroupOnly: true } : null)));
      });
    });
  }

  /** Validates a redrive request, and keeps the dead-letter queue reserved until `run` calls `finish` or fails. */
  #withQueue<T>(
    request: Pick<RedriveRequest, 'topic' | 'queueId' | 'isGroupOnly' | 'publisher'>,
    reply: Reply<T>,
    run: (queue: Queue, finish: Reply<T>) => Promise<void>,
  ): void {
    const refusal = this.#context.closed ? notLeader : this.#sends.refusal();
    if (refusal !== undefined) return reply(refusal);
    const group = groupOfDeadLetters(request.topic);
    const topic = this.#context.state.topics.get(request.topic);
    if (topic === undefined) return this.#context.reads.read(reply, () => noTopic(request.topic));
    if (group === undefined || topic.config.type !== 'NORMAL')
      return reply(refused('INVALID_ARGUMENT', `${request.topic} is not a dead-letter topic of type NORMAL`));
    if (!topic.has(request.queueId))
      return reply(refused('INVALID_ARGUMENT', `topic ${request.topic} has no queue ${request.queueId}`));
    // Reserve the queue, because a concurrent receive would lease the dead letters that this step redrives.
    const release = this.#receives.reserve(topic, group, request.queueId);
    if (release === undefined) return reply(deadLettersInUse);
    const finish: Reply<T> = (outcome) => {
      release();
      reply(outcome);
    };
    // Before the upgrade is finalized, an older release could become the leader, and would ignore the recipient.
    const isGroupOnly = request.isGroupOnly === true && this.#context.format() >= dataFormats.groupRedrives;
    const { queueId, publisher } = request;
    const share = this.#context.filterScheduler.share({ topic: request.topic, group });
    run({ topic, group, queueId, isGroupOnly, publisher, share }, finish).catch((error: unknown) => {
      const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
      finish(refused(code, toError(error).message));
    });
  }

  /** Stores the redriven messages of a batch and acknowledges its dead letters, unless this is a dry run. */
  async #commit(
    step: Step,
    request: Queue & { readonly dryRun: boolean },
    reply: Reply<null>,
  ): Promise<void> {
    if (this.#context.closed) return reply(notLeader);
    const refusal = this.#publisherRefusal(step, request);
    if (refusal !== undefined) return reply(refusal);
    if (request.dryRun) return reply(done(null));
    await this.#sendRemoteCopies(step.letters);
    const { topic, group, queueId } = request;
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
      reply,
    );
    this.#context.workQueue.submit(work);
  }

  /** Refuses the whole batch if the publisher lacks the right `pub` on one of its destinations (S150). */
  #publisherRefusal({ letters }: Step, { publisher }: Queue): Refusal | undefined {
    if (publisher === undefined) return undefined;
    const user = this.#context.state.access.users.get(publisher);
    const denied = [...new Set(letters.flatMap(({ target }) => target ?? []))].find(
      (target) => user === undefined || !mayUser(user, 'pub', 'topic', target),
    );
    if (denied === undefined) return undefined;
    return refused(
      'FORBIDDEN',
      `user ${publisher} lacks the right "pub" on topic ${denied}, which a redrive to all consumer groups requires`,
    );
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
    const problem = await this.#context.host.otherGroups().deliver(brokerGroup, request);
    if (problem !== undefined) for (const deadLetter of letters) deadLetter.problem = problem;
  }

  /** Reads the next batch of dead letters to redrive. */
  async #scan(request: RedriveRequest, queue: Queue): Promise<Step> {
    const { topic, group, queueId } = queue;
    const progress = topic.progress(group, queueId);
    const fromNext = progress?.next ?? topic.baseOffset(queueId);
    const step: Step = { letters: [], fromNext, toNext: fromNext, next: request.until };
    const max = Math.min(Math.max(1, request.max), deadLettersMax);
    const room = Math.min(bytesMax, this.#context.limits.maxEntryBytes - copyRoomBytes / 2);
    let bytes = 0;
    for (const offset of pendingOffsets(progress, this.#range(request, topic, fromNext))) {
      const lease = progress?.leases.get(offset);
      const wasSpent = queue.share.isSpent;
      const deadLetter = await this.#read(queue, { offset, lease }, request.to);
      bytes += deadLetter === undefined ? 0 : bytesOf(deadLetter);
      const isFull = step.letters.length === max || (step.letters.length > 0 && (bytes > room || wasSpent));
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

  /** Reads one dead letter as a batch of its own. Returns a refusal if it is not pending or cannot be redriven. */
  async #single({ offset, to }: RedriveOneRequest, queue: Queue): Promise<Outcome<Step>> {
    const { topic, group, queueId } = queue;
    const { queues, limits } = this.#context;
    if (offset >= topic.maxOffset(queueId))
      return refused('INVALID_ARGUMENT', `the dead-letter queue ends before offset ${offset}`);
    const { next: fromNext, leases } = topic.progress(group, queueId) ?? {
      next: topic.baseOffset(queueId),
      leases: new Map<number, undefined>(),
    };
    const kept = minOffset(topic, queues, queueId);
    const lease = leases.get(offset);
    const passedFrom = Math.max(kept, fromNext);
    const older = offset - passedFrom + leases.size;
    if (offset > passedFrom && older > limits.maxLeasesPerQueue) {
      const text = `${older} older dead letters are pending, and a single redrive can pass at most ${limits.maxLeasesPerQueue}; redrive older ones first`;
      return refused('LIMIT_EXCEEDED', text);
    }
    const isPending = offset >= kept && (offset >= fromNext || lease !== undefined);
    const letter = isPending ? await this.#read(queue, { offset, lease }, to) : undefined;
    if (letter === undefined)
      return refused('MESSAGE_NOT_FOUND', 'the dead letter was already redriven, acknowledged or deleted');
    if (letter.problem !== undefined) return notRedriven(letter.problem);
    const next = offset + 1;
    return done({ letters: [letter], fromNext, toNext: Math.max(fromNext, next), next, passedFrom });
  }

  #range(request: RedriveRequest, topic: TopicState, fromNext: number): OffsetRange {
    const kept = minOffset(topic, this.#context.queues, request.queueId);
    const from = Math.max(request.from, kept);
    // Only a dry run may skip undelivered dead letters below `request.from`. In a real redrive, they would count as consumed and
    // be lost.
    const fresh = request.dryRun ? Math.max(from, fromNext) : Math.max(kept, fromNext);
    return { from, fresh, until: Math.min(request.until, topic.maxOffset(request.queueId)) };
  }

  /** Reads a dead letter and builds the message to republish. Returns undefined if retention has removed the dead letter. */
  async #read(
    queue: Queue,
    { offset, lease }: Pick<DeadLetter, 'offset' | 'lease'>,
    to: string,
  ): Promise<DeadLetter | undefined> {
    const { topic, group, queueId, isGroupOnly } = queue;
    const record = await this.#pending.record(topic, queueId, offset);
    if (record === undefined) return undefined;
    const deadLetter = { offset, lease, generation: lease?.generation ?? 0 };
    const { clients, clock } = this.#context;
    if (lease !== undefined && clients.leaseEnd(lease) > clock())
      return { ...deadLetter, problem: 'a consumer of the group is processing the dead letter' };
    const target = to === '' ? originOf(record)?.topic : to;
    if (target === undefined)
      return { ...deadLetter, problem: 'the dead letter does not record its original topic' };
    const message = redrivenRecord(record, target);
    const copy = isGroupOnly ? withRecipient(message, group) : message;
    // A classic producer can send a message of any type, so the original topic must take back any type.
    const problem =
      this.#problem(target, copy, to === '', queue) ?? (await this.#filterProblem(target, copy, queue));
    return problem === undefined
      ? { ...deadLetter, target, copy, place: this.#placeOf(target, copy) }
      : { ...deadLetter, problem };
  }

  /**
   * Returns the broker group that must store a redriven message. The result is the local broker group, unless the message has a
   * message group and the target is a FIFO topic that spans several broker groups.
   */
  #placeOf(target: string, copy: Buffer): QueueOwner {
    const { groupName } = this.#context;
    const config = this.#sends.topic(target)?.config;
    const placement = config?.placement;
    const hash = messageGroupHash(copy, 0);
    if (config === undefined || !isOrdered(config.type) || placement === undefined || hash === undefined)
      return { brokerGroup: groupName, placement: 0 };
    const queue = hash % config.queues;
    return {
      brokerGroup: placement.groups[ownerOf(placement, queue)] ?? groupName,
      placement: versionOf(config),
    };
  }

  /** A dead letter stays if its consumer group would skip the redriven message, and no other group would receive it (S132). */
  async #filterProblem(
    target: string,
    copy: Buffer,
    { group, isGroupOnly, share }: Queue,
  ): Promise<string | undefined> {
    const topic = this.#sends.topic(target);
    if (topic === undefined) return undefined;
    for (const each of new Set([group, ...(isGroupOnly ? [] : topic.groups.keys())]))
      if (!(await this.#skips(topic, each, copy, share))) return undefined;
    return 'no filter of the consumer group matches the message; start a consumer whose filter matches it, or redrive it to another topic';
  }

  /** Whether a consumer group has filters, none of which matches. An expired filter counts, because it dead-letters its messages. */
  async #skips(topic: TopicState, group: string, copy: Buffer, share: FilterShare): Promise<boolean> {
    const stored = this.#receives.groupFilters.isEnabled ? topic.filtersOf(group) : undefined;
    const classic = classicSubscriptions(this.#context, group).filter(
      (each) => each.topic === topic.config.name,
    );
    const filters = [
      ...(stored?.filters ?? []),
      ...(stored?.expired ?? []).map(({ source }) => source),
      ...classic.map(({ filter }) => filter),
    ];
    for (const filter of filters) if (await this.#matches(filter, copy, share)) return false;
    return filters.length > 0;
  }

  /** A classic consumer's heartbeat may contain an invalid filter, with which it receives nothing. */
  #matches(filter: FilterExpression, copy: Buffer, share: FilterShare): Eventually<boolean> {
    try {
      const { matcher } = this.#filters.get(filter);
      return matcher === undefined || share.matches(matcher, copy);
    } catch (error) {
      if (error instanceof FilterSyntaxError) return false;
      throw error;
    }
  }

  #problem(target: string, copy: Buffer, isOrigin: boolean, queue: Queue): string | undefined {
    const topic = this.#sends.topic(target);
    if (topic === undefined) return `topic ${target} does not exist in this broker group`;
    const problem =
      checkMessages({ topic: target, records: copy, count: 1, allowsAnyType: isOrigin }, topic) ??
      // A redrive to a chosen topic could move dead letters into a full prefix quota from outside.
      (isOrigin ? undefined : this.#sends.prefixQuotas.copyRefusal(target, [queue.topic.config.name]));
    return problem === undefined || problem.kind === 'done' ? undefined : problem.message;
  }
}

function notRedriven(problem: string): Outcome<never> {
  return refused('CHANGE_REFUSED', `the dead letter cannot be redriven: ${problem}`);
}

function bytesOf({ copy }: DeadLetter): number {
  return copy?.length ?? 0;
}

function resultOf({ letters, next }: Step, { isGroupOnly }: Queue): RedriveResult {
  const skipped = letters.filter(({ problem }) => problem !== undefined);
  const problem = skipped.at(-1)?.problem ?? '';
  return {
    moved: letters.length - skipped.length,
    skipped: skipped.length,
    next,
    problem,
    ...(isGroupOnly && { isGroupOnly }),
  };
}
