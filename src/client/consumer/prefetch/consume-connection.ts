import { randomUUID } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { setTimeout } from 'node:timers/promises';
import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { done, type Failure, type Outcome } from '../../../errors/outcome.ts';
import { isPermanent } from '../../../errors/retry-policy.ts';
import { offAbort, onAbort, sleep, unlessAborted } from '../../../net/aborts.ts';
import type { ConsumeOpen, ConsumeRequest, Credit } from '../../../proto/consume/requests.ts';
import type { ConsumeResponse } from '../../../proto/consume/responses.ts';
import type { Hooks } from '../../arguments/options.ts';
import { ConsumeCalls, type ReceiveAttempt } from '../../wire/consume/consume-calls.ts';
import type { ConsumeTransport, TransportListener } from '../../wire/consume/consume-transport.ts';
import { openConsumeStream } from '../../wire/consume/consume-stream.ts';
import { ConnectTime } from '../../wire/connect-time.ts';
import type { AttemptLimits, ClusterConnection } from '../../wire/cluster-connection.ts';
import { explainRefusal, Reauthentication } from '../../wire/credentials/reauthentication.ts';
import type { Identity } from '../../wire/identity.ts';
import { Arrivals } from './arrivals.ts';

export interface ConsumeConnectionOptions {
  readonly cluster: ClusterConnection;
  readonly open: ConsumeOpen;
  readonly hooks: Hooks;
  readonly identity: Pick<Identity, 'source'>;
}

interface ConnectionListener {
  /** Whether the consumer has leases, which expire unless a stream carries their renewals or acknowledgements. */
  hasLeases(): boolean;
  /**
   * Called when the consumer has connected or reconnected. Returns the initial flow-control credit, which is the number of
   * messages and bytes that the server may send.
   */
  onOpen(): Credit;
  onResponse(response: ConsumeResponse): void;
  /** Called when the stream to the server has ended. Requests in flight will get no response. */
  onBroken(): void;
  /** Called when the connection has failed with a permanent error and will not be reopened. */
  onFatal(error: Error): void;
}

/**
 * The overall timeout for opening a consume stream. Connecting and waiting for the response headers each have a shorter timeout
 * of their own, which normally expires first.
 */
const openMaxMs = 20_000;
/** If a consume stream has lasted longer than this before it fails, the reconnect backoff starts again from its initial value. */
const stableMs = 3000;
/**
 * A new token replaces a stream only after this multiple of the time that the stream took to open. Otherwise, frequent renewals on a
 * slow connection would end every stream before its first delivery.
 */
const lifetimePerOpenTime = 20;
/** The initial and maximum backoff between attempts to reconnect. */
const pauseMs = { first: 20, last: 500 } as const;

/** Keeps a consumer connected to a server for one topic. After each failure, it reconnects to the next address. */
export class ConsumeConnection {
  readonly #options: ConsumeConnectionOptions;
  readonly #listener: ConnectionListener;
  readonly #closed = new AbortController();
  #transport: ConsumeTransport | undefined;
  readonly #arrivals = new Arrivals();
  readonly #openTime = new ConnectTime();
  readonly #attempt: ReceiveAttempt = { id: randomUUID() };
  #reauthentication: Reauthentication;

  constructor(options: ConsumeConnectionOptions, listener: ConnectionListener) {
    this.#options = options;
    this.#listener = listener;
    this.#reauthentication = new Reauthentication(options.identity.source);
    this.#keepOpen().catch((error: unknown) => listener.onFatal(toError(error)));
  }

  #isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  get isOpen(): boolean {
    return this.#transport !== undefined;
  }

  send(request: ConsumeRequest): void {
    this.#transport?.send(request);
  }

  /**
   * Replaces the consume stream with a new one, to cancel the messages that the consumer has requested but not yet received.
   * Flow-control credit does not carry over to the new stream.
   */
  restart(): void {
    this.#transport?.finish?.();
  }

  close(): void {
    // A reason avoids the cost of creating an error.
    this.#closed.abort('closed');
    this.#transport?.[Symbol.dispose]();
    this.#transport = undefined;
  }

  async #keepOpen(): Promise<void> {
    const { signal } = this.#closed;
    for (let attempt = 1; !this.#isClosed(); attempt += 1) {
      const startMs = performance.now();
      const failure = await this.#once();
      if (this.#isClosed()) return;
      if (failure === undefined) {
        attempt = 0;
        continue;
      }
      if (performance.now() - startMs > stableMs) {
        attempt = 1;
        this.#reauthentication = new Reauthentication(this.#options.identity.source);
      }
      const code = failure.kind === 'refused' ? failure.code : 'OUTCOME_UNKNOWN';
      if (!(await this.#shouldRetry(failure))) {
        this.#listener.onFatal(new FlotillaError(code, explainRefusal(failure.message)));
        return;
      }
      this.#options.hooks.repeated?.({ call: 'consume', code, reason: failure.message, attempt });
      const pause = Math.min(pauseMs.last, pauseMs.first * 2 ** (attempt - 1));
      await sleep(pause, signal);
    }
  }

  /**
   * Connects to a server, and waits until that consume stream ends. Resolves to the failure that ended the stream, or to
   * undefined if the client ended it on purpose in order to open a new one.
   */
  async #once(): Promise<Failure | undefined> {
    const open = { ...this.#options.open, resume: this.#arrivals.nextStream() };
    const limits = { untilMs: Date.now() + openMaxMs, signal: this.#closed.signal };
    let onEnd: TransportListener['onEnd'] = () => undefined;
    const ended = new Promise<Failure | undefined>((resolve) => (onEnd = resolve));
    const onResponse = (response: ConsumeResponse): void => {
      const { batch = 0 } = response;
      if (batch > 0) this.#arrivals.add(batch);
      this.#listener.onResponse(response);
    };
    const replaced = this.#options.identity.source?.replaced;
    const startMs = performance.now();
    const opened = await this.#open(limits, { onResponse, onEnd });
    if (opened.kind !== 'done') return opened;
    const transport = opened.value;
    if (this.#isClosed()) {
      transport[Symbol.dispose]();
      return { kind: 'refused', code: 'CLOSED', message: 'the consumer is closed' };
    }
    this.#transport = transport;
    transport.send({ open, credit: this.#listener.onOpen(), settlements: [] });
    // The server ends a stream when its token expires, so a new token needs a new stream.
    const openedMs = performance.now();
    const keepUntilMs = openedMs + Math.min(openMaxMs, lifetimePerOpenTime * (openedMs - startMs));
    const restart = (): void =>
      void setTimeout(Math.max(0, keepUntilMs - performance.now()), undefined, { ref: false }).then(() =>
        transport.finish?.(),
      );
    if (replaced?.aborted === true) restart();
    onAbort(replaced, restart);
    const failure = await unlessAborted(ended, this.#closed.signal);
    offAbort(replaced, restart);
    if (this.#isClosed()) return undefined;
    this.#transport = undefined;
    this.#listener.onBroken();
    return failure;
  }

  /** Opens the `flotilla.v1.Consume` stream. If the server does not support that stream, falls back to RocketMQ's consumer calls. */
  async #open(limits: AttemptLimits, listener: TransportListener): Promise<Outcome<ConsumeTransport>> {
    const { cluster, open } = this.#options;
    const isUrgent = this.#listener.hasLeases();
    const opened = await openConsumeStream(cluster, { isUrgent, ...limits }, listener, this.#openTime);
    if (opened.kind !== 'refused' || opened.code !== 'UNSUPPORTED') return opened;
    return done(new ConsumeCalls(cluster, open, listener, this.#attempt));
  }

  async #shouldRetry(failure: Failure): Promise<boolean> {
    if (failure.kind === 'unknown' || !isPermanent(failure.code)) return true;
    if (failure.code !== 'UNAUTHORIZED') return false;
    // Retry even if the application's credentials function throws, because the service that provides the credentials may be
    // temporarily down.
    return this.#reauthentication
      .shouldRetry(failure.message, { untilMs: Infinity, signal: this.#closed.signal })
      .catch(() => true);
  }
}
