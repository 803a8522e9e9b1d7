import type { Socket } from 'node:net';
import type { Gateway } from '../gateway/api.ts';
import type { PortTls } from '../net/sniffing-port.ts';
import { openTcpPort, type OpenedPort, type OpenPort } from '../net/tcp-port.ts';
import type { Clock } from '../runtime/clock.ts';
import { openFiles } from '../runtime/open-files.ts';
import { headBytes, type Front } from './front.ts';
import { clientAddress } from './grpc/client-identity.ts';

export interface ClientPortOptions {
  readonly clock: Clock;
  /** The address to listen on, as host:port. Port 0 selects a free port. */
  readonly address: string;
  /**
   * The protocols to serve. Each connection goes to the first front that recognizes its protocol. `ClientPort` owns the fronts
   * and closes them, even if it fails to listen.
   */
  readonly fronts: readonly Front[];
  /**
   * The gateway behind the fronts. On shutdown, `ClientPort` ends the gateway's long polls and streams before it closes the
   * fronts.
   */
  readonly gateway?: Pick<Gateway, 'drain' | 'connected' | 'disconnected'> | undefined;
  /** The TLS settings of the port. @default plaintext only */
  readonly tls?: PortTls | undefined;
  /** @default this process listens, and serves every connection */
  readonly openPort?: OpenPort | undefined;
}

/** How long a new connection may take to send the first bytes, which identify its protocol. */
const headTimeoutMs = 10_000;
const defaultGraceMs = 2000;

/**
 * The port on which a broker or NameServer serves clients. It terminates TLS, and uses each connection's first bytes to choose
 * the front that serves the connection.
 */
export class ClientPort implements AsyncDisposable {
  readonly #options: ClientPortOptions;
  readonly #undecided = new Set<Socket>();
  readonly #listeners: OpenedPort[] = [];
  #closed: Promise<void> | undefined;

  private constructor(options: ClientPortOptions) {
    this.#options = options;
  }

  /**
   * Starts listening for clients.
   * @throws FlotillaError PORT_IN_USE
   */
  static async listen(options: ClientPortOptions): Promise<ClientPort> {
    const port = new ClientPort(options);
    try {
      await port.addListener(options.address);
      return port;
    } catch (error) {
      await port.close({ graceMs: 0 });
      throw error;
    }
  }

  /**
   * Serves the same fronts on one more address, until this port or the returned listener is closed.
   * @throws FlotillaError PORT_IN_USE
   */
  async addListener(address: string): Promise<OpenedPort> {
    const { tls, openPort = openTcpPort } = this.#options;
    const listener = await openPort(address, (socket) => this.#dispatch(socket), {
      tls,
      admit: (socket) => openFiles.admit(socket, 'client'),
    });
    this.#listeners.push(listener);
    return listener;
  }

  get port(): number {
    return this.#listeners[0]?.port ?? 0;
  }

  /**
   * Stops listening, waits up to `graceMs` for requests in flight to finish, then closes all connections. Later calls have no further
   * effect.
   */
  close({ graceMs } = { graceMs: defaultGraceMs }): Promise<void> {
    return (this.#closed ??= this.#shutDown(graceMs));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #shutDown(graceMs: number): Promise<void> {
    for (const listener of this.#listeners) listener.close();
    for (const socket of this.#undecided) socket.destroy();
    // A NameServer loses its cluster view when its fronts close, and could then store no more audit records.
    await this.#options.gateway?.drain();
    await Promise.all(this.#options.fronts.map((front) => front.close(graceMs)));
  }

  #dispatch(socket: Socket): void {
    // A TLS handshake can complete after the port has closed.
    if (this.#closed !== undefined) return void socket.destroy();
    const address = clientAddress(`${socket.remoteAddress}:${socket.remotePort}`);
    const { gateway } = this.#options;
    const remove = gateway?.connected(address, () => void socket.destroy());
    socket.once('close', () => {
      remove?.();
      gateway?.disconnected(address);
    });
    const [only, other] = this.#options.fronts;
    if (only !== undefined && other === undefined) return only.accept(socket);
    const drop = (): void => void socket.destroy();
    const timer = this.#options.clock.after(headTimeoutMs, drop);
    const decided = (): void => {
      timer[Symbol.dispose]();
      this.#undecided.delete(socket);
      socket.off('readable', onReadable).off('close', decided);
    };
    const onReadable = (): void => {
      const head: unknown = socket.read(headBytes);
      if (!Buffer.isBuffer(head)) return;
      const front = head.length === headBytes && this.#options.fronts.find((one) => one.recognizes(head));
      if (front === false || front === undefined) return drop();
      decided();
      socket.unshift(head);
      front.accept(socket);
    };
    this.#undecided.add(socket);
    socket.on('readable', onReadable).on('close', decided).on('error', drop);
    // Read at once, because TLS detection may already have buffered the first bytes, and then no `readable` event would follow.
    onReadable();
  }
}
