import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { isLoopback, splitAddress } from '../../net/address.ts';

/**
 * Whether the request's `Host` header is an IP address or one of this process's host names. The check prevents DNS rebinding, in
 * which an attacker points a host name at this process so that the attacker's site can read the dashboard. If authentication is
 * enabled, the check is unnecessary, because the browser sends a session cookie, or a certificate over TLS, only to the real host name.
 * @param names the host names of this process
 */
export function isOwnHost(host: string | undefined, names: ReadonlySet<string>): boolean {
  const url = `http://${host ?? ''}`;
  if (!URL.canParse(url)) return false;
  const at = `${new URL(url).hostname}:0`;
  const { host: name } = splitAddress(at);
  return isIP(name) !== 0 || isLoopback(at) || names.has(name);
}

/**
 * Whether a form was submitted from one of the dashboard's own pages. The check prevents cross-site request forgery. It relies on
 * headers that another site cannot forge, and passes in any of these cases:
 * - `Sec-Fetch-Site` is `same-origin`.
 * - `Origin` matches `Host`.
 * - `Origin` matches `X-Forwarded-Host` or the public URL. This case is needed because a reverse proxy may rewrite `Host`.
 */
export function isOwnForm({ headers }: IncomingMessage, publicUrl?: URL): boolean {
  const { origin, host } = headers;
  if (headers['sec-fetch-site'] === 'same-origin') return true;
  if (origin === undefined || !URL.canParse(origin)) return false;
  const hosts = [host, headers['x-forwarded-host']].map((each) => String(each ?? '').toLowerCase());
  return origin === publicUrl?.origin || (origin.startsWith('http') && hosts.includes(new URL(origin).host));
}
