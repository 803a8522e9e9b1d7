import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { splitAddress } from '../../src/net/address.ts';
import { resetSocket } from '../../src/net/reset-socket.ts';

/**
 * A TCP load balancer that gives each connection to the first backend that accepts it. When a backend's connection ends, the
 * balancer resets the client's connection, as HAProxy does with `option nolinger`.
 */
export class Balancer implements Disposable {
  /** The backends in order of preference. */
  backends: readonly string[] = [];
  readonly #server: Server = createServer({ pauseOnConnect: true, noDelay: true }, (client) =>
    this.#accept(client),
  );
  readonly #clients = new Set<Socket>();

  /** Starts listening on loopback, and returns the address. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const address = this.#server.address();
    return `127.0.0.1:${typeof address === 'object' ? address?.port : ''}`;
  }

  #accept(client: Socket): void {
    this.#clients.add(client);
    client.on('error', () => undefined).on('close', () => this.#clients.delete(client));
    this.#relay(client, this.backends);
  }

  #relay(client: Socket, [address, ...others]: readonly string[]): void {
    if (address === undefined) return resetSocket(client);
    const backend = connect({ ...splitAddress(address), noDelay: true });
    let isConnected = false;
    backend.on('error', () => undefined);
    backend.on('connect', () => {
      isConnected = true;
      client
        .on('close', () => backend.destroy())
        .pipe(backend)
        .pipe(client, { end: false });
    });
    backend.on('close', () => {
      if (!client.destroyed) this.#relay(client, isConnected ? [] : others);
    });
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const client of this.#clients) client.destroy();
  }
}
