import { connect, isIPv6 } from 'node:net';
import { splitAddress } from './address.ts';
import { clusterLookup } from './host-resolver.ts';

const timeoutMs = 1000;

/**
 * The result of a test connection to a TCP port. `refused` proves that no process is listening. `silent` covers timeouts and
 * other errors, after which a process may still be listening.
 */
export type Probe =
  { readonly state: 'open' } | { readonly state: 'refused' | 'silent'; readonly cause: string };

/** Tests whether a process listens on `address` by opening a TCP connection and closing it again. The promise never rejects. */
export function probe(address: string): Promise<Probe> {
  return new Promise((resolve) => {
    const socket = connect({ ...splitAddress(address), lookup: clusterLookup });
    let result: Probe = { state: 'silent', cause: `no TCP connection within ${timeoutMs} ms` };
    socket.setTimeout(timeoutMs, () => socket.destroy());
    socket.on('connect', () => {
      result = { state: 'open' };
      socket.destroy();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      result = { state: isRefusal(error) ? 'refused' : 'silent', cause: error.message || String(error.code) };
    });
    socket.on('close', () => resolve(result));
  });
}

/**
 * Whether all usable IP addresses of the host refused the connection. If even one address failed in another way, a process may be
 * listening there.
 */
function isRefusal(error: NodeJS.ErrnoException): boolean {
  if (!(error instanceof AggregateError)) return error.code === 'ECONNREFUSED';
  const errors: readonly Error[] = error.errors;
  return errors.some(isRefusal) && errors.every((one) => isRefusal(one) || lacksIpv6(one));
}

/** Whether the attempt failed because this machine cannot use IPv6. */
function lacksIpv6({ code = '', address = '' }: NodeJS.ErrnoException & { address?: string }): boolean {
  return isIPv6(address) && ['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'ENETUNREACH'].includes(code);
}
