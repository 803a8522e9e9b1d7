import { lookup } from 'node:dns/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { adaptBacklog, backlogLimits, type BacklogHost } from './accept-backlog.ts';
import { splitAddress, type HostPort } from './address.ts';
import { requestPort } from './port-lock.ts';

/** The error codes that mean that this machine does not have the address to listen on. An example is ::1 when IPv6 is disabled. */
const notHere = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT']);

/** Listens for TCP connections on every IP address to which a host name resolves. */
export class Listener {
  readonly port: number;
  readonly #servers: readonly Server[];

  private constructor(port: number, servers: readonly Server[]) {
    this.port = port;
    this.#servers = servers;
  }

  /**
   * Starts listening. Rejects with the `net.Server` error if any of the host's addresses is in use, or if none of them belongs to
   * this machine.
   * @param address host:port. Port 0 selects a free port
   */
  static async listen(
    address: string,
    accept: (socket: Socket) => void,
    onOverload?: BacklogHost['onOverload'],
  ): Promise<Listener> {
    const wanted = splitAddress(address);
    const hosts = new Set((await lookup(wanted.host, { all: true })).map((found) => found.address));
    const servers: Server[] = [];
    let { port } = wanted;
    let missing: unknown;
    for (const one of hosts) {
      const server = createServer(accept);
      adaptBacklog(server, onOverload);
      try {
        port = await bindServer(server, { host: one, port });
        servers.push(server);
      } catch (error) {
        if (notHere.has(fieldOf(error, 'code'))) {
          missing = error;
          continue;
        }
        for (const other of servers) other.close();
        throw error;
      }
    }
    if (servers.length === 0) throw missing;
    return new Listener(port, servers);
  }

  /** Stops accepting connections. Existing connections stay open. */
  close(): void {
    for (const server of this.#servers) server.close();
  }
}

/**
 * Makes a server listen, and returns its port. If the port is in use, it may be a broker's optional VIP port, so this function
 * requests the port and tries once more.
 */
export async function bindServer(server: Server, address: HostPort): Promise<number> {
  try {
    return await listen(server, address);
  } catch (error) {
    const resolved = { host: fieldOf(error, 'address'), port: address.port };
    if (fieldOf(error, 'code') !== 'EADDRINUSE' || !(await requestPort(resolved))) throw error;
    return listen(server, address);
  }
}

function fieldOf(error: unknown, name: 'code' | 'address'): string {
  return error instanceof Error ? String(Reflect.get(error, name)) : '';
}

function listen(server: Server, { host, port }: HostPort): Promise<number> {
  return new Promise((resolve, reject) => {
    // Keep this error handler even after listening has started, so that an error in accepting a connection cannot crash the
    // process.
    server.on('error', reject);
    server.listen({ host, port, backlog: backlogLimits.maximum }, () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : port);
    });
  });
}
