// The Flotilla processes of a host lock a TCP port number by binding the UDP port with the same number. The kernel releases the lock
// when its process dies, and other processes can send the holder a request for the TCP port.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv4, isIPv6 } from 'node:net';
import type { HostPort } from './address.ts';

const request = 'flotilla: release the port';
const response = 'flotilla: done';
const responseTimeoutMs = 5000;

/** Returns the loopback address of the lock for a listener on the given IP address. Other hosts cannot reach it. */
export function lockAddress({ host, port }: HostPort): HostPort {
  return { host: isIPv4(host) && host.startsWith('127.') ? host : '127.0.0.1', port };
}

/**
 * Locks a port number until the result is disposed. Rejects with the socket's error, which is EADDRINUSE if it is already locked.
 * @param onRequest called when a process asks for the TCP port. That process tries the port again after the call
 */
export async function lockPort({ host, port }: HostPort, onRequest?: () => void): Promise<Disposable> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  socket.on('message', (message, sender) => {
    if (message.toString() !== request || sender.port === 0) return;
    onRequest?.();
    socket.send(response, sender.port, sender.address);
  });
  try {
    await new Promise<void>((resolve, reject) => {
      // Keep this listener after binding, because an unhandled `error` event would crash the process.
      socket.on('error', reject).bind({ address: host, port, exclusive: true }, resolve);
    });
  } catch (error) {
    socket.close();
    throw error;
  }
  socket.unref();
  return { [Symbol.dispose]: () => void socket.close() };
}

/** Asks the holder of a port's lock to release the TCP port. Returns whether a holder responded. */
export async function requestPort(address: HostPort): Promise<boolean> {
  const { host, port } = lockAddress(address);
  const socket = createSocket('udp4');
  try {
    // A connected socket fails immediately if no process holds the lock.
    socket.once('connect', () => socket.send(request)).connect(port, host);
    await once(socket, 'message', { signal: AbortSignal.timeout(responseTimeoutMs) });
    return true;
  } catch {
    return false;
  } finally {
    socket.close();
  }
}
