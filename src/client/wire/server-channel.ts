import type { Client, ServiceError } from '@grpc/grpc-js';
import { openClient } from '../../net/channel.ts';
import { connectionProblem } from '../../net/connected.ts';
import type { Dialer } from '../../net/dialer.ts';
import { hasFallenBack, openSharedLane } from '../../net/lane/open-stream.ts';
import type { SharedClientLane } from '../../net/lane/shared-client-lane.ts';
import { CallCounter } from '../../net/stream-resets.ts';
import { consumeMethod } from '../../proto/consume/method.ts';
import { LanePool } from './lane-pool.ts';
import { heartbeatSeconds, keepalive, LinkWatch } from './link-watch.ts';
import { mayUseLanes } from './transport.ts';

const sharedLaneTimeoutMs = 5000;
/** One failure does not prove that shared lanes are unsupported, because the server may have been busy. */
const sharedLaneAttempts = 3;

/** One gRPC connection, and the number of its calls in flight. */
export class Link extends CallCounter {
  readonly client: Client;
  readonly watch: LinkWatch;

  constructor(address: string, { credentials }: Dialer, isPinging: boolean) {
    super();
    this.client = openClient(address, credentials, isPinging ? keepalive : {});
    this.watch = new LinkWatch(this.client, isPinging);
  }
}

/** The sockets to one server: normally one gRPC connection, and lanes as they become necessary. */
export class ServerChannel {
  readonly address: string;
  readonly readLanes: LanePool;
  /** The number of `Connection` objects that use this channel. */
  users = 0;
  /** Whether a user has seen a failure. New users then connect again, because the address may now lead to another server. */
  isRetired = false;
  readonly #dialer: Dialer;
  readonly #isPinging: boolean;
  readonly #links: [Link, ...Link[]];
  #sharedLanes: SharedClientLane[] = [];
  #attemptsLeft: number;
  #opening: Promise<ServiceError | undefined> | undefined;
  #connecting: { readonly deadlineMs: number; readonly problem: Promise<string | undefined> } | undefined;
  readonly #closed = new AbortController();

  constructor(address: string, dialer: Dialer, isPinging: boolean) {
    this.address = address;
    this.#dialer = dialer;
    this.#isPinging = isPinging;
    this.#attemptsLeft = mayUseLanes(address, dialer) ? sharedLaneAttempts : 0;
    this.readLanes = new LanePool(address, dialer);
    this.#links = [this.#dial()];
  }

  /** Like `connectionProblem`, but concurrent callers share one check. */
  problem(deadlineMs: number): Promise<string | undefined> {
    if (this.#connecting !== undefined && this.#connecting.deadlineMs <= deadlineMs)
      return this.#connecting.problem;
    const problem = connectionProblem(this.#links[0].client, deadlineMs).then((cause) => {
      this.#connecting = undefined;
      this.isRetired ||= cause !== undefined;
      return cause;
    });
    this.#connecting = { deadlineMs, problem };
    return problem;
  }

  /**
   * Returns a gRPC connection with fewer than `callsMax` calls, and opens one if necessary. HTTP/2 would queue a call above the
   * server's limit behind long polls and streams.
   */
  link(callsMax = this.#links[0].watch.callsMax): Link {
    if (this.#closed.signal.aborted) return this.#links[0];
    let link = this.#links.find(({ calls, mayCancelAll }) => calls < callsMax && mayCancelAll);
    if (link === undefined) this.#links.push((link = this.#dial()));
    return link;
  }

  get grpcCalls(): number {
    return this.#links.reduce((sum, { calls }) => sum + calls, 0);
  }

  get sharedLane(): SharedClientLane | undefined {
    return this.#sharedLanes.find(({ hasRoom }) => hasRoom);
  }

  /** Whether there is no `sharedLane`, but `openSharedLane` may provide one. */
  get lacksSharedLane(): boolean {
    return this.#attemptsLeft > 0 && this.sharedLane === undefined;
  }

  /** Resolves to an error if the server has failed. Concurrent callers share one attempt. */
  openSharedLane(): Promise<ServiceError | undefined> {
    return (this.#opening ??= this.#openSharedLane());
  }

  /** Calls in flight continue. */
  close(): void {
    this.isRetired = true;
    this.#attemptsLeft = 0;
    this.#closed.abort();
    for (const { client } of this.#links) client.close();
    for (const lane of this.#sharedLanes) lane.close();
    this.readLanes.close();
  }

  async #openSharedLane(): Promise<ServiceError | undefined> {
    const lane = await openSharedLane({
      address: this.address,
      client: this.link().client,
      dialer: this.#dialer,
      path: consumeMethod.path,
      wantsLane: true,
      timeoutMs: sharedLaneTimeoutMs,
      heartbeatSeconds,
      signal: this.#closed.signal,
    });
    this.#opening = undefined;
    if (lane instanceof Error) return lane;
    if (lane === undefined) this.#attemptsLeft = hasFallenBack(this.address) ? 0 : this.#attemptsLeft - 1;
    else this.#sharedLanes = [...this.#sharedLanes.filter(({ isClosed }) => !isClosed), lane];
    return undefined;
  }

  #dial(): Link {
    return new Link(this.address, this.#dialer, this.#isPinging);
  }
}

/** The channels that the consumers of one SDK client share, one for each server. */
export class ChannelPool {
  /** The subscriptions whose streams get a socket of their own. */
  readonly dedicated = new Set<object>();
  readonly #channels = new Map<string, ServerChannel>();

  acquire(address: string, dialer: Dialer, isPinging: boolean): ServerChannel {
    const key = `${address} ${isPinging}`;
    let channel = this.#channels.get(key);
    if (channel?.isRetired !== false)
      this.#channels.set(key, (channel = new ServerChannel(address, dialer, isPinging)));
    channel.users += 1;
    return channel;
  }

  release(channel: ServerChannel): void {
    channel.users -= 1;
    if (channel.users > 0) return;
    channel.close();
    for (const [key, pooled] of this.#channels) if (pooled === channel) this.#channels.delete(key);
  }
}
