import { FlotillaError } from '../../errors/flotilla-error.ts';
import { hostResolver } from '../../net/host-resolver.ts';
import type { Session } from '../wire/session.ts';
import type { CallOptions } from '../arguments/options.ts';
import { LinkedSignal } from '../../net/aborts.ts';
import { explainRefusal, Reauthentication } from '../wire/credentials/reauthentication.ts';
import { defaultTimeoutMs } from '../wire/retry.ts';
import type { AdminClient, AdminClientOptions } from './admin-client.ts';
import { afterAllNames } from '../../model/util/list-page.ts';

const discoverMs = 1000;
const discoveredMax = 9;

/**
 * The abort signal and timeout of one admin call. The signal aborts if the application aborts the call or closes the SDK client.
 * The caller must dispose of this object after the call, to remove its abort listeners.
 */
export type CallLimits = Disposable & { readonly signal: AbortSignal; readonly timeoutMs: number };

/**
 * Manages the `AdminClient` instances of one SDK client. The admin protobuf schemas are loaded only on the first call, because
 * they take longer to load than the rest of the SDK.
 */
export class AdminConnections implements Disposable {
  readonly #session: Session;
  readonly #closing = new AbortController();
  readonly #opened = new Set<AdminClient>();
  #shared: { readonly key: string; readonly client: Promise<AdminClient>; calls: number } | undefined;
  #isDiscovering = false;

  constructor(session: Session) {
    this.#session = session;
  }

  /** A signal that aborts when the SDK client is closed. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** The addresses that admin calls try: first the configured addresses, then those of brokers that the client has discovered. */
  get addresses(): readonly string[] {
    return [...this.#session.addresses, ...this.#session.cluster.brokers.addresses];
  }

  get fallbacks(): number {
    return this.#session.cluster.brokers.addresses.length;
  }

  limits({ signal, timeoutMs = defaultTimeoutMs }: CallOptions): CallLimits {
    const linked = new LinkedSignal(this.signal, signal);
    return { signal: linked.signal, timeoutMs, [Symbol.dispose]: () => linked[Symbol.dispose]() };
  }

  /** Like `use`, but applies the limits, and repeats the call with renewed credentials after UNAUTHORIZED. */
  useAuthenticated<T>(limits: CallLimits, call: (client: AdminClient) => Promise<T>): Promise<T> {
    const { source } = this.#session.identity;
    return this.use(async (shared) => {
      const reauthentication = new Reauthentication(source);
      let untilMs: number | undefined;
      for (;;) {
        try {
          return await call(shared.within(limits));
        } catch (error) {
          if (!FlotillaError.is(error, 'UNAUTHORIZED')) throw error;
          untilMs ??= Date.now() + limits.timeoutMs;
          const isRetried = await reauthentication.shouldRetry(error.message, {
            untilMs,
            signal: limits.signal,
          });
          if (!isRetried || Date.now() >= untilMs)
            throw new FlotillaError(error.code, explainRefusal(error.message, source));
        }
      }
    });
  }

  /**
   * Runs `call` with the `AdminClient` that admin calls share. A new shared client is created whenever the list of discovered
   * brokers has changed.
   */
  async use<T>(call: (client: AdminClient) => Promise<T>): Promise<T> {
    const { addresses } = this;
    if (this.#shared?.key !== addresses.join()) {
      if (this.#shared?.calls === 0) void this.#shared.client.then((client) => this.release(client));
      this.#shared = {
        key: addresses.join(),
        client: this.#open({ addresses, fallbacks: this.fallbacks }),
        calls: 0,
      };
    }
    const shared = this.#shared;
    shared.calls += 1;
    const client = await shared.client;
    try {
      const result = await call(client);
      await this.#discover(client);
      return result;
    } finally {
      shared.calls -= 1;
      if (shared.calls === 0 && shared !== this.#shared) this.release(client);
    }
  }

  /**
   * Queries the cluster status to find broker addresses to fall back on. Servers normally advertise these addresses on produce
   * and consume streams, but a client that makes only admin calls never opens those streams.
   */
  async #discover(client: AdminClient): Promise<void> {
    if (this.#isDiscovering || this.#session.cluster.brokers.addresses.length > 0) return;
    this.#isDiscovering = true;
    const view = await client
      .within({ timeoutMs: discoverMs })
      .call('ClusterStatus', { page: { after: afterAllNames } })
      .catch(() => undefined);
    const live = view?.groups.flatMap(({ brokers }) => brokers.filter((broker) => broker.live)) ?? [];
    const others = live
      .map(({ clientAddress }) => clientAddress)
      .filter((address) => !this.#session.addresses.includes(address));
    if (others.length > 0) this.#session.cluster.brokers.addresses = others.slice(0, discoveredMax);
    hostResolver.prefetch(this.addresses);
  }

  /**
   * Creates an `AdminClient` for specific brokers. If it cannot connect to a broker, a server at one of the configured addresses
   * relays the call. The client stays open until it is passed to `release` or this object is disposed.
   */
  open(brokers: readonly string[]): Promise<AdminClient> {
    return this.#open({ addresses: brokers, relays: this.#session.addresses });
  }

  async #open(servers: Pick<AdminClientOptions, 'addresses' | 'fallbacks' | 'relays'>): Promise<AdminClient> {
    const { AdminClient: Client } = await import('./admin-client.ts');
    const { signal } = this;
    const client = new Client({
      ...servers,
      dialer: this.#session.identity,
      persistent: !this.#session.identity.failsFast,
      signal,
      timeoutMs: defaultTimeoutMs,
    });
    this.#opened.add(client);
    if (signal.aborted) this.release(client);
    return client;
  }

  release(client: AdminClient): void {
    this.#opened.delete(client);
    client[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new FlotillaError('CLOSED', 'the client is closed'));
    for (const client of this.#opened) this.release(client);
  }
}
