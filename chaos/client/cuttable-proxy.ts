import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { splitAddress } from '../../src/net/address.ts';
import { resetSocket } from '../../src/net/reset-socket.ts';

/** A TCP proxy that can be cut. Cutting it resets all its connections and refuses new ones. */
export class CuttableProxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #silenced = new WeakSet<Socket>();

  private constructor(target: string) {
    this.#server = createServer((near) => {
      const far = connect(splitAddress(target));
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        this.#sockets.add(from);
        from.on('error', () => undefined);
        from.on('close', () => {
          this.#sockets.delete(from);
          if (!this.#silenced.has(from)) to.destroy();
        });
        from.pipe(to);
      }
    });
  }

  /** @param target `host:port` */
  static async open(target: string): Promise<CuttableProxy> {
    const proxy = new CuttableProxy(target);
    proxy.#server.listen(0, '127.0.0.1');
    await once(proxy.#server, 'listening');
    return proxy;
  }

  /** `host:port` to connect to. */
  get address(): string {
    const address = this.#server.address();
    if (address === null || typeof address === 'string') throw new Error('the proxy is closed');
    return `127.0.0.1:${address.port}`;
  }

  /**
   * Makes the open connections half-open: they discard all bytes, and neither side learns that the other has closed.
   * @returns their number
   */
  silence(): number {
    for (const socket of this.#sockets) {
      this.#silenced.add(socket);
      socket.unpipe().resume();
    }
    return this.#sockets.size / 2;
  }

  cut(): void {
    this.#server.close();
    for (const socket of this.#sockets) resetSocket(socket);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.cut();
    await closed;
  }
}
