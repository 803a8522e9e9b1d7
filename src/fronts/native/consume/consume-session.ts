import { Metadata } from '@grpc/grpc-js';
import { refused, type Refusal } from '../../../errors/outcome.ts';
import type { ServerStream } from '../../../net/streams.ts';
import { advertiseBrokers } from '../../../proto/broker-addresses.ts';
import { DecodeError } from '../../../bytes/bytes.ts';
import {
  decodeConsumeRequest,
  type ConsumeOpen,
  type ConsumeRequest,
  type Settlement,
} from '../../../proto/consume/requests.ts';
import { creditBytes, type ConsumeResponse, type Settled } from '../../../proto/consume/responses.ts';
import { advertiseFormats } from '../../../proto/format-headers.ts';
import { streamBelow } from '../../../net/joined-messages.ts';
import { LaneCall } from '../../../net/lane/server-call.ts';
import {
  mainLeaderOf,
  writtenName,
  type Batch,
  type Caller,
  detachedLimits,
  type Delivery,
  type Feed,
  type FeedHost,
  type Subscription,
  type TrackedClient,
} from '../../../gateway/api.ts';
import { nativeIdentity } from '../../grpc/client-identity.ts';
import { headersOf } from '../../grpc/headers.ts';
import { ResponseQueue } from './response-queue.ts';
import { runOf } from './runs.ts';
import type { ResumableStreams } from './resumable-streams.ts';
import { StreamSettler } from './settler.ts';
import type { GroupSettings } from '../../../model/groups.ts';
import { disableReadAhead } from '../../grpc/request-buffers.ts';
import { filterOf } from '../filter.ts';

interface SessionDeps {
  readonly caller: Caller;
  /** The name of this broker, or undefined on a NameServer. */
  readonly selfName: string | undefined;
  /** Reports an unexpected error. */
  readonly onInternalError: (error: unknown) => void;
  readonly resumable: ResumableStreams;
  /** Called once, when the stream has ended. */
  readonly onEnd: () => void;
}

interface Opened {
  readonly clientId: string;
  /** If it is 0, the leader keeps renewing this stream's leases for as long as the client is alive. */
  readonly leaseMs: number;
  readonly subscription: Subscription;
  readonly settler: StreamSettler;
  readonly feed: Feed;
  readonly client: TrackedClient;
}

/**
 * The maximum number of settlement operations (acks, nacks and other lease changes) in flight per stream. At this limit, the
 * session stops reading the client's requests.
 */
const settlingMax = 256;
/**
 * The maximum total size of the messages in one response. A single message or pack that is larger is sent in a response of its
 * own.
 */
const responseBytes = 1024 * 1024;
/** A session reloads its consumer group's retry policy after every `policyTicks` calls of `tick`. */
const policyTicks = 12;
/** Without deliveries, the interval between checks for filter warnings doubles up to this number of ticks. */
const filterTicksMax = 240;
/** A session on a shared lane marks its client as busy and repeats the leader's address only at this interval. */
const sharedTicks = 4;
/** After this many ticks without a request, the server's own keepalive timeout may have closed an HTTP/2 connection. */
const silentTicksMax = 7;
const resumeIdCharsMax = 64;
const operationMs = 10_000;
/** The minimum interval between warnings that a limit pauses the stream's deliveries. */
const limitWarningMs = 60_000;
const replaced = refused('CLOSED', 'a newer stream with the same resume_id has replaced this one');
const nothing: ConsumeResponse = { deliveries: [], settled: [] };

/**
 * Serves one `flotilla.v1.Consume` stream. The session pushes leased messages to the consumer, and forwards the consumer's acks
 * and other lease changes to the leaders.
 */
export class ConsumeSession {
  readonly #call: ServerStream;
  readonly #deps: SessionDeps;
  readonly #responses: ResponseQueue;
  readonly isShared: boolean;
  #opened: Opened | undefined;
  #groupSettings: GroupSettings | undefined;
  #ticks = 0;
  #filterTick = 0;
  #filterInterval = policyTicks;
  /** The tick of the last request, and that of the first delivery after it. A consumer that holds messages keeps sending requests. */
  #requestTick = 0;
  #deliveryTick: number | undefined;
  #settling = 0;
  readonly #unreported: (readonly Settled[])[] = [];
  #paused = false;
  /**
   * Set once the stream has begun to shut down, after which the session leases no more messages. `reason` is the error to end the
   * stream with, or undefined if the client ended the stream.
   */
  #leaving: { readonly reason: Refusal | undefined } | undefined;
  /** Whether the session has confirmed the client's `stop` request with a `stopped` response, after which no deliveries follow. */
  #stopped = false;
  /** Whether the stream has ended, so that further frames are ignored. */
  #isEnded = false;

  constructor(call: ServerStream, deps: SessionDeps) {
    this.#call = call;
    this.#deps = deps;
    this.isShared = call instanceof LaneCall && call.isShared;
    this.#responses = new ResponseQueue(call, deps.caller.clients.unread, () => this.#onDrain());
  }

  start(): void {
    const call = this.#call;
    disableReadAhead(call);
    call.on('data', (frame: Buffer) => this.#onFrame(frame));
    call.on('end', () => this.#leave(undefined));
    // Clean up on `cancelled`, which grpc-js emits at the end of every call, even a successful one.
    call.once('cancelled', () => this.#close());
    call.once(
      'cancelled',
      this.#deps.caller.onRevoked((reason) => this.#fail(reason)),
    );
    // Send the response headers at once, to confirm to the client that the stream has reached this process.
    const headers = new Metadata();
    advertiseFormats(headers);
    advertiseBrokers(headers, this.#deps.caller.view);
    call.sendMetadata(headers);
  }

  /**
   * Sends a keepalive if the stream is idle, and does the session's other periodic work. The consume service must call this
   * method every few seconds.
   */
  tick(): void {
    if (!this.isShared) this.#responses.sendKeepalive();
    if (this.#opened === undefined) return;
    this.#ticks += 1;
    if (!this.#isQuiet || this.#ticks % 2 === 0) this.#maintain(this.#opened);
  }

  /** Whether the session shares a lane, and has had no traffic recently. Such a session skips every other tick. */
  get #isQuiet(): boolean {
    return this.isShared && this.#deliveryTick === undefined && this.#ticks - this.#requestTick > 2;
  }

  #maintain({ clientId, subscription, leaseMs, feed }: Opened): void {
    const { group, topic } = subscription;
    const isDue = !this.isShared || this.#ticks % sharedTicks === 0;
    this.#keepAlive(clientId, isDue);
    const drained = this.#deps.caller.clients.streamRefusal(clientId);
    if (drained !== undefined) this.#leave(drained);
    if (isDue) this.#reportLeader(topic);
    // Try to resume deliveries. They pause while the process buffers too many unread responses, and other clients may have read
    // theirs since the last tick.
    if (feed.isIdle) feed.pump();
    // The first tick can precede the first receive.
    if (this.#ticks <= 2 || this.#ticks >= this.#filterTick + this.#filterInterval)
      this.#reportFilters(subscription).catch(this.#deps.onInternalError);
    const isPolicyDue = this.#ticks % policyTicks === 0;
    if (isPolicyDue || this.#groupSettings === undefined) this.#refreshPolicy(group);
    if (isPolicyDue && !this.#isEnded) subscription.watchLeases(clientId, leaseMs);
  }

  /** Ends the stream gracefully, so that the client continues on another server. */
  stop(): void {
    this.#leave(refused('CLOSED', 'the server is stopping'));
  }

  #onFrame(frame: Buffer): void {
    if (this.#isEnded) return;
    this.#requestTick = this.#ticks;
    this.#deliveryTick = undefined;
    let request: ConsumeRequest;
    try {
      request = decodeConsumeRequest(frame);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#fail(refused('INVALID_ARGUMENT', error.message));
      return;
    }
    const problem = request.open === undefined ? this.#unopened() : this.#open(request.open);
    if (problem !== undefined) {
      this.#fail(problem);
      return;
    }
    if (this.#opened === undefined) return;
    const { feed } = this.#opened;
    if (request.settlements.length > 0) this.#settle(this.#opened, request.settlements);
    if (request.stop === true) feed.close(() => this.#reportStop());
    else feed.grant(request.credit);
  }

  #reportStop(): void {
    this.#responses.send({ ...nothing, stopped: true });
    this.#stopped = true;
  }

  #unopened(): Refusal | undefined {
    return this.#opened === undefined
      ? refused('INVALID_ARGUMENT', 'the first request must open the stream')
      : undefined;
  }

  #open(open: ConsumeOpen): Refusal | undefined {
    if (this.#opened !== undefined) return refused('INVALID_ARGUMENT', 'the stream is already open');
    const { leaseMs, resume } = open;
    const filter = filterOf(open);
    if (filter.kind !== 'done') return filter;
    if ((resume?.id.length ?? 0) > resumeIdCharsMax)
      return refused('INVALID_ARGUMENT', `resume_id is longer than ${resumeIdCharsMax} characters`);
    const headers = headersOf(this.#call.metadata);
    const clientId = headers.header('x-mq-client-id');
    const subscribed = this.#deps.caller.subscribe(
      writtenName(open.topic),
      writtenName(open.group),
      headers.header('x-mq-namespace'),
    );
    if (subscribed.kind !== 'done') return subscribed;
    const subscription = subscribed.value;
    const feed = subscription.feed(
      { clientId, filter: filter.value, leaseMs, resume },
      this.#feedHost(subscription),
    );
    if (feed.kind !== 'done') return feed;
    if (resume !== undefined) this.#replacePrevious(resume.id);
    this.#keepAlive(clientId);
    this.#refreshPolicy(subscription.group);
    const client = this.#deps.caller.track(nativeIdentity({ ...headers, connection: this.#call.getPeer() }));
    client.consumes(subscription.topic, subscription.group);
    this.#opened = {
      client,
      clientId,
      leaseMs,
      subscription,
      settler: new StreamSettler(subscription),
      feed: feed.value,
    };
    this.#call.once(
      'cancelled',
      subscription.onRefused((refusal) => this.#fail(refusal)),
    );
    subscription.watchLeases(clientId, leaseMs);
    this.#reportLeader(subscription.topic);
    return undefined;
  }

  #replacePrevious(resumeId: string): void {
    const { caller, resumable } = this.#deps;
    const remove = resumable.add(caller.user, resumeId, () => this.#fail(replaced));
    this.#call.once('cancelled', remove);
  }

  #feedHost(subscription: Subscription): FeedHost {
    let warnedMs = -Infinity;
    return {
      takesLargeBatches: true,
      isFull: () => this.#responses.isFull || this.#deps.caller.clients.unread.isFull(this.#call.getPeer()),
      deliver: (batch, giveBack) => this.#deliver(subscription, batch, giveBack),
      atLimit: (warning) => {
        const nowMs = subscription.clock.monotonicMs();
        if (nowMs < warnedMs + limitWarningMs || this.#isEnded) return;
        warnedMs = nowMs;
        this.#responses.send({ ...nothing, warning });
      },
      failed: (failure) => this.#fail(failure),
      threw: (error) => this.#failInternally(error),
    };
  }

  #keepAlive(clientId: string, marksBusy = true): void {
    const { clients } = this.#deps.caller;
    // The report is not throttled, because another server may report the client's previous stream as broken at any time.
    clients.keepAlive(clientId, 0);
    if (marksBusy) clients.markBusy(clientId);
  }

  #reportLeader(topic: string): void {
    const leader = mainLeaderOf(this.#deps.caller.view, topic);
    if (leader !== undefined && leader.name !== this.#deps.selfName)
      this.#responses.send({ ...nothing, leader: leader.clientAddress });
  }

  async #reportFilters(subscription: Subscription): Promise<void> {
    if (this.#ticks > 2) {
      this.#filterTick = this.#ticks;
      this.#filterInterval = Math.min(filterTicksMax, 2 * this.#filterInterval);
    }
    const warning = await subscription.filterWarning(detachedLimits(subscription.clock, operationMs));
    if (warning !== undefined && !this.#isEnded) this.#responses.send({ ...nothing, warning });
  }

  /** Reloads the consumer group's settings, because its retry delays can change at any time. */
  #refreshPolicy(group: string): void {
    void this.#deps.caller
      .groupSettings(group, detachedLimits(this.#deps.caller.clock, operationMs))
      .then((outcome) => {
        if (outcome.kind === 'done') this.#groupSettings = outcome.value;
      });
  }

  /**
   * Sends a batch of leased messages to the client, split into responses of at most `responseBytes`. Returns the number of bytes
   * to deduct from the client's flow control credit.
   */
  #deliver(
    subscription: Subscription,
    { number, deliveries }: Batch,
    giveBack: (lost: readonly Delivery[]) => void,
  ): number {
    const { isOrdered } = subscription;
    this.#deliveryTick ??= this.#ticks;
    this.#filterInterval = policyTicks;
    let credit = 0;
    for (let start = 0, end = 0; start < deliveries.length; start = end) {
      let bytes = 0;
      do {
        bytes += deliveries[end]?.record.length ?? 0;
        end += 1;
      } while (end < deliveries.length && bytes + (deliveries[end]?.record.length ?? 0) <= responseBytes);
      const part = deliveries.slice(start, end);
      const runs = part.map((delivery) =>
        runOf(delivery, this.#groupSettings, subscription.canRelease(delivery.handle), isOrdered),
      );
      for (const run of runs) credit += creditBytes(run);
      const batch = end === deliveries.length ? number : 0;
      this.#responses.send({ deliveries: runs, settled: [], batch }, () => giveBack(part));
    }
    return credit;
  }

  #settle({ settler, subscription }: Opened, settlements: readonly Settlement[]): void {
    const denied = subscription.authorize();
    // Ending the stream makes the client renew its credentials and send the settlements again.
    if (denied?.code === 'UNAUTHORIZED') return this.#fail(denied);
    if (denied !== undefined) {
      const settled = settlements.map(({ sequence }) => ({ sequence, outcome: denied }));
      this.#responses.send({ ...nothing, settled });
      return;
    }
    for (const result of settler.settle(settlements, detachedLimits(this.#deps.caller.clock, operationMs))) {
      this.#settling += 1;
      result
        .then((settled) => this.#report(settled))
        .catch((error: unknown) => this.#failInternally(error))
        .finally(() => {
          this.#settling -= 1;
          this.#regulate();
          this.#leaveWhenIdle();
        });
    }
    this.#regulate();
  }

  /** The results that arrive together share a response, so that a failing handler does not cause a write per message. */
  async #report(settled: readonly Settled[]): Promise<void> {
    if (this.#unreported.push(settled) > 1) return;
    await Promise.resolve();
    this.#responses.send({ ...nothing, settled: this.#unreported.splice(0).flat() });
  }

  #onDrain(): void {
    this.#regulate();
    this.#opened?.feed.pump();
  }

  /**
   * Pauses or resumes reading the client's requests. The session pauses while too many lease changes are in flight, or while the
   * client is not reading its responses.
   */
  #regulate(): void {
    const pause = this.#settling >= settlingMax || this.#responses.isFull;
    if (pause === this.#paused) return;
    this.#paused = pause;
    if (pause) this.#call.pause();
    else this.#call.resume();
  }

  /**
   * Stops leasing messages, and ends the stream once no receive call or lease change is in flight. If `reason` is set, the stream
   * ends with that error.
   */
  #leave(reason: Refusal | undefined): void {
    this.#leaving ??= { reason };
    if (this.#opened === undefined) this.#leaveWhenIdle();
    else this.#opened.feed.finish(() => this.#leaveWhenIdle());
  }

  #leaveWhenIdle(): void {
    const isIdle = this.#settling === 0 && this.#opened?.feed.isIdle !== false;
    if (this.#leaving !== undefined && isIdle) this.#responses.end(this.#leaving.reason);
  }

  #failInternally(error: unknown): void {
    this.#deps.onInternalError(error);
    this.#fail(refused('INTERNAL', 'internal error'));
  }

  #fail(failure: Refusal): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#opened?.feed.close();
    this.#responses.end(failure);
  }

  /** A consumer whose handler blocks its event loop cannot reconnect, so a stream that the server has ended proves nothing. */
  get #mayHaveDied(): boolean {
    const call = this.#call;
    if (this.#isEnded || this.#leaving?.reason !== undefined || !wasReset(call)) return false;
    if (this.#stopped && this.#leaving !== undefined) return false;
    if (call instanceof LaneCall) return !call.hasTimedOut;
    return this.#ticks - (this.#deliveryTick ?? this.#requestTick) < silentTicksMax;
  }

  #close(): void {
    if (this.#mayHaveDied)
      this.#opened?.subscription.reportDisconnected(this.#opened.clientId).catch(this.#deps.onInternalError);
    this.#isEnded = true;
    this.#opened?.feed.close();
    this.#opened?.client.close();
    const hasSentAll = this.#responses.close();
    this.#deps.onEnd();
    // The stream ended cleanly only if `stopped` reached the client. Otherwise, the client may have missed some deliveries.
    const isOrderly = this.#stopped && hasSentAll && !wasReset(this.#call);
    if (this.#opened?.leaseMs === 0 && !isOrderly) this.#deps.caller.clients.cutOff(this.#opened.clientId);
  }
}

/** Whether the client or the network reset the call. Also returns true if its HTTP/2 stream cannot be inspected. */
function wasReset(call: object): boolean {
  if (call instanceof LaneCall) return call.wasReset;
  const stream = streamBelow(call);
  return stream === undefined || Reflect.get(stream, 'rstCode') !== 0;
}
