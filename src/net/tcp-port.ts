import type { Socket } from 'node:net';
import { FlotillaError, toError } from '../errors/flotilla-error.ts';
import { Listener } from './listener.ts';
import { congestedCause, SniffingPort, type Diverted, type PortTls } from './sniffing-port.ts';

export interface TcpPortOptions {
  /** The TLS settings of the port. @default plaintext only */
  readonly tls?: PortTls | undefined;
  /** The application protocols to negotiate with ALPN. @default h2 */
  readonly protocols?: readonly string[] | undefined;
  /**
   * Decides whether to admit a new connection. To reject a connection, the function must close the socket and return false.
   * @default admits all connections
   */
  readonly admit?: ((socket: Socket) => boolean) | undefined;
  /** Decides who serves each connection, once its first bytes have arrived. It needs `tls`. @default this port serves all */
  readonly divert?: (connection: Diverted) => void;
}

export type OpenedPort = Pick<TcpPort, 'port' | 'close'>;

/** Like `TcpPort.listen`. A broker with gateway workers substitutes it, to pass connections between its processes. */
export type OpenPort = (
  address: string,
  accept: (socket: Socket) => void,
  options: TcpPortOptions,
) => Promise<OpenedPort>;

export const openTcpPort: OpenPort = (...port) => TcpPort.listen(...port);

/** Identifies the kind of a port by its first application protocol. */
export function portNameOf({ protocols }: TcpPortOptions): string {
  return protocols?.[0] ?? 'h2';
}

/** Listens on an address, terminates TLS, and passes each admitted connection to the `accept` callback. */
export class TcpPort {
  readonly #listener: Listener;
  readonly #tls: SniffingPort | undefined;

  private constructor(listener: Listener, tls: SniffingPort | undefined) {
    this.#listener = listener;
    this.#tls = tls;
  }

  /**
   * Starts listening.
   * @param address host:port. Port 0 selects a free port
   * @throws FlotillaError PORT_IN_USE
   */
  static async listen(
    address: string,
    accept: (socket: Socket) => void,
    { tls, protocols, admit, divert }: TcpPortOptions,
  ): Promise<TcpPort> {
    const sniffer = tls && new SniffingPort(tls, accept, protocols);
    const take = (socket: Socket): void => {
      if (admit?.(socket) === false) return;
      if (sniffer === undefined) accept(socket);
      else sniffer.take(socket, divert);
    };
    try {
      const listener = await Listener.listen(address, take, {
        onOverload: (ms) => tls?.onOverload?.(address, ms),
        // A plaintext client may send messages and leave without noticing a refusal.
        refuses: tls?.required === true ? () => tls.isCongested?.() === true : undefined,
        onRefused: (host) => tls?.onRejected?.(host, congestedCause),
      });
      return new TcpPort(listener, sniffer);
    } catch (error) {
      sniffer?.close();
      const message = `cannot listen on ${address}: ${toError(error).message}`;
      throw new FlotillaError('PORT_IN_USE', message, { details: { address }, cause: error });
    }
  }

  get port(): number {
    return this.#listener.port;
  }

  /** Stops listening. Connections that were already passed to `accept` stay open. */
  close(): void {
    this.#listener.close();
    this.#tls?.close();
  }
}
