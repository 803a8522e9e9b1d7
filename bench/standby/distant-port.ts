import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { splitAddress } from '../../src/net/address.ts';

export interface DistantPort extends Disposable {
  readonly address: string;
}

/**
 * Relays a loopback port, and delays the bytes that travel to it by the whole round-trip time. Delaying both directions by half
 * would understate the lag, because a broker sends its Raft responses on a connection of its own.
 */
export async function distantPort(target: string, roundTripMs: number): Promise<DistantPort> {
  const sockets = new Set<Socket>();
  const relay = (from: Socket, to: Socket, delayMs: number): void => {
    const later = (action: () => void): unknown => setTimeout(action, delayMs);
    sockets.add(from.setNoDelay());
    from.on('data', (chunk) => later(() => to.write(chunk))).on('error', () => undefined);
    from.once('close', () => {
      sockets.delete(from);
      later(() => to.destroy());
    });
  };
  const server = createServer((near) => {
    const far = connect(splitAddress(target));
    relay(near, far, roundTripMs);
    relay(far, near, 0);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const bound = server.address();
  return {
    address: `127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}`,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
