import type {
  Metadata,
  ServerDuplexStream,
  ServerWritableStream,
  ServiceDefinition,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Gateway } from '../gateway/gateway.ts';
import { isUndecodable, passUndecodable } from '../proto/decoding.ts';
import {
  heartbeatMs,
  nameServerService,
  watchMethod,
  type RegisterRequest,
  type RegisterResponse,
  type WatchRequest,
  type WatchResponse,
} from '../proto/namesrv.ts';
import { RegisterStream } from './register-stream.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { Registry } from './registry.ts';
import { failStream, onGone, type ServerStream } from './streams.ts';
import { ViewMessages, writtenOnce } from './view-messages.ts';
import { WatchStream } from './watch-stream.ts';
import { authenticateNative } from '../fronts/grpc/authenticate.ts';

/** The maximum number of open streams of each kind: broker registrations, and watches of the cluster view. */
const maxStreams = 2048;
const tickMs = heartbeatMs / 2;

interface NameServiceOptions {
  readonly clusterName: string;
  readonly registry: Registry;
  /**
   * Authenticates callers. Only administrators may register brokers or watch the cluster view, because the NameServer trusts what
   * brokers report.
   * @default authentication is disabled
   */
  readonly gateway?: Gateway;
  /**
   * The warm-up time after startup. During this time, the NameServer marks its cluster view as incomplete, because some live
   * brokers may not have registered yet. The value must exceed a broker's longest delay between registration attempts. @default
   * 2500
   */
  readonly settleMs?: number;
}

/**
 * Implements the NameServer's gRPC service. Brokers open streams to register, and gateways open streams to watch the cluster
 * view. One timer drives the heartbeats and timeouts of all streams.
 */
export class NameService {
  readonly definition: ServiceDefinition = passUndecodable({
    ...nameServerService,
    Watch: { ...watchMethod, responseSerialize: writtenOnce(watchMethod.responseSerialize) },
  });
  readonly implementation: UntypedServiceImplementation;
  readonly #clusterName: string;
  readonly #registry: Registry;
  readonly #gateway: Gateway | undefined;
  readonly #registrations = new Set<RegisterStream>();
  readonly #watchers = new Set<WatchStream>();
  readonly #messages = { short: new ViewMessages(true), long: new ViewMessages(false) };
  readonly #timer: NodeJS.Timeout;
  readonly #views: { unsubscribe(): void };
  readonly #settledAtMs: number;
  #shown: ClusterView;
  #hasShownInTick = false;
  #ticks = 0;
  #closed = false;

  constructor(options: NameServiceOptions) {
    this.#clusterName = options.clusterName;
    this.#registry = options.registry;
    this.#gateway = options.gateway;
    this.#settledAtMs = performance.now() + (options.settleMs ?? 2500);
    this.#timer = setInterval(() => {
      this.#tick();
    }, tickMs);
    this.#shown = options.registry.view;
    this.#views = options.registry.view$.subscribe((view) => this.#show(view));
    this.implementation = {
      Register: (call: ServerDuplexStream<RegisterRequest, RegisterResponse>) => {
        if (this.#admits(call)) this.#register(call);
      },
      Watch: (call: ServerWritableStream<WatchRequest, WatchResponse>) => {
        if (this.#admits(call)) this.#watch(call);
      },
    };
  }

  /** Whether this NameServer has been running long enough for every live broker to have registered. */
  get settled(): boolean {
    return performance.now() >= this.#settledAtMs;
  }

  get closed(): boolean {
    return this.#closed;
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  /** Ends all streams, so that brokers and watchers switch to the other NameServers immediately. */
  drain(): void {
    if (this.#closed) return;
    this.#closed = true;
    clearInterval(this.#timer);
    this.#views.unsubscribe();
    for (const watcher of this.#watchers) watcher.close();
    for (const registration of this.#registrations) registration.close();
  }

  #admits(call: ServerStream & { readonly metadata: Metadata; getPeer(): string }): boolean {
    if (this.#gateway === undefined) return true;
    const caller = authenticateNative(this.#gateway, call);
    const authorize = (): boolean => {
      const admin = caller.kind === 'done' ? caller.value.administer() : caller;
      if (admin.kind !== 'done') failStream(call, new FlotillaError(admin.code, admin.message));
      return admin.kind === 'done';
    };
    if (caller.kind === 'done') onGone(call, caller.value.onRightsChange(authorize));
    return authorize();
  }

  #register(call: ServerDuplexStream<RegisterRequest, RegisterResponse>): void {
    if (this.#closed || this.#registrations.size >= maxStreams) {
      failStream(
        call,
        new FlotillaError('OVERLOADED', 'this NameServer is not accepting more registrations'),
      );
      return;
    }
    this.#registrations.add(
      new RegisterStream(call, this.#registry, (stream) => this.#registrations.delete(stream)),
    );
  }

  #watch(call: ServerWritableStream<WatchRequest, WatchResponse>): void {
    if (isUndecodable(call.request)) {
      failStream(call, new FlotillaError('INVALID_ARGUMENT', 'the request is not a valid watch'));
      return;
    }
    const { cluster, short } = call.request;
    if (cluster !== this.#clusterName) {
      const message = `this NameServer serves cluster ${this.#clusterName}, not ${cluster}`;
      failStream(call, new FlotillaError('INVALID_ARGUMENT', message));
      return;
    }
    if (this.#closed || this.#watchers.size >= maxStreams) {
      failStream(call, new FlotillaError('OVERLOADED', 'this NameServer is not accepting more watches'));
      return;
    }
    const messages = short ? this.#messages.short : this.#messages.long;
    const watcher = new WatchStream(call, messages, (stream) => this.#watchers.delete(stream));
    this.#watchers.add(watcher);
    watcher.show(this.#registry.view, this.settled);
  }

  /**
   * Sends a new cluster view to the gateways that watch it, at most once per timer tick. Later changes in the same tick are
   * batched, because one placement change causes a separate report from each of the topic's broker groups. A leader change
   * bypasses this limit and is sent immediately.
   */
  #show(view: ClusterView): void {
    const isUrgent = this.settled && hasNewLeader(this.#shown, view);
    if (view === this.#shown || (this.#hasShownInTick && !isUrgent)) return;
    this.#hasShownInTick = true;
    this.#shown = view;
    for (const watcher of this.#watchers) watcher.show(view, this.settled);
  }

  #tick(): void {
    this.#registry.sweep();
    this.#hasShownInTick = false;
    this.#show(this.#registry.view);
    this.#ticks += 1;
    if ((this.#ticks * tickMs) % heartbeatMs !== 0) return;
    for (const watcher of this.#watchers) watcher.keepAlive(this.#registry.view, this.settled);
  }
}

/** Returns whether any broker group changed its leader or term between two cluster views. Only those in both views are compared. */
function hasNewLeader({ groups: before }: ClusterView, { groups: after }: ClusterView): boolean {
  const leaders = new Map(before.map(({ name, term, leader }) => [name, { term, leader }]));
  return after.some(({ name, term, leader }) => {
    const old = leaders.get(name);
    return old !== undefined && (old.term !== term || old.leader !== leader);
  });
}
