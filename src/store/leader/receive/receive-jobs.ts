import { done, type Outcome } from '../../../errors/outcome.ts';
import type { Delivery, ReceiveRequest } from '../../api.ts';
import { Allowance, maxBatch, maxPushBatch, PushAllowance } from '../../queues/allowance.ts';
import type { LeaderContext } from '../context.ts';
import { handleOf } from '../leases/acks.ts';
import { UnreadableError } from '../unreadable-ranges.ts';
import { withoutMessages } from './availability.ts';
import { deliveriesOf } from './deliveries.ts';
import { LeaseWork, type LeaseEnd } from './lease-work.ts';
import type { Picked, Selected } from './picked.ts';
import type { Picker, Source } from './picker.ts';
import type { SuspectIsolation } from './suspect-isolation.ts';
import type { Poll, GroupReceives } from './group-receives.ts';
import { unreadable } from '../refusals.ts';
import type { Traffic } from '../../../metrics/traffic.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { MessageGroups } from './message-groups/message-groups.ts';
import type { PollTable } from './poll-table.ts';
import type { Permit } from './throttle/throttle.ts';

/** The maximum number of queues that the leader searches for messages to fill one receive response. */
const visitsMax = 32;

interface Job {
  readonly receives: GroupReceives;
  readonly poll: Poll;
  /** The queues that have messages to deliver and that this job has not locked. Another receive request may lock them first. */
  readonly open: Set<number>;
  /** The queues that are locked for this receive request, so that no other request picks messages from them. */
  readonly held: Set<number>;
  /** The picked messages whose lease commands are in flight. */
  found: readonly Picked[];
  /** Whether the picked messages are the original batch of a retried receive. */
  isRetry?: boolean;
  /** Absent unless the consumer group has a delivery limit. */
  permit?: Permit;
}

interface JobParts {
  readonly table: PollTable;
  readonly picker: Picker;
  readonly groups: MessageGroups;
  readonly isolation: SuspectIsolation;
  /**
   * Gives back messages that were leased for a receive that has since been cancelled, so that other consumers get them
   * immediately.
   */
  readonly giveBack: (request: ReceiveRequest, delivery: Delivery) => void;
  /** Serves any other waiting receive requests of the consumer group and topic that can be served now. */
  readonly pump: (receives: GroupReceives) => void;
}

/**
 * Serves receive requests, with one job per request. A job picks messages from the topic's queues in turn, leases all the picked
 * messages in one log entry, and replies.
 */
export class ReceiveJobs {
  readonly #context: LeaderContext;
  readonly #parts: JobParts;

  constructor(context: LeaderContext, parts: JobParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * Starts to pick and lease messages for a receive request.
   * @param from the queues to pick from first; the caller must ensure that none of them is locked
   */
  start(
    receives: GroupReceives,
    poll: Poll,
    { from, open }: { from: readonly number[]; open: Set<number> },
  ): void {
    const job: Job = { receives, poll, open, held: new Set(), found: [] };
    for (const queueId of from) hold(job, queueId);
    receives.steps += 1;
    receives.activate(poll);
    this.#run(job, this.#pick(job));
  }

  /** Starts to lease the messages that were selected for a selective receive. Their queue must not be locked. */
  startSelected(receives: GroupReceives, poll: Poll, selected: Selected): void {
    const job: Job = { receives, poll, open: new Set(), held: new Set(), found: [] };
    const { queueId } = selected;
    hold(job, queueId);
    receives.steps += 1;
    receives.activate(poll);
    const allowance = this.#limited(job, new Allowance(poll.request));
    const source = this.#sourceOf(job, queueId, allowance);
    const matches =
      job.permit === undefined ? selected.matches : selected.matches.slice(0, allowance.messages);
    this.#run(
      job,
      this.#parts.picker
        .pickSelected(poll, source, { ...selected, matches })
        .then((picked) => (hasEffect(picked) ? [picked] : [])),
    );
  }

  /**
   * Ends a receive that has found no messages by its deadline. A receive still waits for a job's result, and a retry for a locked
   * queue, because ending it would leave its messages leased.
   */
  timeOut(receives: GroupReceives, poll: Poll): void {
    if (!receives.isServing(poll) && poll.retryQueues.length === 0)
      this.#parts.table.finish(receives, poll, withoutMessages(this.#context, receives, poll));
  }

  /** Reduces the allowance to what the consumer group's limits permit, and reserves that much. */
  #limited(job: Job, allowance: Allowance): Allowance {
    const { topic, clientId } = job.poll.request;
    const permit = this.#context.throttles.of(job.receives)?.permit(topic, clientId, allowance.messages);
    if (permit === undefined) return allowance;
    job.permit = permit;
    allowance.messages = permit.count;
    return allowance;
  }

  #sourceOf({ receives, poll }: Job, queueId: number, allowance: Allowance): Source {
    const groups = this.#parts.groups.startPick(receives, queueId, poll.request);
    const isolate: Source['isolate'] = (offsets) =>
      this.#parts.isolation.admit({ receives, poll, queueId, allowance }, offsets);
    return { topic: receives.topic, queueId, allowance, isolate, ahead: receives.ahead.of(queueId), groups };
  }

  #run(job: Job, picking: Promise<Picked[]>): void {
    const { receives, poll } = job;
    const { version } = this.#context.unreadable;
    const failed = (error: unknown): void => {
      // A retry must get its original batch. Any other receive picks again, and then avoids the unreadable messages.
      if (!(error instanceof UnreadableError) || poll.retryQueues.length > 0)
        return this.#fail(job, unreadable(receives.topic.config.name, error));
      release(this.#parts.table, job);
      return this.#continue(receives, poll, version === this.#context.unreadable.version);
    };
    // Only the pick may fail. A failed assertion in `#serve` must stop the process, and not be reported as an unreadable topic.
    void picking.then((found) => this.#serve(job, found), failed);
  }

  /**
   * Creates the `LeaseWork` that leases newly sent messages to a waiting receive. The caller must add the result to the log entry
   * that stores those messages, while the entry is being built.
   */
  leaseArrivals(receives: GroupReceives, poll: Poll, found: readonly Picked[]): LeaseWork {
    const job: Job = { receives, poll, open: new Set(), held: new Set(), found: [] };
    receives.activate(poll);
    // If the log entry is refused, nothing was leased, so the receive keeps waiting. Only an unknown outcome fails the receive.
    const waitOn = (): void => {
      release(this.#parts.table, job);
      this.#continue(receives, poll, true);
    };
    const failed = (outcome: Outcome<never>): void =>
      outcome.kind === 'refused' ? waitOn() : this.#fail(job, outcome);
    return this.#lease(job, found, { failed, stale: waitOn });
  }

  #serve(job: Job, found: readonly Picked[]): void {
    const { receives, poll } = job;
    job.permit?.shrink(sumOf(found).messages);
    // The consumer group may have been paused during the pick. A retry still gets the messages that are already leased to it.
    const nothing =
      found.length === 0 || (this.#context.state.groups.isPaused(receives.group) && job.isRetry !== true);
    if (this.#context.closed || poll.hasReplied || nothing) {
      release(this.#parts.table, job);
      this.#continue(receives, poll, nothing);
      return;
    }
    const work = this.#lease(job, found, {
      failed: (outcome) => this.#fail(job, outcome),
      stale: () => {
        // No lease command was written. Retry on the next tick, because during a deletion an immediate retry would fail the same
        // way.
        release(this.#parts.table, job);
        this.#continue(receives, poll, true);
      },
    });
    if (this.#context.workQueue.submit(work)) this.#parts.pump(receives);
  }

  #lease(job: Job, found: readonly Picked[], ends: Pick<LeaseEnd, 'failed' | 'stale'>): LeaseWork {
    const { topic, ahead } = job.receives;
    const wanted = { request: job.poll.request, topic, found, ahead };
    const work = new LeaseWork(this.#context, wanted, { applied: () => this.#applied(job), ...ends });
    markInFlight(job, found);
    return work;
  }

  /** Picks the messages for the job's receive request, and returns them grouped by queue. */
  async #pick(job: Job): Promise<Picked[]> {
    const { receives, poll, open, held } = job;
    const { topic } = receives;
    const found: Picked[] = [];
    const whole = wholeBatch(poll.request);
    for (const queueId of poll.retryQueues) {
      const picked = await this.#parts.picker.pickRetry(poll, this.#sourceOf(job, queueId, whole));
      if (picked.picks.length > 0) found.push(picked);
    }
    job.isRetry = found.length > 0;
    // A selective receive gets here only as a retry. The ordinary pick would consume the messages that it does not match.
    if (job.isRetry || poll.selector !== undefined) return found;
    const allowance = this.#limited(job, this.#allowanceOf(job));
    const take = async (queueId: number): Promise<void> => {
      const picked = await this.#parts.picker.pick(poll, this.#sourceOf(job, queueId, allowance));
      if (hasEffect(picked)) found.push(picked);
      else if (held.delete(queueId)) unlock(receives, queueId);
    };
    for (const queueId of held) if (allowance.messages > 0) await take(queueId);
    // Do not fill the batch from lower priorities, because a message with a higher priority may arrive before the next receive.
    if (topic.config.type === 'PRIORITY') return found;
    let visits = 1;
    for (const queueId of open) {
      if (!mayVisitMore(job, allowance, visits)) break;
      if (receives.isTaken(queueId)) continue;
      visits += 1;
      hold(job, queueId);
      await take(queueId);
    }
    return found;
  }

  /** A push batch needs its data format, because after a failover an older leader would return only a part of it to a retry. */
  #allowanceOf({ receives, poll: { request } }: Job): Allowance {
    const isPush = request.autoRenew && request.runBytes === undefined;
    return isPush && !inOrder(receives) && this.#context.format() >= dataFormats.pushBatches
      ? new PushAllowance(request.batchSize)
      : new Allowance(request);
  }

  #applied(job: Job): void {
    const { receives, poll } = job;
    for (const picked of job.found) receives.ahead.passed(picked);
    // The FIFO messages that a filter has left behind are available to a consumer without a filter at once.
    if (poll.selector !== undefined)
      for (const { progress } of job.found) if (progress !== undefined) progress.nextExpiryMs = 0;
    release(this.#parts.table, job);
    const found =
      job.isRetry === true ? job.found.map((picked) => this.#giveBackBlocked(job, picked)) : job.found;
    const receiver = { request: poll.request, brokerGroup: this.#context.groupName };
    const deliveries = found.flatMap((picked) => {
      const leases = receives.topic.progress(receives.group, picked.queueId)?.leases;
      return leases === undefined ? [] : deliveriesOf(picked, leases, receiver);
    });
    const recipient = poll.hasReplied ? waitingRetryOf(this.#parts.table, receives, poll) : poll;
    if (recipient === undefined)
      for (const delivery of deliveries) this.#parts.giveBack(poll.request, delivery);
    else if (deliveries.length > 0) {
      this.#parts.table.finish(receives, recipient, done(deliveries));
      this.#context.traffic.delivered(receives.topic.config.name, receives.group, sumOf(found));
      markRetries(this.#parts.table, receives, poll, found);
    }
    this.#continue(receives, poll, false);
  }

  /**
   * Gives back the messages of a retry that would overtake an earlier message of their group, and returns the others. This is
   * necessary if only a part of the original batch has been given back.
   */
  #giveBackBlocked({ receives, poll: { request } }: Job, picked: Picked): Picked {
    const { queueId, progress, grouping } = picked;
    const plan = grouping && this.#parts.groups.planOf(receives, progress);
    if (plan === undefined) return picked;
    const picks = picked.picks.filter(({ offset, attempt, record }) => {
      const lease = progress?.leases.get(offset);
      if (lease?.attemptId !== request.attemptId || !plan.isBlocked(lease.messageGroup, offset)) return true;
      const handle = handleOf(this.#context.groupName, { queueId, offset }, lease);
      this.#parts.giveBack(request, { handle, attempt, record, invisibleMs: 0 });
      return false;
    });
    return { ...picked, picks };
  }

  /**
   * Runs after an attempt to serve a receive request. First serves the consumer group's other waiting requests, unless `idle`
   * indicates that the attempt made no progress. Then, if this request's deadline has passed, replies with no messages.
   */
  #continue(receives: GroupReceives, poll: Poll, idle: boolean): void {
    const isLate = poll.deadlineMs <= this.#context.clock();
    // The pump would start another scan, so a slow filter could keep a long poll waiting until its client gives up.
    if (isLate && poll.request.pollMs > 0 && poll.filter?.estimate !== undefined)
      this.timeOut(receives, poll);
    if (!idle) this.#parts.pump(receives);
    if (isLate) this.timeOut(receives, poll);
  }

  #fail(job: Job, outcome: Outcome<never>): void {
    release(this.#parts.table, job);
    this.#parts.table.finish(job.receives, job.poll, outcome);
  }
}

/**
 * A retry gets its whole original batch, even above a stream's limits, because no later request would fetch the rest. A hosted
 * consumer's credit may have shrunk since then, in which case its feed gives the batch back. A gateway may have capped a push
 * consumer's retry at `maxBatch`, although the original request got more.
 */
function wholeBatch({ batchSize, runBytes, autoRenew }: ReceiveRequest): Allowance {
  if (runBytes !== undefined) return new Allowance({ batchSize: Infinity, runBytes: Infinity });
  if (autoRenew && batchSize >= maxBatch) return new Allowance({ batchSize: Infinity }, maxPushBatch);
  return new Allowance({ batchSize });
}

function hasEffect({ picks, next, fromNext, discarded }: Picked): boolean {
  return picks.length > 0 || next > fromNext || discarded !== undefined;
}

function sumOf(found: readonly Picked[]): Parameters<Traffic['delivered']>[2] {
  const sum = { messages: 0, bytes: 0, redelivered: 0 };
  for (const { picks } of found)
    for (const { count, attempt, record } of picks) {
      sum.messages += count;
      sum.bytes += record.length;
      if (attempt > 1) sum.redelivered += count;
    }
  return sum;
}

function hold({ receives, open, held }: Job, queueId: number): void {
  receives.lock(queueId);
  open.delete(queueId);
  held.add(queueId);
  receives.rotation = (queueId + 1 - receives.topic.firstQueue) % receives.topic.queueIds.length;
}

/**
 * Records a job's lease commands as in flight. Also unlocks the job's queues where that is safe, so that other receives can lease
 * the next messages without waiting for these commands to be applied.
 */
function markInFlight(job: Job, found: readonly Picked[]): void {
  const { receives, held } = job;
  job.found = found;
  for (const picked of found) {
    receives.ahead.add(picked, job.poll.request.batchSize);
    const mayFollow = picked.progress !== undefined && picked.picks.length > 0 && !inOrder(receives);
    if (mayFollow && picked.grouping === undefined && held.delete(picked.queueId))
      unlock(receives, picked.queueId);
  }
}

function unlock(receives: GroupReceives, queueId: number): void {
  receives.unlock(queueId);
  receives.waiter.wake();
}

function release(table: PollTable, { receives, poll, held, found, permit }: Job): void {
  permit?.release();
  for (const picked of found) receives.ahead.dropped(picked);
  for (const queueId of held) receives.unlock(queueId);
  held.clear();
  receives.deactivate(poll);
  table.setRetryQueues(receives, poll, []);
  receives.waiter.wake();
}

function inOrder({ topic }: GroupReceives): boolean {
  return isOrdered(topic.config.type);
}

/**
 * Finds a waiting retry of a cancelled receive, by its attempt id. The retry can take over the messages that were leased for the
 * cancelled receive.
 */
function waitingRetryOf(table: PollTable, receives: GroupReceives, { request }: Poll): Poll | undefined {
  return table.ofAttempt(receives, request.attemptId).find(({ active }) => !active);
}

/** Marks the other receives with the same attempt id as retries, so that they get the same messages. */
function markRetries(
  table: PollTable,
  receives: GroupReceives,
  { request }: Poll,
  found: readonly Picked[],
): void {
  const queueIds = found.map(({ queueId }) => queueId);
  for (const other of table.ofAttempt(receives, request.attemptId))
    table.setRetryQueues(receives, other, queueIds);
}

function mayVisitMore({ poll }: Job, allowance: Allowance, visits: number): boolean {
  return !allowance.isSpent && !poll.hasReplied && visits < visitsMax;
}
