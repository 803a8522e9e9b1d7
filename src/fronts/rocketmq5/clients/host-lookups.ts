import { isIP } from 'node:net';
import { hostResolver } from '../../../net/host-resolver.ts';
import type { Clock } from '../../../runtime/clock.ts';

/** Returns the IP addresses of a host name. */
export type Lookup = (host: string) => Promise<readonly string[]>;

/** The maximum number of cached host names. */
const hostsMax = 1024;
/** The maximum number of lookups that wait for their turn. Further names count as unresolved. */
export const waitingMax = 16;
/** The age at which a cached result is refreshed in the background. */
const refreshMs = 30_000;

interface Entry {
  ips: Promise<readonly string[]>;
  refreshAtMs: number;
}

const systemLookup: Lookup = async (host) =>
  (await hostResolver.resolveOnce(host)).map(({ address }) => address);

/**
 * Resolves and caches host names, some of which clients choose. Lookups run one at a time, because slow lookups would otherwise
 * occupy the threads that resolve the names of other brokers.
 */
export class HostLookups {
  readonly #clock: Clock;
  readonly #lookup: Lookup;
  readonly #entries = new Map<string, Entry>();
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(clock: Clock, resolve: Lookup = systemLookup) {
    this.#clock = clock;
    this.#lookup = resolve;
  }

  /** Returns the IP addresses of a host, or an empty list if they are unknown. A failed refresh keeps the previous result. */
  async of(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return [host];
    const known = this.#entries.get(host);
    const isFresh = known !== undefined && this.#clock.monotonicMs() < known.refreshAtMs;
    if (isFresh || this.#waiting >= waitingMax) return known?.ips ?? [];
    const ips = this.#enqueue(host).catch(() => known?.ips ?? []);
    const entry = { ips: known?.ips ?? ips, refreshAtMs: this.#clock.monotonicMs() + refreshMs };
    this.#entries.delete(host);
    this.#entries.set(host, entry);
    const [oldest = ''] = this.#entries.keys();
    if (this.#entries.size > hostsMax) this.#entries.delete(oldest);
    void ips.then(() => (entry.ips = ips));
    return entry.ips;
  }

  #enqueue(host: string): Promise<readonly string[]> {
    this.#waiting += 1;
    const ips = this.#last.then(() => this.#lookup(host)).finally(() => (this.#waiting -= 1));
    this.#last = ips.catch(() => undefined);
    return ips;
  }
}
