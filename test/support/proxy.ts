import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { splitAddress } from '../../src/net/address.ts';

/** Transforms a chunk in transit. Return an empty buffer to drop it. */
type Alter = (chunk: Buffer, to: 'server' | 'client') => Buffer;

/** A TCP proxy with which tests can cut, freeze, throttle and corrupt connections. */
export class Proxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #frozen = false;
  /** The number of bytes sent to the server. */
  sent = 0;
  alter: Alter = (chunk) => chunk;
  /** The bandwidth limit for each direction of each connection. */
  bytesPerMs = Infinity;
  /** Waits for the time that a chunk takes at the bandwidth limit. */
  transmit: (ms: number) => Promise<void> = sleep;

  private constructor(target: string) {
    this.#server = createServer((client) => {
      const server = connect(splitAddress(target));
      this.#join(client, server, 'server');
      this.#join(server, client, 'client');
      client.on('data', ({ length }) => (this.sent += length));
    });
  }

  /**
   * @param target a local host:port
   * @param port the port to listen on, or 0 for a free one
   */
  static async listen(target: string, port = 0): Promise<Proxy> {
    const proxy = new Proxy(target);
    await new Promise<void>((resolve) => proxy.#server.listen(port, '127.0.0.1', resolve));
    return proxy;
  }

  get address(): string {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- it listens on TCP
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Destroys all connections, as a process crash would. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Simulates a partition, in which connections stay open but no data passes. */
  freeze(): void {
    this.#frozen = true;
    for (const socket of this.#sockets) socket.pause();
  }

  /** Makes the current connections half-open, as a firewall does when it forgets them. New connections work. */
  abandon(): void {
    for (const socket of this.#sockets) socket.pause();
  }

  thaw(): void {
    this.#frozen = false;
    for (const socket of this.#sockets) socket.resume();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #join(from: Socket, to: Socket, side: 'server' | 'client'): void {
    this.#sockets.add(from.setNoDelay());
    from.on('data', (chunk) => {
      to.write(this.alter(chunk, side));
      if (this.bytesPerMs === Infinity) return;
      from.pause();
      void this.transmit(chunk.length / this.bytesPerMs).then(() => this.#frozen || from.resume());
    });
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      to.destroy();
    });
    if (this.#frozen) from.pause();
  }
}
