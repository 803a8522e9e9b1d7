import { type Client, type ClientReadableStream, type ServiceError } from '@grpc/grpc-js';
import { BehaviorSubject, type Observable } from 'rxjs';
import { failureCause, openClient } from '../../net/channel.ts';
import { plainDialer, type Dialer } from '../../net/dialer.ts';
import {
  responseTimeoutMs,
  firstResponseTimeoutMs,
  fullViewTimeoutMs,
  watchMethod,
  type WatchResponse,
} from '../../proto/namesrv.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import { applyWatchMessage } from './route-messages.ts';
import { emptyView, mergeGroups, settleGroup, settleView } from './routes.ts';
import type { ClusterView } from '../../model/cluster.ts';

const firstPauseMs = 100;
const longestPauseMs = 2000;
const tickMs = 100;

interface WatchClientOptions {
  readonly clock: Clock;
  /** The NameServer addresses, as host:port. While the list is empty, the client watches nothing. */
  readonly addresses: readonly string[];
  readonly clusterName: string;
  /** How to connect and authenticate to NameServers. @default plaintext, unsigned */
  readonly dialer?: Dialer | undefined;
  /** The source of randomness for choosing which NameServer to try first. @default Math.random */
  readonly random?: () => number;
  /** How long to wait for a NameServer's response headers. @default 6 s */
  readonly firstResponseTimeoutMs?: number;
}

export interface WatchState {
  /** The last cluster view that a NameServer sent. The client keeps this view while no NameServer responds. */
  readonly view: ClusterView;
  /**
   * Whether a NameServer is responding. It is false until the first response, and becomes false again once every NameServer has
   * failed in succession.
   */
  readonly reachable: boolean;
  /** True from startup until a NameServer responds or every NameServer has failed once. */
  readonly isConnecting?: boolean;
}

interface Watch {
  readonly address: string;
  readonly client: Client;
  readonly call: ClientReadableStream<WatchResponse>;
  /** The monotonic time at which this watch started or last received data. */
  receivedAtMs: number;
  /** The watch fails if it receives no data for this many ms after `receivedAtMs`. */
  silentMsMax: number;
  /** The cluster view as this NameServer has reported it so far. */
  received: ClusterView;
  /** Entries carried over from the cluster view that preceded this watch. Each entry is kept until this NameServer reports on it. */
  kept: ClusterView;
}

/**
 * Removes from `kept` the brokers that the current NameServer has reported in `received`, and returns the result. `kept` is the
 * cluster view left over from the previous NameServer, so the new reports supersede it.
 */
function prune(kept: ClusterView, received: ClusterView): ClusterView {
  const groups = kept.groups.map((group) => {
    const found = received.groups.find(({ name }) => name === group.name)?.brokers ?? [];
    const brokers = group.brokers.filter((broker) => !found.some(({ name }) => name === broker.name));
    if (brokers.length === group.brokers.length) return group;
    const leader = brokers.some(({ name }) => name === group.leader) ? group.leader : undefined;
    return { ...group, brokers, leader };
  });
  return settleView(kept, groups);
}

/**
 * Merges the current NameServer's view (`received`) with what is left of the previous view (`kept`). The old data is still
 * needed, because a broker may be running but not yet registered with the current NameServer.
 */
function complete(received: ClusterView, kept: ClusterView): ClusterView {
  const groups = new Map(kept.groups.map((group) => [group.name, group]));
  for (const group of received.groups) {
    const before = groups.get(group.name);
    groups.set(group.name, before === undefined ? group : mergeGroups(group, before));
  }
  return settleView(received, groups.values());
}

/**
 * Streams updates of the cluster view from one NameServer at a time, and switches to the next NameServer if the stream fails or
 * times out.
 */
export class WatchClient implements AsyncDisposable {
  #options: WatchClientOptions;
  readonly #state$: BehaviorSubject<WatchState>;
  readonly #timer: Scheduled;
  #next: number;
  #watch: Watch | undefined;
  #failures = 0;
  #retryAtMs = 0;
  #tickedAtMs: number;

  constructor(options: WatchClientOptions) {
    this.#tickedAtMs = options.clock.monotonicMs();
    const { addresses, clusterName } = options;
    this.#options = options;
    const isConnecting = addresses.length > 0;
    this.#state$ = new BehaviorSubject<WatchState>({
      view: emptyView(clusterName),
      reachable: false,
      isConnecting,
    });
    this.#next = Math.floor((options.random ?? Math.random)() * addresses.length);
    this.#timer = options.clock.every(tickMs, () => this.#tick());
    this.#tick();
  }

  get state(): WatchState {
    return this.#state$.value;
  }

  /** Emits the current state, then every change. */
  get state$(): Observable<WatchState> {
    return this.#state$;
  }

  /** Replaces the list of NameServers. The current watch continues if its NameServer is still listed. */
  setAddresses(addresses: readonly string[]): void {
    for (const address of this.#options.addresses) {
      if (addresses.includes(address)) continue;
      this.#options.dialer?.connections?.cleared({ kind: 'watch', address });
      if (address === this.#watch?.address) this.#drop();
    }
    this.#options = { ...this.#options, addresses };
    if (this.#watch !== undefined) this.#next = addresses.indexOf(this.#watch.address);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#timer[Symbol.dispose]();
    this.#drop();
    this.#state$.complete();
    return Promise.resolve();
  }

  #tick(): void {
    const now = this.#options.clock.monotonicMs();
    // Time during which this process was stalled does not count toward the timeout.
    const stalledMs = Math.max(0, now - this.#tickedAtMs - 2 * tickMs);
    this.#tickedAtMs = now;
    const watch = this.#watch;
    if (watch !== undefined) watch.receivedAtMs += stalledMs;
    if (watch === undefined) {
      if (now >= this.#retryAtMs && this.#options.addresses.length > 0) this.#open(now);
    } else if (now - watch.receivedAtMs > watch.silentMsMax)
      this.#failed(watch, 'the NameServer did not respond in time');
  }

  #open(now: number): void {
    const { addresses, clusterName, dialer = plainDialer } = this.#options;
    const address = addresses[this.#next % addresses.length] ?? '';
    // Use a new gRPC channel for each attempt, because a reused channel would add its own reconnect backoff to this class's
    // backoff.
    const client = openClient(address, dialer.credentials);
    const { path, requestSerialize, responseDeserialize } = watchMethod;
    const request = { cluster: clusterName, short: true };
    const metadata = dialer.metadata();
    const call = client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      metadata,
    );
    const received = emptyView(clusterName);
    const silentMsMax = this.#options.firstResponseTimeoutMs ?? firstResponseTimeoutMs;
    const watch: Watch = {
      address,
      client,
      call,
      receivedAtMs: now,
      silentMsMax,
      received,
      kept: this.state.view,
    };
    this.#watch = watch;
    call.on('metadata', () => {
      dialer.connections?.cleared({ kind: 'watch', address });
      watch.receivedAtMs = this.#options.clock.monotonicMs();
      watch.silentMsMax = fullViewTimeoutMs;
    });
    call.on('data', (message: WatchResponse) => {
      this.#receive(watch, message);
    });
    call.on('error', ({ details }: ServiceError) => {
      this.#failed(watch, failureCause(client, details));
    });
    call.on('end', () => {
      this.#failed(watch, 'the NameServer ended the stream');
    });
  }

  #receive(watch: Watch, message: WatchResponse): void {
    if (this.#watch !== watch) return;
    watch.receivedAtMs = this.#options.clock.monotonicMs();
    watch.silentMsMax = responseTimeoutMs;
    this.#failures = 0;
    const next = applyWatchMessage(watch.received, message);
    const received = next === watch.received ? next : this.#keepIdentity(next);
    const kept = message.settled ? settleView(watch.kept, []) : prune(watch.kept, received);
    const keepAlive = received === watch.received && kept === watch.kept && this.state.reachable;
    watch.received = received;
    watch.kept = kept;
    if (!keepAlive) this.#emit({ view: this.#keepIdentity(complete(received, kept)), reachable: true });
  }

  /**
   * Returns `next`, but reuses the current view's objects for the broker groups that have not changed. Cluster views are compared
   * by identity, so the new objects from a new watch would otherwise look like changes.
   */
  #keepIdentity(next: ClusterView): ClusterView {
    const { view } = this.state;
    if (next === view) return view;
    const known = new Map(view.groups.map((group) => [group.name, group]));
    return settleView(
      view,
      next.groups.map((group) => settleGroup(known.get(group.name), group)),
    );
  }

  #failed(watch: Watch, cause: string): void {
    if (this.#watch !== watch) return;
    this.#options.dialer?.connections?.failed({ kind: 'watch', address: watch.address }, cause);
    this.#drop();
    const { length } = this.#options.addresses;
    this.#next += 1;
    this.#failures += 1;
    const rounds = Math.floor(this.#failures / length);
    // Try the other NameServers immediately, and back off only after a full round without a response.
    const pauseMs =
      this.#failures % length === 0 ? Math.min(longestPauseMs, firstPauseMs * 2 ** (rounds - 1)) : 0;
    this.#retryAtMs = this.#options.clock.monotonicMs() + pauseMs;
    if (rounds > 0) this.#emit({ view: this.state.view, reachable: false });
  }

  #drop(): void {
    const watch = this.#watch;
    this.#watch = undefined;
    watch?.call.cancel();
    watch?.client.close();
  }

  #emit(state: WatchState): void {
    const { view, reachable, isConnecting = false } = this.state;
    if (isConnecting || state.view !== view || state.reachable !== reachable) this.#state$.next(state);
  }
}
