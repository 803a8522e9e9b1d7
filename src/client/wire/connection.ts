import type { Metadata, ServiceError } from '@grpc/grpc-js';
import type { Dialer } from '../../net/dialer.ts';
import type { ClientLane } from '../../net/lane/client-lane.ts';
import { hasLaneHeader, withLaneHeader } from '../../net/lane/frames.ts';
import { openStream, type StreamRequest } from '../../net/lane/open-stream.ts';
import type { SharedClientLane } from '../../net/lane/shared-client-lane.ts';
import type { ClientStream } from '../../net/streams.ts';
import { identity } from '../../proto/frame.ts';
import { readMethod } from '../../proto/read-wire.ts';
import { heartbeatSeconds, type LinkWatch } from './link-watch.ts';
import { messagingMethod } from './messaging-calls.ts';
import type { ChannelPool, Link, ServerChannel } from './server-channel.ts';
import { mayUseLanes } from './transport.ts';

export interface CallInFlight {
  readonly call: { cancel(): void };
  /** Observes the socket on which the response arrives. */
  readonly watch: Pick<LinkWatch, 'isReceiving'>;
}

interface UnaryRequest {
  readonly path: string;
  readonly request: Buffer;
  /** In ms since 1970. */
  readonly deadline: number;
}

type OnResponse = (error: ServiceError | null, response?: Buffer) => void;

export interface StreamOptions extends Pick<StreamRequest, 'path' | 'timeoutMs'> {
  /** Lets the stream overtake others that wait to open on a shared lane. @default false */
  readonly isUrgent?: boolean;
}

export interface OpenListener {
  /** Must attach the stream's listeners before it returns. A stream on a shared lane has no `watch`, because the lane detects failures. */
  opened(stream: ClientStream, headers: Metadata, watch?: CallInFlight['watch']): void;
  failed(error: ServiceError): void;
}

/** The unary methods that a client calls once for each of its readers or consumers. */
const sharedPaths = new Set([readMethod.path, messagingMethod.goodbye.path]);
/** With this many gRPC calls in flight, further calls of these methods use a shared lane. */
const grpcCallsMax = 32;
/** Thousands of streams may open together on a shared gRPC connection. Its pings detect a dead server much earlier. */
const sharedGrpcTimeoutMs = 20_000;

/** Calls one server under one client id. The sockets belong to a channel, which other connections may share. */
export class Connection {
  readonly address: string;
  readonly channel: ServerChannel;
  isClosed = false;
  readonly #dialer: Dialer;
  readonly #pool: ChannelPool;

  constructor(pool: ChannelPool, address: string, dialer: Dialer, isPinging: boolean) {
    this.address = address;
    this.#dialer = dialer;
    this.#pool = pool;
    this.channel = pool.acquire(address, dialer, isPinging);
  }

  /** Whether a call should first wait for the channel to open a shared lane. */
  needsSharedLane(path: string): boolean {
    return sharedPaths.has(path) && this.channel.grpcCalls >= grpcCallsMax && this.channel.lacksSharedLane;
  }

  call(unary: UnaryRequest, onResponse: OnResponse): CallInFlight {
    const { path, request, deadline } = unary;
    const { channel } = this;
    const lanes = path === readMethod.path ? channel.readLanes : undefined;
    const lane = lanes?.idleLane();
    if (lane !== undefined) return this.#callOnLane(lane, unary, onResponse);
    const shared = sharedPaths.has(path) ? channel.sharedLane : undefined;
    let isOffered = shared !== undefined;
    const respond: OnResponse = (error, response) => {
      if (isOffered) lanes?.onOffer(response?.length ?? 0);
      onResponse(error, response);
    };
    if (shared !== undefined) return this.#callOnLane(shared, unary, respond);
    const metadata =
      lanes?.mayGrow === true ? withLaneHeader(this.#dialer.metadata()) : this.#dialer.metadata();
    const link = channel.link();
    const call = link.count(
      link.client.makeUnaryRequest(path, identity, identity, request, metadata, { deadline }, respond),
    );
    call.once('metadata', (headers) => (isOffered = hasLaneHeader(headers)));
    return { call, watch: link.watch };
  }

  /** Opens a stream on its own lane, or on its own gRPC connection if lanes are turned off. */
  openDedicated(options: StreamOptions, listener: OpenListener): void {
    const wantsLane = mayUseLanes(this.address, this.#dialer);
    this.#open(this.channel.link(wantsLane ? undefined : 1), { wantsLane, ...options }, listener);
  }

  /** Opens a stream on a shared lane, or on a shared gRPC connection if the server offers none. */
  async openShared(options: StreamOptions, listener: OpenListener): Promise<void> {
    const { channel } = this;
    while (channel.lacksSharedLane) {
      const error = await channel.openSharedLane();
      if (error !== undefined) return listener.failed(error);
    }
    const stream = channel.sharedLane?.open(options.path, () => this.#dialer.metadata(), options.isUrgent);
    if (stream === undefined)
      return this.#open(
        channel.link(),
        { wantsLane: false, ...options, timeoutMs: sharedGrpcTimeoutMs },
        listener,
      );
    // The call needs no timeout, because it fails with the lane. A timeout would only repeat the work of a busy server.
    const fail = (error: ServiceError): void => listener.failed(error);
    stream.on('error', fail);
    stream.once('metadata', (headers: Metadata) => {
      stream.off('error', fail);
      listener.opened(stream, headers);
    });
  }

  /** Calls in flight continue. */
  close(): void {
    if (!this.isClosed) this.#pool.release(this.channel);
    this.isClosed = true;
  }

  #open(link: Link, options: StreamOptions & Pick<StreamRequest, 'wantsLane'>, listener: OpenListener): void {
    link.calls += 1;
    openStream(
      { address: this.address, client: link.client, dialer: this.#dialer, heartbeatSeconds, ...options },
      {
        opened(stream, headers, lane) {
          link.calls -= 1;
          listener.opened(lane === undefined ? link.count(stream) : stream, headers, lane ?? link.watch);
        },
        failed(error) {
          link.calls -= 1;
          listener.failed(error);
        },
      },
    );
  }

  #callOnLane(
    lane: ClientLane | SharedClientLane,
    { path, request, deadline }: UnaryRequest,
    onResponse: OnResponse,
  ): CallInFlight {
    const call: ClientStream = lane.call(path, this.#dialer.metadata(), {
      timeoutMs: deadline - Date.now(),
      heartbeatSeconds,
    });
    let response: Buffer | undefined;
    call.on('data', (message: Buffer) => (response = message));
    call.on('end', () => onResponse(null, response));
    call.on('error', onResponse);
    call.write(request);
    return { call, watch: lane };
  }
}
