import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import type { ClientDuplexStream, MethodDefinition, ServiceError } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import { errorCodes } from '../../errors/codes.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { done, refused, unknown, type Failure, type Outcome } from '../../errors/outcome.ts';
import { addressProblem } from '../../net/address.ts';
import { withoutEmptyNote } from '../../net/connection-causes.ts';
import { brokersInHeaders } from '../../proto/broker-addresses.ts';
import type { Dialer } from '../../net/dialer.ts';
import { errorCodeOf } from '../../proto/error-trailer.ts';
import type { Hooks } from '../arguments/options.ts';
import { offAbort, onAbort, unlessAborted } from '../../net/aborts.ts';
import { cappedDeadline } from '../../net/grpc-deadline.ts';
import { ConnectTime } from './connect-time.ts';
import { Connection, type CallInFlight, type OpenListener, type StreamOptions } from './connection.ts';
import { ChannelPool } from './server-channel.ts';
import { SpareBrokers, type NamedBrokers } from './spare-brokers.ts';
import { within } from './within.ts';

export interface ClusterConnectionOptions {
  /** The client addresses of brokers or NameServers. Any of these addresses can serve any request. */
  readonly addresses: readonly string[];
  readonly identity: Dialer;
  readonly hooks: Hooks;
  /** @default sockets are not shared */
  readonly pool?: ChannelPool;
}

/** The time limits and abort signal for one attempt to send a request. */
export interface AttemptLimits {
  /** The deadline in ms since 1970. */
  readonly untilMs: number;
  /**
   * Cancels the attempt after this many milliseconds, even before `untilMs`. If response data is still arriving at that point,
   * the attempt continues.
   * @default no limit
   */
  readonly idleMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** The timeout for connecting to the leader's address after a server has suggested that the client should switch to it. */
const moveMaxMs = 2000;
/**
 * The minimum time between two attempts to switch to the address that a server reports as the leader's. This limit keeps the
 * client from bouncing between servers that disagree about which broker leads.
 */
const stayMs = 30_000;
/** The maximum extra time that a request gets beyond its `idleMs` timeout while response data is still arriving. */
const transferMaxMs = 60_000;
const transferCheckMs = 1000;
/** How many streams of a pool get a socket of their own from the start, and how many if their traffic justifies it. */
const dedicatedMax = { initial: 4, busy: 32 } as const;
const closedText = 'the connection is closed';

/** A client's connection to the cluster. It uses one address until that address fails, and then fails over to the next address. */
export class ClusterConnection implements Disposable {
  readonly brokers: NamedBrokers;
  readonly #options: ClusterConnectionOptions;
  readonly #pool: ChannelPool;
  readonly #spare: SpareBrokers;
  readonly #connectTime = new ConnectTime();
  /** The number of calls in flight on each connection. Connections without calls in flight have no entry. */
  readonly #inFlight = new Map<Connection, number>();
  #connection: Connection | undefined;
  #at = 0;
  #isClosed = false;
  #isPinging = true;
  /** The earliest `performance.now()` time at which `move` may try again to switch to the leader's address. */
  #moveMs = 0;
  /** Whether any connection attempt has succeeded. */
  hasConnected = false;

  /** @param brokers the broker addresses that servers have advertised; all connections of one SDK client share this object */
  constructor(options: ClusterConnectionOptions, brokers: NamedBrokers = { addresses: [] }) {
    assert(options.addresses.length > 0, 'a cluster connection needs an address');
    this.#options = options;
    this.#pool = options.pool ?? new ChannelPool();
    this.brokers = brokers;
    this.#spare = new SpareBrokers(options.addresses, brokers);
  }

  /** Sends a unary request once, without retries. If the outcome is a refusal with UNREACHABLE, the request was not sent. */
  async call(
    { path }: MethodDefinition<Buffer, Buffer>,
    request: Buffer,
    limits: AttemptLimits,
  ): Promise<Outcome<Buffer>> {
    const found = await this.connect(limits);
    if (found.kind !== 'done') return found;
    const connection = found.value;
    if (connection.needsSharedLane(path)) {
      const opened = unlessAborted(connection.channel.openSharedLane(), limits.signal);
      await within(deadlineOf(limits) - Date.now(), opened);
      if (Date.now() >= limits.untilMs)
        return refused('UNREACHABLE', `${connection.address}: the connection attempt timed out`);
    }
    if (connection.isClosed) return refused('UNREACHABLE', `${connection.address}: ${closedText}`);
    return new Promise((resolve) => {
      const call = connection.call({ path, request, deadline: deadlineOf(limits) }, (error, response) => {
        unwatch();
        if (error === null) resolve(done(response ?? Buffer.alloc(0)));
        else resolve(this.failure(connection, error, limits.signal));
      });
      const unwatch = this.#track(call, connection, limits);
    });
  }

  /** Sends a server-streaming request once, and returns all responses after the stream has ended. */
  async collect(
    { path, requestSerialize, responseDeserialize }: MethodDefinition<Buffer, Buffer>,
    request: Buffer,
    limits: AttemptLimits,
  ): Promise<Outcome<readonly Buffer[]>> {
    const found = await this.connect(limits);
    if (found.kind !== 'done') return found;
    const connection = found.value;
    return new Promise((resolve) => {
      const link = connection.channel.link();
      const stream = link.client.makeServerStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        this.#options.identity.metadata(),
        { deadline: deadlineOf(limits) },
      );
      const unwatch = this.#track({ call: link.count(stream), watch: link.watch }, connection, limits);
      const end = (outcome: Outcome<readonly Buffer[]>): void => {
        unwatch();
        resolve(outcome);
      };
      const responses: Buffer[] = [];
      stream.on('data', (response: Buffer) => responses.push(response));
      stream.on('error', (error: ServiceError) => end(this.failure(connection, error, limits.signal)));
      stream.on('end', () => end(done(responses)));
    });
  }

  /**
   * Opens a bidirectional gRPC stream. The caller must watch for the end of the stream. If the server seems to have failed, the
   * caller must call `leave`, so that the client fails over to the next address.
   */
  async stream(
    { path, requestSerialize, responseDeserialize }: MethodDefinition<Buffer, Buffer>,
    limits: AttemptLimits,
  ): Promise<
    Outcome<{ readonly connection: Connection; readonly stream: ClientDuplexStream<Buffer, Buffer> }>
  > {
    const found = await this.connect(limits);
    if (found.kind !== 'done') return found;
    const connection = found.value;
    const metadata = this.#options.identity.metadata();
    const link = connection.channel.link();
    const stream = link.client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    link.count(stream).once('status', this.#hold(connection));
    return done({ connection, stream });
  }

  /** Like `stream`, but uses a lane if possible, and reports the stream only once the server has accepted it. */
  negotiate(connection: Connection, options: StreamOptions, listener: OpenListener): void {
    const release = this.#hold(connection);
    const holding: OpenListener = {
      opened: (stream, headers, watch) => {
        this.#spare.learn(brokersInHeaders(headers));
        stream.once('status', release);
        listener.opened(stream, headers, watch);
      },
      failed: (error) => {
        release();
        listener.failed(error);
      },
    };
    this.dedicate(dedicatedMax.initial);
    if (this.#pool.dedicated.has(this)) connection.openDedicated(options, holding);
    else void connection.openShared(options, holding);
  }

  /** Gives later streams a socket of their own, unless the pool has too many. Returns whether that is a change. */
  dedicate(max: number = dedicatedMax.busy): boolean {
    const { dedicated } = this.#pool;
    if (this.#isClosed || dedicated.has(this) || dedicated.size >= max) return false;
    dedicated.add(this);
    return true;
  }

  /** Lets later streams share a socket, unless the pool has only a few. Returns whether that is a change. */
  share(): boolean {
    return this.#pool.dedicated.size > dedicatedMax.initial && this.#pool.dedicated.delete(this);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Returns the current connection. If there is none, tries to connect to one address. If that fails, returns UNREACHABLE, and
   * the next call tries the next address.
   */
  async connect({ untilMs, signal }: AttemptLimits): Promise<Outcome<Connection>> {
    if (this.#isClosed) return refused('CLOSED', 'the client is closed');
    const { hooks } = this.#options;
    const isNew = this.#connection === undefined;
    const connection = (this.#connection ??= this.#dial(this.#spare.next() ?? this.#turnOf));
    const startMs = Date.now();
    const deadlineMs = Math.min(untilMs, startMs + this.#connectTime.ms);
    const fault =
      (await connection.channel.problem(deadlineMs)) ?? (connection.isClosed ? closedText : undefined);
    if (signal?.aborted === true) return refused('UNREACHABLE', 'the call was aborted');
    if (fault !== undefined) {
      if (this.#connection === connection) {
        this.#connectTime.failed(Date.now() - startMs);
        this.#spare.failed();
      }
      this.leave(connection, fault);
      return refused('UNREACHABLE', `${connection.address}: ${fault}`);
    }
    this.#connectTime.succeeded();
    this.#spare.succeeded();
    this.hasConnected = true;
    if (isNew) hooks.connected?.({ address: connection.address });
    return done(connection);
  }

  /**
   * Switches to the address that a server has reported as the leader's, once a connection to that address is ready. The old
   * connection stays open until its calls and streams have ended.
   * @returns whether the switch took place
   */
  async move(address: string): Promise<boolean> {
    const left = this.#connection;
    const nowMs = performance.now();
    if (left === undefined || left.address === address || nowMs < this.#moveMs) return false;
    if (addressProblem(address) !== undefined) return false;
    this.#moveMs = nowMs + stayMs;
    const connection = this.#dial(address);
    const fault = await connection.channel.problem(Date.now() + moveMaxMs);
    if (fault !== undefined || this.#connection !== left) {
      connection.close();
      return false;
    }
    this.#connection = connection;
    if (!this.#inFlight.has(left)) left.close();
    const { hooks } = this.#options;
    hooks.connected?.({ address });
    hooks.disconnected?.({ address: left.address, reason: `moved to the leader at ${address}` });
    return true;
  }

  /** Enforces a call's limits and holds its connection. Returns a cleanup function, which the caller must run when the call has ended. */
  #track(call: CallInFlight, connection: Connection, limits: AttemptLimits): () => void {
    const unwatch = cancelAtLimits(call, limits);
    const release = this.#hold(connection);
    return () => {
      unwatch();
      release();
    };
  }

  /**
   * Counts a call or stream as in flight, so that its connection stays open even if the client switches to the leader's address.
   * Closing the old connection would break long polls and streams. Returns the function that releases the connection.
   */
  #hold(connection: Connection): () => void {
    this.#inFlight.set(connection, (this.#inFlight.get(connection) ?? 0) + 1);
    let hasEnded = false;
    return () => {
      if (hasEnded) return;
      hasEnded = true;
      const calls = (this.#inFlight.get(connection) ?? 1) - 1;
      if (calls > 0) this.#inFlight.set(connection, calls);
      else this.#inFlight.delete(connection);
      if (calls === 0 && connection !== this.#connection) connection.close();
    };
  }

  #dial(address: string): Connection {
    return new Connection(this.#pool, address, this.#options.identity, this.#isPinging);
  }

  get #turnOf(): string {
    const { addresses } = this.#options;
    return addresses[this.#at % addresses.length] ?? '';
  }

  /** Closes a failed connection and advances to the next address. Does nothing if the connection was already replaced. */
  leave(connection: Connection, reason: string): void {
    if (this.#connection !== connection) return;
    this.#connection = undefined;
    // The failed address may have come from a server instead of from the configured list. In that case, do not advance in the
    // list, because the list's current address may still work.
    if (connection.address === this.#turnOf) this.#at += 1;
    connection.channel.isRetired = true;
    connection.close();
    this.#options.hooks.disconnected?.({ address: connection.address, reason });
  }

  /**
   * Disables keepalive pings, because RocketMQ servers close connections that ping more than once in five minutes. Without pings,
   * the client notices a dead server only when a call reaches its deadline.
   */
  stopPinging(): void {
    if (!this.#isPinging) return;
    this.#isPinging = false;
    // Calls in flight on the old connection still complete.
    this.#connection?.close();
    this.#connection = undefined;
  }

  /** Closes the current connection, so that the next call connects to the next address. */
  turn(reason: string): void {
    if (this.#connection !== undefined) this.leave(this.#connection, reason);
  }

  /**
   * Converts a gRPC error to either a refusal or an unknown outcome. If another server might be able to handle the request, this
   * method also closes the connection, so that the next call uses the next address.
   */
  failure(connection: Connection, error: ServiceError, signal?: AbortSignal): Failure {
    const code = errorCodeOf(error);
    if (code === 'OUTCOME_UNKNOWN') return unknown(error.details);
    if (code !== undefined) {
      if (code === 'NO_LEADER' || errorCodes[code].retry === 'elsewhere')
        this.leave(connection, error.details);
      return refused(code, error.details);
    }
    const message = withoutEmptyNote(`${connection.address}: ${error.details}`);
    if (error.code === status.UNIMPLEMENTED) return refused('UNSUPPORTED', message);
    if (signal?.aborted !== true) this.leave(connection, error.details);
    return unknown(message);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#pool.dedicated.delete(this);
    for (const connection of this.#inFlight.keys()) connection.close();
    this.#connection?.close();
    this.#connection = undefined;
  }
}

function deadlineOf({ untilMs, idleMs = Infinity }: AttemptLimits): number {
  return cappedDeadline(Math.min(untilMs, Date.now() + idleMs + transferMaxMs));
}

/**
 * Cancels the call when the signal aborts, or when `idleMs` has passed and no data is arriving. Returns a cleanup function, which
 * the caller must run when the call has ended.
 */
function cancelAtLimits({ call, watch }: CallInFlight, { signal, idleMs }: AttemptLimits): () => void {
  const cancel = (): void => call.cancel();
  const onIdle = (): void => {
    if (watch.isReceiving) timer = setTimeout(onIdle, transferCheckMs);
    else cancel();
  };
  let timer = idleMs === undefined ? undefined : setTimeout(onIdle, idleMs);
  if (signal?.aborted === true) cancel();
  else onAbort(signal, cancel);
  return () => {
    clearTimeout(timer);
    offAbort(signal, cancel);
  };
}
