import { done, mapDone } from '../../errors/outcome.ts';
import { isUnreadable } from '../../model/archive.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { GiveBackRequest, Reply } from '../api.ts';
import { encodeCommand } from '../commands/commands.ts';
import { isDefaultRetry, retryDelayMs } from '../../model/groups.ts';
import { redeliveryDelayMs } from '../../model/jms.ts';
import { parseHandle, type ReceiptHandle } from '../consumers/handle.ts';
import { isHosted } from '../consumers/lease-limits.ts';
import { addNumber } from '../../model/number-ranges.ts';
import type { Lease, QueueProgress } from '../consumers/progress.ts';
import type { TopicState } from '../topics/topics.ts';
import { commandWork } from './command-work.ts';
import type { LeaderContext } from './context.ts';
import { usedAttempts } from './leases/suspicion.ts';
import type { DeadLetterProcessor } from './dead-letters/dead-letters.ts';
import { notLeader, overloaded } from './refusals.ts';
import { checkInvisible, deadHandle, isLive, wakeReceives } from './leases/acks.ts';
import { maxAttemptsOf } from './leases/attempt-limit.ts';
import { releaseAll, type LeaseOwner } from './leases/release-all.ts';
import { isAsSeen } from './leases/seen-progress.ts';
import type { Stalls } from './leases/stalls.ts';

/** Consecutive messages that were leased together. */
interface Run {
  readonly topic: TopicState;
  readonly progress: QueueProgress;
  /** The receipt handle of the first message. */
  readonly handle: ReceiptHandle;
  readonly count: number;
}

interface Terms {
  readonly invisibleMs: number;
  /** How much to subtract from each message's attempt number: 1 if the delivery does not count as an attempt, otherwise 0. */
  readonly refund: number;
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

  constructor(context: LeaderContext, deadLetters: DeadLetterProcessor, stalls: Stalls) {
    this.#context = context;
    this.#deadLetters = deadLetters;
    this.#stalls = stalls;
  }

  /**
   * Gives back consecutive messages. The reply lists the messages whose leases had already ended, as a flat array of (first
   * index, count) pairs. The indexes are relative to the request's first message.
   */
  giveBack(request: GiveBackRequest, reply: Reply<readonly number[]>): void {
    const handle = parseHandle(request.handle);
    const topic = this.#context.state.topics.get(request.topic);
    const progress = handle === undefined ? undefined : topic?.progress(request.group, handle.queueId);
    const problem = this.#context.closed ? notLeader : checkInvisible(request.invisibleMs);
    const isOurs = this.#context.relocation.owns(request.topic, handle);
    if (problem !== undefined) reply(problem);
    else if (!isOurs || topic === undefined || progress === undefined) reply(deadHandle);
    else if (this.#context.resetting.has(progress)) reply(overloaded);
    else this.#take({ topic, progress, handle, count: request.count }, request, reply);
  }

  releaseAll(owner: LeaseOwner, reply: Reply<null>): void {
    if (this.#context.closed) reply(notLeader);
    else releaseAll(this.#context, owner, reply);
  }

  #take(run: Run, request: GiveBackRequest, reply: Reply<readonly number[]>): void {
    const { state, clock, format } = this.#context;
    const { topic, progress, handle, count } = run;
    const { group, isUntouched, isByPolicy, error = '' } = request;
    this.#stalls.recordError(progress, error);
    const { offset, generation } = handle;
    const hasDied = request.hasDied === true && format() >= dataFormats.crashes;
    const attempts = this.#usedAttempts(run, hasDied);
    // If this was the last attempt, dead-letter the message now. Waiting for the lease to expire would lose the consumer's error
    // text.
    const isLast = count === 1 && error !== '' && attempts >= maxAttemptsOf(state, topic, group);
    const invisibleMs =
      isByPolicy === true
        ? policyDelayMs(this.#context, run, Math.max(1, attempts), request)
        : request.invisibleMs;
    const refund = isUntouched === true && !hasDied && format() >= dataFormats.releases ? 1 : 0;
    if (!isLast) return this.#log(run, { invisibleMs, refund }, reply);
    const message = {
      topic,
      progress,
      offset,
      generation,
      mayProceed: (now: Lease) => isLive(now, handle, clock()),
    };
    // An unreadable message is dead-lettered later, as an expired lease without attempts.
    return this.#deadLetters.move(
      message,
      { attempts, reason: hasDied ? 'crashed' : 'exhausted', error },
      (outcome) =>
        isUnreadable(outcome)
          ? this.#log(run, { invisibleMs, refund }, reply)
          : reply(mapDone(outcome, () => [])),
    );
  }

  /** Returns how many attempts the run's first message has used, after recording the crash if its consumer has died. */
  #usedAttempts({ progress, handle }: Run, hasDied: boolean): number {
    const { clock, crashes } = this.#context;
    const lease = progress.leases.get(handle.offset);
    if (lease === undefined || !isLive(lease, handle, clock())) return 1;
    if (hasDied) crashes.record(lease);
    return usedAttempts(crashes.latest(lease));
  }

  #log(run: Run, terms: Terms, reply: Reply<readonly number[]>): void {
    const { topic, progress, count } = run;
    const lost: number[] = [];
    const work = commandWork({
      bytes: 256 + count * 16,
      mayProceed: (draft) => {
        const isSeen = isAsSeen(this.#context, { ...progress.ref, topic, progress, fromNext: progress.next });
        if (isSeen) this.#context.crashes.retryRefused(draft, progress, run.handle.offset, count);
        else reply(deadHandle);
        return isSeen;
      },
      encode: (nowMs) => encodeAgain(run, { nowMs, ...terms }, lost),
      applied: () => {
        if (terms.invisibleMs === 0) wakeReceives(this.#context, progress);
        else this.#context.parking.review(progress);
        reply(done(lost));
      },
      failed: reply,
    });
    this.#context.workQueue.submit(work);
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

function encodeAgain(
  { progress, handle, count }: Run,
  { nowMs, invisibleMs, refund }: Terms & { readonly nowMs: number },
  lost: number[],
): Buffer {
  const again: number[] = [];
  let clientId = '';
  for (let index = 0; index < count; index += 1) {
    const offset = handle.offset + index;
    const lease = progress.leases.get(offset);
    if (lease === undefined || !isLive(lease, handle, nowMs)) {
      addNumber(lost, index);
      continue;
    }
    again.push(offset, lease.generation, Math.max(0, lease.attempt - refund));
    ({ clientId } = lease);
  }
  // The consumer group's next offset stays the same, because no new message is leased.
  const { ref, next } = progress;
  const span = { fromNext: next, next, fresh: [], again, deadlineMs: nowMs + invisibleMs };
  return encodeCommand({ kind: 'lease', ...ref, ...span, autoRenew: false, clientId, attemptId: '' });
}
