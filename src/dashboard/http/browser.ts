import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { isLoopback, joinAddress } from '../../net/address.ts';
import type { LoginOrigin } from '../authenticators.ts';

/** Whether the connection uses TLS. */
export function isEncrypted({ socket }: IncomingMessage): boolean {
  return 'encrypted' in socket && socket.encrypted === true;
}

export function isLocal({ socket }: IncomingMessage): boolean {
  return isLoopback(joinAddress({ host: socket.remoteAddress ?? '', port: 0 }));
}

/**
 * Returns the client's IP address. A request from this machine may have passed through a local reverse proxy. For local requests,
 * the function therefore prefers the last address in `X-Forwarded-For`.
 */
export function clientAddressOf(request: IncomingMessage): string {
  const forwarded =
    String(request.headers['x-forwarded-for'] ?? '')
      .split(',')
      .at(-1)
      ?.trim() ?? '';
  return isLocal(request) && isIP(forwarded) !== 0 ? forwarded : (request.socket.remoteAddress ?? '');
}

export function loginOriginOf(request: IncomingMessage): LoginOrigin {
  const { remoteAddress: host = '', remotePort: port = 0 } = request.socket;
  const client = clientAddressOf(request);
  return {
    protocol: 'dashboard',
    address: joinAddress({ host, port }),
    forwardedFor: client === host ? '' : client,
  };
}

/** Returns the origin of the page that has posted a form. Behind a reverse proxy, only the `Origin` header shows it. */
export function pageOriginOf(request: IncomingMessage): string {
  const { origin = '', host = '' } = request.headers;
  return URL.canParse(origin)
    ? new URL(origin).origin
    : `${isEncrypted(request) ? 'https' : 'http'}://${host}`;
}
