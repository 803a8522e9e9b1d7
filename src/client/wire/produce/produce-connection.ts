import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { done, mapDone, refused, type Outcome } from '../../../errors/outcome.ts';
import { isUnavailable } from '../../../errors/retry-policy.ts';
import type { Dialer } from '../../../net/dialer.ts';
import type { Places } from '../../../proto/produce-wire.ts';
import { ConnectTime } from '../connect-time.ts';
import type { MessageType } from '../../../model/message/fields.ts';
import { RequestWindow } from './request-window.ts';
import { LeaderStreams, topicsMax, type Placeable } from './leader-streams.ts';
import { RenewedStream, type BrokerStream } from './broker-stream.ts';
import type { AttemptLimits, ClusterConnection } from '../cluster-connection.ts';
import { SpareBrokers } from '../spare-brokers.ts';
import type { ProduceStream } from './produce-stream.ts';
import { sendMessages } from './send-message.ts';

/** The messages of one frame (produce request), which can be encoded either as a pack or individually. */
export interface FrameBytes extends Placeable {
  /** The messages encoded as one pack (producer batch), or undefined if they cannot be sent as a pack. */
  readonly pack: Buffer | undefined;
  readonly type: MessageType;
  /**
   * True if the application chose the id of any of the messages, in which case it may be resending a message that is already
   * stored.
   */
  readonly mayBeDuplicate: boolean;
  /** True if the broker may store the messages separately. If false, it must store them atomically. */
  readonly isNonAtomic: boolean;
  /** Returns each message as an encoded protobuf `Message`. */
  singles(): readonly Uint8Array[];
}

interface ProduceConnectionOptions {
  /** The client addresses of brokers or NameServers. */
  readonly addresses: readonly string[];
  readonly identity: Dialer;
  /** The connection for unary SendMessage calls, which are used if a server does not support the produce stream. */
  readonly cluster: ClusterConnection;
}

/** The maximum number of individually encoded messages in one produce request. A pack may have more messages. */
const singlesMax = 1024;
/** A server reads at most this many produce requests of a stream before it responds. */
const inFlightMax = 512;
/**
 * The initial and maximum timeout for one attempt to send a produce request. The timeout doubles when several attempts in a row
 * time out, to accommodate slow links.
 */
const attemptTimeoutMs = { first: 2000, last: 30_000 } as const;
/** A server holds a produce request for at most this long. */
const retryMsMax = 60_000;

/**
 * Sends frames (produce requests) to the cluster. If the leader that will store a frame is known, the frame goes directly to that
 * leader. Otherwise it goes to the last address that worked.
 */
export class ProduceConnection implements Disposable {
  readonly #options: ProduceConnectionOptions;
  readonly #closed = new AbortController();
  readonly #leaders: LeaderStreams;
  readonly #windows = new WeakMap<BrokerStream, RequestWindow>();
  readonly #packed = new WeakSet<FrameBytes>();
  /** The produce requests that may already be stored, because an earlier attempt to send them had an unknown outcome. */
  readonly #doubtful = new WeakSet<FrameBytes>();
  /** The produce requests that an overloaded leader has refused. Their next attempt may wait in its queue until their deadline. */
  readonly #shed = new WeakSet<FrameBytes>();
  readonly #connectTime = new ConnectTime();
  readonly #spare: SpareBrokers;
  /** The queue-to-broker-group mapping of each FIFO topic that spans broker groups, run-length encoded like `Placement.owners`. */
  readonly #owners = new Map<string, readonly number[]>();
  #current: BrokerStream | undefined;
  #opening: Promise<Outcome<BrokerStream>> | undefined;
  #at = 0;
  /** The number of consecutive send attempts that timed out. It determines the timeout of the next attempt. */
  #silences = 0;

  constructor(options: ProduceConnectionOptions) {
    this.#options = options;
    this.#leaders = new LeaderStreams(options.identity);
    this.#spare = new SpareBrokers(options.addresses, options.cluster.brokers);
  }

  /** Whether a connection to a server is open, so that a produce request can be sent immediately. */
  get isOpen(): boolean {
    return this.#current !== undefined && this.#current.stream?.broken === undefined;
  }

  /** Returns how many broker group leaders are known to store the topic's messages. */
  leadersOf(topic: string): number {
    return this.#leaders.count(topic);
  }

  /**
   * Returns the number of produce requests in flight to the leader that owns this slice of the topic, or 0 if that leader is
   * unknown.
   */
  waitingAt(topic: string, slice: number): number {
    return this.#leaders.waitingAt(topic, slice);
  }

  /**
   * Returns the mapping from a FIFO topic's queues to broker groups. Returns undefined until a server reports that the topic
   * spans several broker groups. Each call returns the same array object until a server reports a different mapping.
   */
  ownersOf(topic: string): readonly number[] | undefined {
    return this.#owners.get(topic);
  }

  /** Tries once to connect to the next address, unless a connection is open. Concurrent callers share the attempt. */
  open(timeoutMs: number): Promise<Outcome<unknown>> {
    return this.#open(timeoutMs);
  }

  /** Makes one attempt to send a frame (produce request). The caller may safely retry, because the leader detects duplicates. */
  async send(frame: FrameBytes, limits: AttemptLimits): Promise<Outcome<Places>> {
    const leader = this.#leaders.of(frame);
    const opened = leader === undefined ? await this.#open(limits.untilMs - Date.now()) : done(leader);
    if (opened.kind !== 'done') return opened;
    const window = this.#windowOf(opened.value);
    if (!window.tryAcquire() && !(await window.wait(limits.untilMs - Date.now())))
      return refused(
        'OVERLOADED',
        'timed out waiting for earlier sends to complete; send more slowly or raise the timeout',
      );
    const startedMs = Date.now();
    const outcome = await this.#attempt(frame, opened.value, limits).finally(() => window.release());
    this.#remember(frame, outcome);
    const isSlow = Date.now() - startedMs >= attemptTimeoutMs.first;
    if (isLost(outcome)) this.#leave(opened.value, isSlow);
    if (outcome.kind === 'done') {
      this.#leaders.learn(frame, outcome.value);
      if (!isSlow) this.#silences = 0;
    }
    return outcome;
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#leaders[Symbol.dispose]();
    void this.#current?.stream?.[Symbol.asyncDispose]();
    this.#current = undefined;
  }

  #remember(frame: FrameBytes, outcome: Outcome<Places>): void {
    if (outcome.kind === 'unknown') this.#doubtful.add(frame);
    if (outcome.kind === 'refused' && outcome.code === 'OVERLOADED') this.#shed.add(frame);
    else this.#shed.delete(frame);
  }

  #windowOf(target: BrokerStream): RequestWindow {
    let window = this.#windows.get(target);
    if (window === undefined) this.#windows.set(target, (window = new RequestWindow(inFlightMax)));
    return window;
  }

  #open(timeoutMs: number): Promise<Outcome<BrokerStream>> {
    if (this.#closed.signal.aborted) return Promise.resolve(refused('CLOSED', 'the client is closed'));
    if (this.#current !== undefined && this.isOpen) return Promise.resolve(done(this.#current));
    this.#opening ??= this.#connect(Math.min(this.#connectTime.ms, timeoutMs)).finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #connect(connectTimeoutMs: number): Promise<Outcome<BrokerStream>> {
    const { addresses, identity: dialer } = this.#options;
    const address = this.#spare.next() ?? addresses[this.#at % addresses.length] ?? '';
    const { signal } = this.#closed;
    const startMs = Date.now();
    try {
      const target = await RenewedStream.connect(address, {
        dialer,
        connectTimeoutMs,
        signal,
        inFlightMax,
      });
      this.#current = target;
      this.#connectTime.succeeded();
      this.#spare.succeeded();
      this.#spare.learn(target.stream.brokers);
    } catch (error) {
      const code = FlotillaError.is(error) ? error.code : 'UNREACHABLE';
      if (code !== 'UNSUPPORTED') {
        this.#connectTime.failed(Date.now() - startMs);
        this.#spare.failed();
        this.#at += 1;
        return refused(code, toError(error).message);
      }
      this.#current = { address, stream: undefined };
      this.#options.cluster.stopPinging();
    }
    return done(this.#current);
  }

  /**
   * Stops using a failed server for all topics, and fails over to the next address. If several requests fail at the same server,
   * only the first failure causes a failover.
   */
  #leave(target: BrokerStream, isSlow: boolean): void {
    if (this.#current !== target && !this.#leaders.has(target)) return;
    if (isSlow) this.#silences += 1;
    this.#leaders.leave(target.address);
    if (this.#current?.address !== target.address) return;
    void this.#current.stream?.close();
    this.#current = undefined;
    this.#at += 1;
  }

  async #attempt(
    frame: FrameBytes,
    { stream }: BrokerStream,
    limits: AttemptLimits,
  ): Promise<Outcome<Places>> {
    if (frame.pack !== undefined && stream?.takesPacks === true) {
      const outcome = await this.#stream(stream, { frame, parts: frame.pack }, limits);
      if (outcome.kind === 'unknown') this.#packed.add(frame);
      return outcome;
    }
    // Do not fall back to individual messages if an earlier attempt may have stored the frame as a pack. The leader would not
    // recognize the individual messages as duplicates.
    if (this.#packed.has(frame)) return refused('UNREACHABLE', 'the server does not support packs');
    return this.#attemptSingles(frame, stream, limits);
  }

  async #attemptSingles(
    frame: FrameBytes,
    stream: BrokerStream['stream'],
    limits: AttemptLimits,
  ): Promise<Outcome<Places>> {
    const messages = frame.singles();
    // Refuse an oversized frame locally, so that it is certain that nothing was stored. `BatchQueue` then splits the frame in
    // half.
    if (messages.length > singlesMax)
      return refused('LIMIT_EXCEEDED', `a frame has at most ${singlesMax} single messages`);
    // Refuse the batch, because a RocketMQ proxy ignores the message group, the delay and the priority in a request with several
    // messages.
    if (stream === undefined && frame.type !== 'NORMAL' && messages.length > 1)
      return refused(
        'LIMIT_EXCEEDED',
        `a RocketMQ server accepts ${frame.type} messages only one at a time; use send instead of sendBatch`,
      );
    // Send delayed messages to an older server with a unary call, because its produce stream does not return recall handles. A
    // server counts as older if it does not support packs.
    if (stream === undefined || (frame.type === 'DELAY' && !stream.takesPacks))
      return this.#call(messages, limits);
    return this.#stream(stream, { frame, parts: messages }, limits);
  }

  #stream(
    stream: ProduceStream,
    { frame, parts }: { readonly frame: FrameBytes; readonly parts: Buffer | readonly Uint8Array[] },
    { untilMs }: AttemptLimits,
  ): Promise<Outcome<Places>> {
    const attemptMs = Math.min(
      attemptTimeoutMs.last,
      attemptTimeoutMs.first * 2 ** Math.max(0, this.#silences - 1),
    );
    const retryMs = Math.max(1, Math.min(Math.ceil(untilMs - Date.now()), retryMsMax));
    const timeoutMs = Math.min(retryMs, this.#shed.has(frame) ? attemptTimeoutMs.last : attemptMs);
    const isFirstAttempt = !frame.mayBeDuplicate && !this.#doubtful.has(frame);
    const options = { timeoutMs, retryMs, isFirstAttempt, isNonAtomic: frame.isNonAtomic };
    return new Promise((resolve) => {
      if (Buffer.isBuffer(parts)) stream.sendPack(parts, resolve, options);
      else
        stream.send(
          parts,
          (outcome, owners) => {
            if (owners !== undefined) this.#learnOwners(frame.topic, owners);
            resolve(outcome);
          },
          options,
        );
    });
  }

  #learnOwners(topic: string, owners: readonly number[]): void {
    const known = this.#owners.get(topic);
    if (known === undefined ? this.#owners.size < topicsMax : known.join() !== owners.join())
      this.#owners.set(topic, owners);
  }

  async #call(messages: readonly Uint8Array[], limits: AttemptLimits): Promise<Outcome<Places>> {
    return mapDone(await sendMessages(this.#options.cluster, messages, limits), (sent) => ({
      queueIds: [],
      queueOffsets: sent.map(({ offset }) => offset),
      recallHandles: sent.map(({ recallHandle }) => recallHandle),
    }));
  }
}

/**
 * Returns true if the producer should fail over to another server after this outcome. That is the case if the server timed out,
 * is shutting down, or cannot reach the rest of the cluster.
 */
function isLost(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'unknown' || (outcome.kind === 'refused' && isUnavailable(outcome.code));
}
