import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { splitAddress } from '../../src/net/address.ts';

export interface DistantPort extends Disposable {
  readonly address: string;
}

/** Relays a loopback port, and delays each direction by half of the round-trip time. */
export async function distantPort(target: string, roundTripMs: number): Promise<DistantPort> {
  const sockets = new Set<Socket>();
  const later = (action: () => void): unknown => setTimeout(action, roundTripMs / 2);
  const relay = (from: Socket, to: Socket): void => {
    sockets.add(from.setNoDelay());
    from.on('data', (chunk) => later(() => to.write(chunk))).on('error', () => undefined);
    from.once('close', () => {
      sockets.delete(from);
      later(() => to.destroy());
    });
  };
  const server = createServer((near) => {
    const far = connect(splitAddress(target));
    relay(near, far);
    relay(far, near);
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
