import { lookup } from 'node:dns/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { adaptBacklog, backlogLimits, type BacklogHost } from './accept-backlog.ts';
import { splitAddress, type HostPort } from './address.ts';
import { requestPort } from './port-lock.ts';

/** The error codes that mean that this machine does not have the address to listen on. An example is ::1 when IPv6 is disabled. */
const notHere = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT']);

const relistenMs = 100;

export interface ListenerOptions {
  readonly onOverload?: BacklogHost['onOverload'];
  /**
   * Returns whether to refuse a new connection before Node.js creates its socket. It also allows the listener to reset its accept queue.
   * @default no connection is refused
   */
  readonly refuses?: (() => boolean) | undefined;
  readonly onRefused?: (host: string) => void;
}

/** Listens for TCP connections on every IP address to which a host name resolves. */
export class Listener {
  readonly port: number;
  readonly #servers: readonly Server[];
  readonly #closed: AbortController;

  private constructor(port: number, servers: readonly Server[], closed: AbortController) {
    this.#closed = closed;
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
    { onOverload, refuses, onRefused }: ListenerOptions = {},
  ): Promise<Listener> {
    const wanted = splitAddress(address);
    const hosts = new Set((await lookup(wanted.host, { all: true })).map((found) => found.address));
    const servers: Server[] = [];
    let { port } = wanted;
    let missing: unknown;
    const closed = new AbortController();
    for (const one of hosts) {
      const server = createServer(accept);
      adaptBacklog(
        server,
        onOverload,
        refuses && (() => resetQueue(server, { host: one, port }, closed.signal)),
      );
      // Node.js 20 treats a limit of 0 as no limit.
      if (refuses !== undefined)
        Object.defineProperty(server, 'maxConnections', { get: () => (refuses() ? -1 : Infinity) });
      server.on('drop', (client) => onRefused?.(client?.remoteAddress ?? 'an unknown host'));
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
    return new Listener(port, servers, closed);
  }

  /** Stops accepting connections. Existing connections stay open. */
  close(): void {
    this.#closed.abort();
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

/** Closes the listening socket, which makes the kernel reset its queued connections, and listens again before the next turn of the event loop. */
function resetQueue(server: Server, address: HostPort, closed: AbortSignal): void {
  if (!server.listening) return;
  const relisten = (): void => {
    if (closed.aborted || server.listening) return;
    server.listen({ ...address, backlog: backlogLimits.maximum });
    // Listening fails while a child process that is being spawned still holds the old socket.
    setTimeout(relisten, relistenMs).unref();
  };
  server.close();
  relisten();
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
