import type { Outcome, Refusal } from '../../errors/outcome.ts';
import { isPermanent, isUnavailable } from '../../errors/retry-policy.ts';
import { Admission, isSmall } from '../../net/memory/admission.ts';
import { deliveryMemory } from '../../net/memory/delivery-memory.ts';
import type { Credit, Resume } from '../../proto/consume/requests.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { delay } from '../../runtime/clock.ts';
import type { Delivery, ReceiveRequest } from '../../store/api.ts';
import { messagesIn } from '../../store/messages/runs.ts';
import { maxRunBatch } from '../../store/queues/allowance.ts';
import type { ClusterBackend } from '../backend.ts';
import { CancelSignal } from '../cancel-signal.ts';
import { receivedRecords } from '../operations/records.ts';
import { isHosted } from '../../store/consumers/lease-limits.ts';
import { BatchNumbers } from './batch-numbers.ts';
import { TurnLimit } from './turn-limit.ts';
import { WaitingCalls } from './waiting-calls.ts';
import { giveBackAll } from '../operations/give-back-run.ts';
import { limits } from '../validate/limits.ts';
import { receive } from '../operations/receive.ts';
import { formatOf } from '../../model/cluster.ts';
import type { FilterExpression } from '../../model/filter/message-filter.ts';
import { isAtLimit } from '../../store/quota.ts';

type Failure = Exclude<Outcome<never>, { kind: 'done' }>;

/** The messages that one receive call leased for a consume stream. */
export interface Batch {
  /**
   * The batch's sequence number on its stream, starting at 1. Clients use it to recover lost batches; see `resume_id` in
   * consume.proto.
   */
  readonly number: number;
  readonly deliveries: readonly Delivery[];
}

export interface FeedOptions {
  readonly clientId: string;
  readonly filter: FilterExpression;
  /** The duration of the leases. If it is 0, the leader renews the leases while the client is alive. */
  readonly leaseMs: number;
  /** Set if the client is resuming a broken stream. The batches that the client missed on that stream are delivered first. */
  readonly resume?: Resume | undefined;
  /** Whether the messages that the filter does not match stay available to the group's other consumers. @default false */
  readonly isSelective?: boolean;
  /** Makes one receive call at a time, because concurrent calls let new messages overtake redelivered ones. @default false */
  readonly isOrdered?: boolean;
}

/** The callbacks through which a `Feed` delivers messages and errors to the front that serves the client's stream. */
export interface FeedHost {
  /** Whether the front forwards packs without converting each message, so that a large batch cannot block it. @default false */
  readonly takesLargeBatches?: boolean;
  /**
   * Whether too many responses are buffered because the client is not reading them. The feed leases no messages while this is
   * true.
   */
  readonly isFull: () => boolean;
  /**
   * Sends a batch to the client, and returns the number of bytes to deduct from the client's flow control credit. The front must
   * call `giveBack` with any messages that it could not send.
   */
  readonly deliver: (batch: Batch, giveBack: (lost: readonly Delivery[]) => void) => number;
  /** Called whenever a receive is refused because of a configured limit. The feed keeps retrying. */
  readonly atLimit?: (reason: string) => void;
  /** Called when a receive call fails and a retry through this gateway would not help. */
  readonly failed: (failure: Refusal) => void;
  readonly threw: (error: unknown) => void;
}

type FeedRequest = FeedOptions & Pick<ReceiveRequest, 'topic' | 'group' | 'isEarly'>;
type AuthorizingHost = FeedHost & { readonly authorize: () => Refusal | undefined };

/** The most that one receive call requests. */
const ordinaryMax: Credit = { messages: 8192, bytes: 2 * 1024 * 1024 };
/** Replaces `ordinaryMax` on a backlog, so that one round of replication leases more messages. */
const backlogMax: Credit = { messages: maxRunBatch, bytes: 8 * 1024 * 1024 };
/** A batch is read before it is admitted, so it grows only to this fraction of the memory for deliveries. */
const budgetShare = 1 / 16;
/**
 * A credit of at least this many messages is not divided among concurrent receive calls. Such a client is working through a
 * backlog, and each additional call would cost a round of replication.
 */
const bulkMessages = 2048;
/**
 * The maximum number of concurrent receive calls per stream. Concurrent calls hide latency, because each call must wait until its
 * leases are replicated.
 */
const receivesMax = 4;
/** How long a receive call waits for the leader's response, in addition to the duration of the long poll. */
const responseMs = 2500;
const pauseMs = 100;
/** A single message that arrives after this long does not start concurrent receive calls, because they would only wait. */
const sparseMs = 1000;
/**
 * How long a consume stream's receive calls may fail to reach a leader before the stream fails. Elections are shorter than this,
 * so a longer outage probably means a network partition between this process and the leader.
 */
const leaderlessMaxMs = 3000;
/**
 * How long `Feed.finish` waits for receive calls whose leases are still being written to the log. The write exceeds this time
 * only if a disk has stalled.
 */
const finishMaxMs = 200;
/**
 * How long a resumed consume stream waits for a leaderless broker group. That broker group may have leased messages that the
 * client missed when its previous stream broke. The time is enough for an election or a NameServer restart.
 */
const recoveryMs = 2000;
/** All feeds of the process share this limit. A receive result weighs 1, which includes the call that follows it. */
const turns = new TurnLimit(64);
const deliveryWeight = 1 / 8;
/** With more receive calls than this in the process, a feed makes concurrent calls only while its batches are `busyMs` apart or less. */
export const crowdedCalls = 1024;
export const busyMs = 100;
let callsInFlight = 0;

/**
 * Leases messages and pushes them to one consume stream, as long as the client keeps reading and has flow control credit. The
 * credit is the number of messages and bytes that the client is ready to accept.
 */
export class Feed {
  readonly #backend: ClusterBackend;
  #subscription: FeedRequest;
  readonly #host: AuthorizingHost;
  readonly #closed = new CancelSignal();
  readonly #admission = new Admission(() => this.pump());
  /**
   * The client's remaining flow control credit, in messages and bytes. Credit that is reserved for receive calls in flight has
   * already been deducted.
   */
  readonly #credit = { messages: 0, bytes: 0 };
  /** The message credit that is reserved for receive calls in flight. */
  #reserved = 0;
  /** Whether no batch may exceed the credit. Otherwise a recovered batch is delivered whole. */
  #isCreditStrict = false;
  #drain: { readonly onDrained: () => void } | undefined;
  readonly #waiting: WaitingCalls;
  readonly #batches: BatchNumbers;
  /** The monotonic time at which this stream resumed a broken stream, or -Infinity if this stream is new. */
  readonly #resumedAtMs: number;
  #leaderlessSinceMs: number | undefined;
  #receiving = 0;
  #flows = false;
  #receivedAtMs: number;
  #lastBatchBytes = 0;
  #issuedMs = 0;
  #isBusy = false;
  #isFinishing = false;
  #onIdle: (() => void) | undefined;

  constructor(backend: ClusterBackend, subscription: FeedRequest, host: AuthorizingHost) {
    this.#backend = backend;
    this.#subscription = subscription;
    this.#host = host;
    this.#receivedAtMs = backend.clock.monotonicMs();
    this.#waiting = new WaitingCalls(backend, subscription, this.#closed);
    this.#batches = new BatchNumbers(subscription.resume);
    this.#resumedAtMs = this.#batches.isResumed ? backend.clock.monotonicMs() : -Infinity;
  }

  /** Replaces the filter for the following receive calls. */
  setFilter(filter: FilterExpression): void {
    this.#subscription = { ...this.#subscription, filter };
  }

  grant({ messages, bytes }: Credit): void {
    this.#credit.messages += messages;
    this.#credit.bytes += bytes;
    this.pump();
  }

  /**
   * Sets how many more messages the feed may deliver, which may be fewer than before. Excess messages that are already being
   * leased are given back without counting an attempt. During `FeedHost.deliver`, the batch has already been deducted.
   */
  setCredit(messages: number): void {
    this.#isCreditStrict = true;
    this.#credit.messages = messages - this.#reserved;
    if (this.#credit.messages < 0) this.#waiting.end();
    this.pump();
  }

  /**
   * Delivers the messages that are available now, up to the credit, then sets the message credit to 0 and calls `onDrained`.
   * Closing the feed or starting another drain discards the callback.
   */
  drain(onDrained: () => void): void {
    this.#drain = { onDrained };
    this.#waiting.end();
    this.pump();
  }

  #endDrain(): void {
    const drain = this.#drain;
    if (drain === undefined || this.#isFinishing) return;
    this.#drain = undefined;
    this.#credit.messages = 0;
    drain.onDrained();
  }

  get #isSerial(): boolean {
    return this.#subscription.isOrdered === true || this.#drain !== undefined || this.#waiting.isEnding;
  }

  get #concurrency(): number {
    if (this.#isSerial || (callsInFlight > crowdedCalls && !this.#isBusy)) return 1;
    return this.#flows || this.#mayHaveLostBatches ? receivesMax : 1;
  }

  /**
   * Starts as many receive calls as the client's flow control credit allows. The front must call this method whenever the client
   * has read buffered responses.
   */
  pump(): void {
    const { messages, bytes } = this.#credit;
    if (this.#isFinishing || this.#receiving >= this.#concurrency) return;
    if (messages <= 0) return this.#endDrain();
    if (this.#admission.isWaiting) return;
    if (bytes <= 0 || this.#host.isFull()) return;
    const share = this.#nextShare();
    this.#reserve(share);
    this.#receiving += 1;
    this.#receive(share)
      .catch((error: unknown) => this.#host.threw(error))
      .finally(() => {
        this.#receiving -= 1;
        if (this.#receiving === 0) this.#onIdle?.();
        this.pump();
      });
    this.pump();
  }

  /** Returns the part of the credit that the next receive call uses. The rest is left for concurrent calls. */
  #nextShare(): Credit {
    const { messages, bytes } = this.#credit;
    const isBulk = messages >= bulkMessages && this.#flows && !this.#mayHaveLostBatches;
    const parts = isBulk || this.#isSerial ? 1 : receivesMax;
    // A leader of an older release would recover only a part of a lost batch of the grown size.
    const mayGrow = isBulk && this.#host.takesLargeBatches === true && this.#hasFormat(dataFormats.ackRanges);
    const most = mayGrow ? grownMax(this.#lastBatchBytes) : ordinaryMax;
    return {
      messages: Math.min(most.messages, Math.ceil(messages / parts)),
      bytes: Math.min(deliveryMemory.batchBytes(most.bytes), Math.ceil(bytes / parts)),
    };
  }

  /**
   * Whether batches that the client missed on its previous, broken stream may still be leased. The feed recovers them by batch
   * number, so it then runs several receive calls at once even if no messages arrive. A single call would keep requesting the
   * lowest missing number, and never reach the higher ones.
   */
  get #mayHaveLostBatches(): boolean {
    return this.#backend.clock.monotonicMs() - this.#resumedAtMs < limits.clientAliveMs;
  }

  /** Whether no receive call is in flight. */
  get isIdle(): boolean {
    return this.#receiving === 0;
  }

  /**
   * Stops leasing messages, and gives back any messages that the receive calls in flight still return. Calls `then` once no more
   * deliveries can follow.
   */
  close(then: () => void = () => undefined): void {
    this.#isFinishing = true;
    this.#admission.close();
    this.#closed.abort();
    this.#whenIdle(then);
  }

  /**
   * Stops leasing messages without using up any message's delivery attempts, and then calls `then`. With data format 6 or newer,
   * this is the same as `close`. In older formats, giving a message back counts as an attempt. The feed therefore delivers the
   * messages that arrive within `finishMaxMs` instead of giving them back.
   */
  finish(then: () => void): void {
    if (this.#hasFormat(dataFormats.releases)) return this.close(then);
    this.#isFinishing = true;
    this.#admission.close();
    this.#backend.clock.after(finishMaxMs, () => this.#closed.abort(), { ref: false });
    this.#whenIdle(then);
  }

  #hasFormat(format: number): boolean {
    return this.#backend.view.groups.every((group) => formatOf(group) >= format);
  }

  #whenIdle(then: () => void): void {
    if (this.isIdle) then();
    else this.#onIdle = then;
  }

  #reserve({ messages, bytes }: Credit): void {
    this.#reserved += messages;
    this.#credit.messages -= messages;
    this.#credit.bytes -= bytes;
  }

  async #receive(share: Credit): Promise<void> {
    const number = this.#batches.next();
    const drain = this.#drain;
    const request = this.#request(share, number);
    const outcome = this.#host.authorize() ?? (await this.#call(request));
    const records = outcome.kind === 'done' ? receivedRecords.of(outcome.value) : [];
    const admitted = await this.#admit(records);
    this.#reserve({ messages: -share.messages, bytes: -share.bytes });
    if (outcome.kind !== 'done') return this.#fail(outcome, number);
    this.#leaderlessSinceMs = undefined;
    const deliveries = receivedRecords.replace(outcome.value, admitted ?? records);
    this.#recordPace(deliveries);
    if (deliveries.length > 0) return this.#offer(request, { number, deliveries }, admitted !== undefined);
    this.#batches.unused(number);
    if (drain === this.#drain) this.#endDrain();
  }

  #admit(records: readonly Buffer[]): readonly Buffer[] | Promise<readonly Buffer[] | undefined> {
    // Large results must not wait here, because no memory is reserved for them yet.
    if (!isSmall(records)) return this.#admission.admit(records);
    return turns.admit(1 + deliveryWeight * records.length)?.then(() => records) ?? records;
  }

  #recordPace([first, second]: readonly Delivery[]): void {
    this.#flows = this.#isBusy = false;
    if (first === undefined) return;
    const gapMs = this.#backend.clock.monotonicMs() - this.#receivedAtMs;
    this.#receivedAtMs += gapMs;
    this.#flows = gapMs < sparseMs || second !== undefined || messagesIn(first.record) > 1;
    this.#isBusy = gapMs <= busyMs;
  }

  async #fail(failure: Failure, number: number): Promise<void> {
    const signal = this.#closed;
    this.#flows = false;
    this.#batches.unused(number);
    if (signal.aborted) return;
    if (isAtLimit(failure)) this.#host.atLimit?.(failure.message);
    if (isFinal(failure) || this.#isCutOff(failure)) this.#host.failed(failure);
    else await delay(this.#backend.clock, pauseMs, signal);
  }

  /** Delivers a batch or gives it back. Nothing awaits here, so the records of a refused batch are freed at once. */
  #offer(request: ReceiveRequest, batch: Batch, isAdmitted: boolean): Promise<void> | void {
    const { number, deliveries } = batch;
    if (this.#closed.aborted || this.#host.authorize() !== undefined)
      return this.#backend.giveBack(receive, request, deliveries);
    if (isAdmitted && this.#deliver(request, batch)) return undefined;
    this.#flows &&= isAdmitted;
    // Wait for the commit, so that the next receive call starts with the same messages. If the give-back failed, that call recovers
    // them by their batch number.
    return giveBackAll(this.#backend, request, deliveries).then(() => this.#batches.unused(number));
  }

  async #call(request: ReceiveRequest): Promise<Outcome<readonly Delivery[]>> {
    const deadlineMs = this.#backend.clock.monotonicMs() + limits.pollMs + responseMs;
    const callLimits = {
      deadlineMs,
      signal: this.#closed,
      recoverUntilMs: this.#resumedAtMs + recoveryMs,
    };
    if (request.pollMs > 0) this.#waiting.add(request.attemptId);
    callsInFlight += 1;
    try {
      return await this.#backend.call(receive, request, callLimits);
    } finally {
      callsInFlight -= 1;
      this.#waiting.delete(request.attemptId);
    }
  }

  /** Delivers a batch. Returns false instead if the batch exceeds a credit that `setCredit` has set. */
  #deliver(request: ReceiveRequest, batch: Batch): boolean {
    const messages = batch.deliveries.reduce((sum, { record }) => sum + messagesIn(record), 0);
    if (this.#isCreditStrict && messages > this.#credit.messages + this.#reserved) return false;
    this.#credit.messages -= messages;
    const bytes = this.#host.deliver(batch, (lost) => this.#backend.giveBack(receive, request, lost));
    this.#credit.bytes -= bytes;
    this.#lastBatchBytes = bytes;
    return true;
  }

  #isCutOff(failure: Failure): failure is Refusal {
    if (failure.kind !== 'refused' || !isUnavailable(failure.code)) return false;
    this.#leaderlessSinceMs ??= this.#backend.clock.monotonicMs();
    return this.#backend.clock.monotonicMs() - this.#leaderlessSinceMs > leaderlessMaxMs;
  }

  #issueTime(): number {
    return (this.#issuedMs = Math.max(this.#issuedMs + 1, Math.floor(this.#backend.clock.monotonicMs())));
  }

  #request({ messages, bytes }: Credit, number: number): ReceiveRequest {
    const { leaseMs, resume, isOrdered: _isOrdered, ...subscription } = this.#subscription;
    return {
      batchSize: messages,
      ...subscription,
      runBytes: bytes,
      invisibleMs: leaseMs === 0 ? limits.clientAliveMs : leaseMs,
      autoRenew: leaseMs === 0,
      attemptId: this.#batches.attemptId(number),
      pollMs: limits.pollMs,
      ...(resume?.epoch !== undefined && { epoch: resume.epoch }),
      ...(isHosted(subscription.clientId) && { issuedMs: this.#issueTime() }),
      ...(this.#drain !== undefined && { pollMs: 0, isDrain: true }),
    };
  }
}

/** Lets each batch be four times as large as the previous one, so that only a backlog leads to large requests. */
function grownMax(lastBatchBytes: number): Credit {
  const affordable = Math.floor(deliveryMemory.budget.limitOf('deliveries') * budgetShare);
  const bytes = Math.min(backlogMax.bytes, affordable, 4 * lastBatchBytes);
  return { messages: backlogMax.messages, bytes: Math.max(ordinaryMax.bytes, bytes) };
}

/** Whether a receive call was refused with an error that no retry can fix. */
function isFinal(failure: Failure): failure is Refusal {
  return failure.kind === 'refused' && isPermanent(failure.code);
}
