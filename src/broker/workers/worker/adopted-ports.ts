import type { Socket } from 'node:net';
import { assert } from '../../../errors/flotilla-error.ts';
import { splitAddress } from '../../../net/address.ts';
import { setRemoteAddress } from '../../../net/connection-head.ts';
import { SniffingPort } from '../../../net/sniffing-port.ts';
import { portNameOf, type OpenPort } from '../../../net/tcp-port.ts';
import type { Handover } from '../link/protocol.ts';

/** A worker's ports. They do not listen, but serve the connections that the core hands over. */
export class AdoptedPorts {
  /** The number of connections that have ended. */
  closed = 0;
  readonly #ports = new Map<string, (socket: Socket) => void>();

  readonly openPort: OpenPort = (address, accept, options) => {
    const { tls, protocols, admit } = options;
    assert(tls !== undefined, "a broker's client ports always detect TLS");
    const name = portNameOf(options);
    // The core has removed any PROXY protocol header. The function must exist, so that a TLS socket inherits the client's address.
    const sniffer = new SniffingPort({ ...tls, isTrustedProxy: () => false }, accept, protocols);
    this.#ports.set(name, (socket) => void (admit?.(socket) !== false && sniffer.take(socket)));
    const close = (): void => {
      this.#ports.delete(name);
      sniffer.close();
    };
    return Promise.resolve({ port: splitAddress(address).port, close });
  };

  /** @param socket undefined if the connection closed while it waited in the core */
  take(handover: Handover, socket: Socket | undefined): void {
    const serve = this.#ports.get(handover.port);
    if (socket === undefined || serve === undefined) {
      this.closed += 1;
      socket?.destroy();
      return;
    }
    socket.once('close', () => void (this.closed += 1));
    setRemoteAddress(socket, handover);
    socket.unshift(handover.head);
    serve(socket);
  }
}
