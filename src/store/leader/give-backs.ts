import { done, mapDone, type Outcome } from '../../errors/outcome.ts';
import { isUnreadable } from '../../model/backup/archive.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { GiveBackRequest, Reply } from '../api.ts';
import { encodeCommand } from '../commands/commands.ts';
import { addRedelivery, replaceLeases } from '../commands/leases.ts';
import { isDefaultRetry, retryDelayMs } from '../../model/groups.ts';
import { redeliveryDelayMs } from '../../model/jms.ts';
import { parseHandle, type ReceiptHandle } from '../consumers/handle.ts';
import { retryKindOf } from '../consumers/lease.ts';
import { isHosted } from '../consumers/lease-limits.ts';
import { addNumber } from '../../model/util/number-ranges.ts';
import type { Lease, QueueProgress } from '../consumers/progress.ts';
import type { TopicState } from '../topics/topics.ts';
import { addRecord } from './command-work.ts';
import type { LeaderContext } from './context.ts';
import { usedAttempts } from './leases/suspicion.ts';
import type { DeadLetterProcessor } from './dead-letters/dead-letters.ts';
import { notLeader, overloaded } from './refusals.ts';
import { checkInvisible, deadHandle, isLive, wakeReceives } from './leases/acks.ts';
import { maxAttemptsOf } from './leases/attempt-limit.ts';
import { releaseAll, type LeaseOwner } from './leases/release-all.ts';
import { isAsSeen } from './leases/seen-progress.ts';
import type { Stalls } from './leases/stalls.ts';
import type { RetrySettings } from './retries/retry-settings.ts';
import { groupBy } from '../../model/util/group-by.ts';

/** Consecutive messages that were leased together. */
interface Run {
  readonly topic: TopicState;
  readonly progress: QueueProgress;
  /** The receipt handle of the first message. */
  readonly handle: ReceiptHandle;
  readonly count: number;
}

/** A give-back that has passed its checks. */
interface Planned extends Run {
  readonly invisibleMs: number;
  /** Whether the log records that the delay came from the retry policy. */
  readonly isByPolicy: boolean;
  /** How much to subtract from each message's attempt number: 1 if the delivery does not count as an attempt, otherwise 0. */
  readonly refund: number;
  /** Set after the last attempt. Waiting for the lease to expire would lose the consumer's error text. */
  readonly deadLetter: Parameters<DeadLetterProcessor['move']>[1] | undefined;
  /** Receives the index ranges of the messages whose leases have already ended. */
  readonly lost: number[];
}

/**
 * Handles requests to give back (nack) many messages at once. The log records a give-back as a new lease that keeps the attempt
 * number and expires at the redelivery time. This encoding needs only one command, and older releases can apply that command too.
 * If the consumer never started to process the messages, the delivery does not count as an attempt.
 */
export class GiveBackProcessor {
  readonly #context: LeaderContext;
  readonly #deadLetters: DeadLetterProcessor;
  readonly #stalls: Stalls;
  readonly #retrySettings: RetrySettings;

  constructor(
    context: LeaderContext,
    deadLetters: DeadLetterProcessor,
    stalls: Stalls,
    retrySettings: RetrySettings,
  ) {
    this.#context = context;
    this.#deadLetters = deadLetters;
    this.#stalls = stalls;
    this.#retrySettings = retrySettings;
  }

  /**
   * Gives back consecutive messages. The reply lists the messages whose leases had already ended, as a flat array of (first
   * index, count) pairs. The indexes are relative to the request's first message.
   */
  giveBack(request: GiveBackRequest, reply: Reply<readonly number[]>): void {
    const outcome = this.#check(request);
    if (outcome.kind !== 'done') return reply(outcome);
    const run = this.#plan(outcome.value, request);
    const log = (): void => this.#log(run, [run], (logged) => reply(mapDone(logged, () => run.lost)));
    if (run.deadLetter === undefined) return log();
    const { topic, progress, handle } = run;
    const mayProceed = (now: Lease): boolean => isLive(now, handle, this.#context.clock());
    const message = { topic, progress, offset: handle.offset, generation: handle.generation, mayProceed };
    // An unreadable message is dead-lettered later, as an expired lease without attempts.
    return this.#deadLetters.move(message, run.deadLetter, (moved) =>
      isUnreadable(moved) ? log() : reply(mapDone(moved, () => [])),
    );
  }

  /**
   * Gives back several runs of one queue, with one command per retry delay. The reply has the result of `giveBack` for each run, or
   * undefined if the run needs a request of its own, because it is refused or becomes a dead letter.
   */
  giveBackBatch(
    requests: readonly GiveBackRequest[],
    reply: Reply<readonly (readonly number[] | undefined)[]>,
  ): void {
    let first: Run | undefined;
    const planned = requests.map((request) => {
      const outcome = this.#check(request);
      if (outcome.kind !== 'done' || outcome.value.progress !== (first ??= outcome.value).progress)
        return undefined;
      const run = this.#plan(outcome.value, request);
      return run.deadLetter === undefined ? run : undefined;
    });
    const results = planned.map((run) => run?.lost);
    const runs = planned.filter((run) => run !== undefined);
    if (runs[0] === undefined) reply(done(results));
    else this.#log(runs[0], runs, (logged) => reply(mapDone(logged, () => results)));
  }

  releaseAll(owner: LeaseOwner, reply: Reply<null>): void {
    if (this.#context.closed) reply(notLeader);
    else releaseAll(this.#context, owner, reply);
  }

  #check(request: GiveBackRequest): Outcome<Run> {
    const handle = parseHandle(request.handle);
    const topic = this.#context.state.topics.get(request.topic);
    const progress = handle === undefined ? undefined : topic?.progress(request.group, handle.queueId);
    const problem = this.#context.closed ? notLeader : checkInvisible(request.invisibleMs);
    const isOurs = this.#context.relocation.owns(request.topic, handle);
    if (problem !== undefined) return problem;
    if (!isOurs || topic === undefined || progress === undefined) return deadHandle;
    return this.#context.resetting.has(progress)
      ? overloaded
      : done({ topic, progress, handle, count: request.count });
  }

  #plan(run: Run, request: GiveBackRequest): Planned {
    const { state, format } = this.#context;
    const { topic, progress, count } = run;
    const { group, isUntouched, isByPolicy, error = '' } = request;
    this.#stalls.recordError(progress, error);
    const hasDied = request.hasDied === true && format() >= dataFormats.crashes;
    const attempts = this.#usedAttempts(run, hasDied);
    const isLast = count === 1 && error !== '' && attempts >= maxAttemptsOf(state, topic, group);
    const invisibleMs =
      isByPolicy === true
        ? policyDelayMs(this.#context, run, Math.max(1, attempts), request)
        : request.invisibleMs;
    const refund = isUntouched === true && !hasDied && format() >= dataFormats.releases ? 1 : 0;
    const reason = hasDied ? 'crashed' : 'exhausted';
    return {
      invisibleMs,
      isByPolicy: isByPolicy === true && format() >= dataFormats.hastenedRetries,
      refund,
      deadLetter: isLast ? { attempts, reason, error } : undefined,
      lost: [],
      ...run,
    };
  }

  /** Returns how many attempts the run's first message has used, after recording the crash if its consumer has died. */
  #usedAttempts({ progress, handle }: Run, hasDied: boolean): number {
    const { clock, crashes } = this.#context;
    const lease = progress.leases.get(handle.offset);
    if (lease === undefined || !isLive(lease, handle, clock())) return 1;
    if (hasDied) crashes.record(lease);
    return usedAttempts(crashes.latest(lease));
  }

  #log({ topic, progress }: Run, runs: readonly Planned[], reply: Reply<null>): void {
    const context = this.#context;
    const byDelay = groupBy(runs, ({ invisibleMs, isByPolicy }) => `${invisibleMs} ${isByPolicy}`);
    const settings = context.state.groups.settings(progress.ref.group);
    context.workQueue.submit({
      bytes: runs.reduce((sum, { count }) => sum + count * 16, 256 * byDelay.size),
      emit: (draft) => {
        if (!isAsSeen(context, { ...progress.ref, topic, progress, fromNext: progress.next })) {
          reply(deadHandle);
          return false;
        }
        for (const { handle, count } of runs)
          context.crashes.retryRefused(draft, progress, handle.offset, count);
        for (const equal of byDelay.values()) addRecord(draft, encodeGiveBack(progress, equal, draft.nowMs));
        return true;
      },
      applied: () => {
        if (runs.some(({ invisibleMs }) => invisibleMs === 0)) wakeReceives(context, progress);
        if (context.state.groups.settings(progress.ref.group) !== settings)
          this.#retrySettings.review(progress);
        context.parking.review(progress);
        reply(done(null));
      },
      failed: reply,
    });
  }
}

/** With the default policy, an AMQP or STOMP consumer gets immediate redeliveries first, unless it requests a delay. */
function policyDelayMs(
  { state, limits }: LeaderContext,
  { topic, progress, handle }: Run,
  attempts: number,
  { group, invisibleMs }: GiveBackRequest,
): number {
  const { retry } = state.groups.settings(group);
  const clientId = progress.leases.get(handle.offset)?.clientId ?? '';
  if (!isHosted(clientId) || invisibleMs > 0 || !isDefaultRetry(retry)) return retryDelayMs(retry, attempts);
  // After the last attempt, a delay would only postpone the dead letters.
  return attempts < maxAttemptsOf(state, topic, group)
    ? redeliveryDelayMs(attempts, limits.immediateRedeliveries)
    : 0;
}

/**
 * Whether a delayed give-back should succeed as the retry of an earlier one. The lease does not record the handle that it replaced,
 * so the leader assumes a retry if the message was given back with a delay before the handle expired.
 */
function isNackedWith(lease: Lease | undefined, { generation, deadlineMs }: ReceiptHandle): boolean {
  if (lease === undefined || retryKindOf(lease) !== 'nacked') return false;
  return lease.generation > generation && lease.leasedAtMs < deadlineMs;
}

/** The runs must have the same delay. */
function encodeGiveBack(progress: QueueProgress, runs: readonly Planned[], nowMs: number): Buffer {
  const { invisibleMs = 0, isByPolicy = false } = runs[0] ?? {};
  const redeliveries: number[] = [];
  let clientId = '';
  for (const { handle, count, refund, lost } of runs.toSorted((a, b) => a.handle.offset - b.handle.offset))
    for (let index = 0; index < count; index += 1) {
      const offset = handle.offset + index;
      const lease = progress.leases.get(offset);
      if (lease === undefined || !isLive(lease, handle, nowMs)) {
        if (invisibleMs === 0 || !isNackedWith(lease, handle)) addNumber(lost, index);
        continue;
      }
      addRedelivery(redeliveries, offset, lease.generation, Math.max(0, lease.attempt - refund));
      ({ clientId } = lease);
    }
  const { ref, next } = progress;
  const deadlineMs = nowMs + invisibleMs;
  const command = replaceLeases('lease', ref, { next, redeliveries, deadlineMs, clientId });
  return encodeCommand(isByPolicy && invisibleMs > 0 ? { isByPolicy, ...command } : command);
}
