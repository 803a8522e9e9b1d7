import type { Client, ServiceError } from '@grpc/grpc-js';
import { openClient } from '../../net/channel.ts';
import type { Dialer } from '../../net/dialer.ts';
import type { ClientLane } from '../../net/lane/client-lane.ts';
import { hasLaneHeader, withLaneHeader } from '../../net/lane/frames.ts';
import { identity } from '../../proto/frame.ts';
import { readMethod } from '../../proto/read-wire.ts';
import { LanePool } from './lane-pool.ts';
import { LinkWatch } from './link-watch.ts';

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

/** A ping or heartbeat every second makes a live server send bytes regularly, so that a silent connection can be treated as dead. */
export const heartbeatSeconds = 1;
const keepalive = { 'grpc.keepalive_time_ms': heartbeatSeconds * 1000, 'grpc.keepalive_timeout_ms': 120_000 };

/** A gRPC connection to one server, and the lanes on which readers call that server. */
export class Connection {
  readonly address: string;
  readonly client: Client;
  readonly watch: CallInFlight['watch'];
  readonly #dialer: Dialer;
  readonly #lanes: LanePool;

  constructor(address: string, dialer: Dialer, isPinging: boolean) {
    this.address = address;
    this.#dialer = dialer;
    this.#lanes = new LanePool(address, dialer);
    this.client = openClient(address, dialer.credentials, isPinging ? keepalive : {});
    this.watch = new LinkWatch(this.client, isPinging);
  }

  call(unary: UnaryRequest, onResponse: OnResponse): CallInFlight {
    const { path, request, deadline } = unary;
    const lanes = path === readMethod.path ? this.#lanes : undefined;
    const lane = lanes?.idleLane();
    if (lane !== undefined) return this.#callOnLane(lane, unary, onResponse);
    const metadata =
      lanes?.mayGrow === true ? withLaneHeader(this.#dialer.metadata()) : this.#dialer.metadata();
    let isOffered = false;
    const respond: OnResponse = (error, response) => {
      if (isOffered) lanes?.onOffer(response?.length ?? 0);
      onResponse(error, response);
    };
    const call = this.client.makeUnaryRequest(
      path,
      identity,
      identity,
      request,
      metadata,
      { deadline },
      respond,
    );
    call.once('metadata', (headers) => (isOffered = hasLaneHeader(headers)));
    return { call, watch: this.watch };
  }

  /** Calls in flight continue. */
  close(): void {
    this.client.close();
    this.#lanes.close();
  }

  #callOnLane(
    lane: ClientLane,
    { path, request, deadline }: UnaryRequest,
    onResponse: OnResponse,
  ): CallInFlight {
    const call = lane.call(path, this.#dialer.metadata(), {
      timeoutMs: deadline - Date.now(),
      heartbeatSeconds,
    });
    let response: Buffer | undefined;
    call.on('data', (message: Buffer) => (response = message));
    call.on('end', () => onResponse(null, response)).on('error', onResponse);
    call.write(request);
    return { call, watch: lane };
  }
}
