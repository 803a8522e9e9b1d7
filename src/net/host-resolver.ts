import { promises as dns, type LookupAddress } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { performance } from 'node:perf_hooks';
import { nextTick } from 'node:process';
import { clearTimeout, setTimeout } from 'node:timers';
import { addressProblem, splitAddress } from './address.ts';
import { remoteThreads, Slots } from './slots.ts';

export type Answer = readonly LookupAddress[];

/** How long after the start of a lookup a connection to the cluster settles for the previous answer. */
const clusterPatienceMs = 200;
/** A lookup that takes longer than this marks its name as slow. */
const slowMs = 1000;
/** `prefetch` skips a name that was looked up more recently than this. */
const prefetchAgeMs = 30_000;
const namesMax = 4096;

interface Lookup {
  readonly startMs: number;
  readonly answer: Promise<Answer>;
}

interface Name {
  readonly host: string;
  /** The result of the last lookup that succeeded. */
  known?: Answer;
  inFlight?: Lookup | undefined;
  isSlow: boolean;
  /** When the last lookup ended. */
  endMs: number;
}

/**
 * Resolves the host names of outgoing connections. Every connection asks the system's resolver, so it finds a changed address at once. If
 * the lookup fails or is late, the connection uses the last good answer. That address may now belong to another server, so callers
 * must still verify the server by its name.
 *
 * libuv runs only two lookups at a time, and cannot cancel them. Each name therefore has at most one lookup in flight, and slow names share
 * one of the two threads.
 */
export class HostResolver {
  /** Another source for the names that this resolver has not resolved yet. The earlier answer wins. */
  fallback: ((host: string) => Promise<Answer>) | undefined;
  readonly #lookUp: (host: string) => Promise<Answer>;
  readonly #now: () => number;
  readonly #threads: Slots;
  readonly #slowThread: Slots;
  readonly #names = new Map<string, Name>();
  readonly #prefetches = new Set<Name>();

  constructor(lookUp: (host: string) => Promise<Answer>, now = (): number => performance.now()) {
    this.#lookUp = lookUp;
    this.#now = now;
    this.#threads = new Slots(2, remoteThreads);
    this.#slowThread = new Slots(1, this.#threads);
  }

  /** Returns the host's IP addresses. Fails, or waits longer than `patienceMs`, only if no lookup of the host has ever succeeded. */
  resolve(host: string, patienceMs = clusterPatienceMs): Promise<Answer> {
    const name = this.#name(host);
    const { startMs, answer } = this.#refresh(name);
    const { known } = name;
    if (known === undefined)
      return this.fallback === undefined
        ? answer
        : Promise.any([answer, this.fallback(host)]).catch(() => answer);
    const leftMs = startMs + patienceMs - this.#now();
    if (leftMs <= 0) return Promise.resolve(known);
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, leftMs, known);
      const finish = (): void => {
        clearTimeout(timer);
        resolve(name.known ?? known);
      };
      answer.then(finish, finish);
    });
  }

  /** Returns the result of the host's lookup in flight, or undefined if there is none. */
  pending(host: string): Promise<Answer> | undefined {
    return this.#names.get(host)?.inFlight?.answer;
  }

  /** Looks up the hosts of these `host:port` addresses in the background, so that a failover finds them during a DNS outage. */
  prefetch(addresses: Iterable<string>): void {
    for (const address of addresses) {
      const { host } = splitAddress(address);
      if (isIP(host) !== 0 || addressProblem(address) !== undefined) continue;
      const name = this.#name(host);
      if (!this.#isDue(name)) continue;
      if (this.#prefetches.size === 0) this.#prefetchLater();
      this.#prefetches.add(name);
    }
  }

  /** Looks up a name that a client has chosen. It is not remembered, because it could evict the names of the cluster. */
  resolveOnce(host: string): Promise<Answer> {
    return this.#threads.use(() => this.#lookUp(host));
  }

  /** Returns a function for the `lookup` option of sockets and HTTP agents. */
  socketLookup(patienceMs?: number): LookupFunction {
    return (host, { all = false }, callback) => {
      this.resolve(host, patienceMs).then(
        (answer) =>
          all
            ? nextTick(callback, null, [...answer])
            : nextTick(callback, null, answer[0]?.address, answer[0]?.family),
        (error: unknown) => nextTick(callback, error),
      );
    };
  }

  #name(host: string): Name {
    const name = this.#names.get(host) ?? { host, isSlow: false, endMs: -Infinity };
    this.#names.delete(host);
    this.#names.set(host, name);
    const [oldest = host] = this.#names.keys();
    if (this.#names.size > namesMax) this.#names.delete(oldest);
    return name;
  }

  #isDue({ inFlight, endMs }: Name): boolean {
    return inFlight === undefined && this.#now() - endMs >= prefetchAgeMs;
  }

  /** The timer lets the process exit between two lookups. */
  #prefetchLater(): void {
    setTimeout(() => void this.#prefetchNext(), 0).unref();
  }

  async #prefetchNext(): Promise<void> {
    const [name] = this.#prefetches;
    if (name === undefined) return;
    // The lookup counts as in flight only once it has a thread, so that a connection never waits in this queue.
    const start = async (): Promise<unknown> =>
      this.#isDue(name) && this.#start(name, this.#timed(name)).answer;
    await this.#slowThread.use(start).catch(() => undefined);
    this.#prefetches.delete(name);
    if (this.#prefetches.size > 0) this.#prefetchLater();
  }

  #refresh(name: Name): Lookup {
    const slots = name.isSlow ? this.#slowThread : this.#threads;
    const lookUp = (): Promise<Answer> => this.#timed(name);
    return name.inFlight ?? this.#start(name, slots.use(lookUp));
  }

  #start(name: Name, answer: Promise<Answer>): Lookup {
    const startMs = this.#now();
    const finish = (): void => {
      name.inFlight = undefined;
      name.endMs = this.#now();
    };
    answer.then(finish, finish);
    return (name.inFlight = { startMs, answer });
  }

  async #timed(name: Name): Promise<Answer> {
    const startMs = this.#now();
    try {
      return (name.known = await this.#lookUp(name.host));
    } finally {
      name.isSlow = this.#now() - startMs > slowMs;
    }
  }
}

export const hostResolver: HostResolver = new HostResolver((host) => dns.lookup(host, { all: true }));

/** The `lookup` option for sockets to brokers and NameServers. */
export const clusterLookup: LookupFunction = hostResolver.socketLookup();
