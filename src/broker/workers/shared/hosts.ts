import type { Answer, HostResolver } from '../../../net/host-resolver.ts';
import { method, type Link } from '../link/link.ts';
import type { Workers } from '../link/sides.ts';

const resolveHost = method<[host: string], Answer>('hosts.resolve');

export function serveHosts(pool: Workers, resolver: HostResolver): void {
  pool.onStart(({ link }) => link.serve(resolveHost, (host) => resolver.resolve(host)));
}

/** The core has looked up every broker's name in advance, so a worker can reach a new leader during a DNS outage. */
export function joinHosts(link: Link, resolver: HostResolver): void {
  resolver.fallback = (host) => link.call(resolveHost, host);
}
