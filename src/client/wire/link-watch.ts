import { clearInterval, setInterval } from 'node:timers';
import { connectivityState, type Client } from '@grpc/grpc-js';

const tickMs = 1000;
/** A server that is alive acknowledges a ping every second. */
const silentTicksMax = 3;
/** Pings and other control frames amount to less per tick. */
const dataBytesMin = 1024;

/**
 * Watches the bytes that arrive on the connection of a gRPC client. The timeout of a ping cannot tell a dead server from a slow link, where
 * the acknowledgement waits behind data. Ticks are counted, not measured, so a handler that blocks this process is not taken for silence.
 */
export class LinkWatch {
  /** Data arrived during the last tick. */
  isReceiving = false;
  #bytes = 0;
  #silentTicks = 0;

  /** @param isPinging the client pings while it has calls, so silence ends the connection and fails them */
  constructor(client: Client, isPinging: boolean) {
    const timer = setInterval(() => {
      this.isReceiving = false;
      if (client.getChannel().getConnectivityState(false) === connectivityState.SHUTDOWN)
        clearInterval(timer);
      else this.#tick(transportOf(client), isPinging);
    }, tickMs).unref();
  }

  #tick(transport: unknown, isPinging: boolean): void {
    const session = member(transport, 'session');
    if (member(session, 'destroyed') !== false) return;
    const bytes = Number(member(session, 'socket', 'bytesRead'));
    const isAwaited = isPinging && Number(member(transport, 'activeCalls', 'size')) > 0;
    this.isReceiving = bytes - this.#bytes >= dataBytesMin;
    this.#silentTicks = isAwaited && bytes === this.#bytes ? this.#silentTicks + 1 : 0;
    this.#bytes = bytes;
    const destroy = member(session, 'destroy');
    if (this.#silentTicks > silentTicksMax && typeof destroy === 'function')
      Reflect.apply(destroy, session, []);
  }
}

/** Not public in grpc-js. Where a version keeps it elsewhere, the long ping timeout applies. */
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
