import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';

/** The kind of traffic that a port serves. Connections from brokers to a NameServer count as `client`. */
export type PortKind = 'client' | 'peer' | 'admin';

/**
 * The recommended open file limit. A server warns at startup if its limit is lower, because a few thousand clients would exhaust
 * it.
 */
export const openFilesWanted = 4096;
/**
 * The number of file descriptors reserved for files and outgoing connections. The reserve is `min(most, limit / part)`, where
 * `limit` is the process's open file limit.
 */
const kept = { most: 512, part: 4 };
/**
 * How many additional file descriptors are reserved for the admin port, so that health probes still work when the other ports
 * have used up their descriptors.
 */
const keptForAdmin = { most: 32, part: 16 };
/**
 * How many additional file descriptors are reserved for the peer port, so that replication still works when clients have used up
 * their descriptors.
 */
const keptForPeers = { most: 128, part: 8 };

/**
 * Limits inbound connections, so that they cannot use up the file descriptors that the log needs. The kernel always assigns the
 * lowest free descriptor number, so a high number means that few descriptors are left. This class therefore closes a new
 * connection immediately if its descriptor number is too high. If the open file limit is unknown, it accepts every connection.
 */
export class OpenFiles {
  /** Counts the rejected connections per port. */
  readonly rejected: Record<PortKind, number> = { client: 0, peer: 0, admin: 0 };
  readonly #readLimit: () => number | undefined;
  #limit: number | undefined;

  constructor(readLimit: () => number | undefined = limitOfProcess) {
    this.#readLimit = readLimit;
  }

  /** The open file limit, or Infinity if it is unknown. It is read on each access, because it can change at runtime. */
  get limit(): number {
    this.#limit = this.#readLimit() ?? this.#limit ?? limitOfReport() ?? Infinity;
    return this.#limit;
  }

  /** The number of descriptors reserved for files and outgoing connections. */
  get own(): number {
    return shareOf(this.limit, kept);
  }

  /**
   * Returns the exclusive upper bound on the file descriptor numbers that connections to this port may use. The remaining
   * descriptors are reserved for files, outgoing connections and ports with a higher priority.
   */
  endOf(port: PortKind): number {
    const { limit } = this;
    let end = limit - shareOf(limit, kept);
    if (port !== 'admin') end -= shareOf(limit, keptForAdmin);
    if (port === 'client') end -= shareOf(limit, keptForPeers);
    return end;
  }

  /**
   * The maximum number of connections to the admin port. The maximum is one less than the number of file descriptors reserved for
   * that port, so that a descriptor is always free for a health probe.
   */
  get adminConnectionsMax(): number {
    return Math.max(1, shareOf(this.limit, keptForAdmin) - 1);
  }

  /**
   * Returns whether to accept a new connection. If the connection's file descriptor number is in the range reserved for other
   * uses, closes the connection and returns false.
   */
  admit(socket: Socket, port: PortKind): boolean {
    if (descriptorOf(socket) < this.endOf(port)) return true;
    this.rejected[port]++;
    socket.destroy();
    return false;
  }
}

/** The single instance that limits the inbound connections of this process. */
export const openFiles = new OpenFiles();

function shareOf(limit: number, { most, part }: typeof kept): number {
  return Math.min(most, Math.floor(limit / part));
}

/** Returns the socket's file descriptor, or -1 if it is unknown, as on Windows. */
function descriptorOf(socket: Socket): number {
  const handle: unknown = '_handle' in socket ? socket._handle : undefined;
  const isHandle = typeof handle === 'object' && handle !== null && 'fd' in handle;
  return isHandle && typeof handle.fd === 'number' ? handle.fd : -1;
}

/** Reads the open file limit from /proc, which is cheap but works only on Linux. */
function limitOfProcess(): number | undefined {
  try {
    const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1];
    return limit === undefined ? Infinity : Number(limit);
  } catch {
    return undefined;
  }
}

/** Reads the open file limit from a Node.js diagnostic report. This is slow, but it is the only way on macOS. */
function limitOfReport(): number | undefined {
  const limit = /"open_files":\{"soft":(\d+)/.exec(JSON.stringify(process.report.getReport()))?.[1];
  return limit === undefined ? undefined : Number(limit);
}
