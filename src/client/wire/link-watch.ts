import { clearInterval, setInterval } from 'node:timers';
import { connectivityState, type Client } from '@grpc/grpc-js';

/** A ping or heartbeat every second makes a live server send bytes regularly, so that a silent connection can be treated as dead. */
export const heartbeatSeconds = 1;
/** The options of a gRPC client that pings. */
export const keepalive = {
  'grpc.keepalive_time_ms': heartbeatSeconds * 1000,
  'grpc.keepalive_timeout_ms': 120_000,
};

const tickMs = 1000;
/**
 * The number of one-second timer ticks without incoming bytes after which the server counts as dead. A live server acknowledges a
 * ping every second.
 */
const defaultSilentTicksMax = 3;
/**
 * The number of bytes that must arrive within one timer tick for the connection to count as receiving data. Pings and other
 * HTTP/2 control frames alone stay below this number.
 */
const dataBytesMin = 1024;

/**
 * Detects a dead server by watching the bytes that arrive on a gRPC client's connection. A ping timeout could not do this
 * reliably, because on a slow link the ping response is queued behind other data. This class counts timer ticks instead of
 * elapsed time, so that a handler that blocks this process does not make the server appear dead.
 */
export class LinkWatch {
  /** Whether response data, as opposed to only pings, arrived on the connection during the last one-second timer tick. */
  isReceiving = false;
  readonly #client: Client;
  readonly #silentTicksMax: number;
  #callsMax: number | undefined;
  #session: unknown;
  #bytes = 0;
  #silentTicks = 0;

  /**
   * @param isPinging whether the gRPC client sends keepalive pings while calls are in flight. If true, this object closes a
   * connection that stays silent, which fails the calls on that connection.
   */
  constructor(client: Client, isPinging: boolean, silentTicksMax = defaultSilentTicksMax) {
    this.#client = client;
    this.#silentTicksMax = silentTicksMax;
    const timer = setInterval(() => {
      this.isReceiving = false;
      if (client.getChannel().getConnectivityState(false) === connectivityState.SHUTDOWN)
        clearInterval(timer);
      else this.#tick(transportOf(client), isPinging);
    }, tickMs).unref();
  }

  /** How many concurrent calls the connection should carry. A proxy often allows only 100. */
  get callsMax(): number {
    if (this.#callsMax !== undefined) return this.#callsMax;
    const allowed = Number(
      member(transportOf(this.#client), 'session', 'remoteSettings', 'maxConcurrentStreams'),
    );
    if (allowed > 0) this.#callsMax = allowed;
    return this.#callsMax ?? Infinity;
  }

  #tick(transport: unknown, isPinging: boolean): void {
    const session = member(transport, 'session');
    if (member(session, 'destroyed') !== false) return;
    const bytes = Number(member(session, 'socket', 'bytesRead'));
    const isAwaited = isPinging && Number(member(transport, 'activeCalls', 'size')) > 0;
    this.isReceiving = bytes - this.#bytes >= dataBytesMin;
    // A gap between calls keeps the count, or a caller that aborts each call early would never get a new connection.
    if (bytes !== this.#bytes || session !== this.#session) this.#silentTicks = 0;
    else if (isAwaited) this.#silentTicks += 1;
    this.#session = session;
    this.#bytes = bytes;
    const destroy = member(session, 'destroy');
    if (this.#silentTicks > this.#silentTicksMax && typeof destroy === 'function')
      Reflect.apply(destroy, session, []);
  }
}

/**
 * Finds a gRPC client's HTTP/2 transport object in the internals of grpc-js. If a new grpc-js version changes those internals,
 * this function returns undefined. A dead server is then detected only by the much longer keepalive timeout.
 */
function transportOf(client: Client): unknown {
  const pool = member(client.getChannel(), 'internalChannel', 'subchannelPool', 'pool');
  const entries: unknown[] = typeof pool === 'object' && pool !== null ? Object.values(pool).flat() : [];
  return entries
    .map((entry) => member(entry, 'subchannel', 'transport'))
    .find((transport) => transport !== null);
}

function member(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (inner, name) => (typeof inner === 'object' && inner !== null ? Reflect.get(inner, name) : undefined),
    value,
  );
}
