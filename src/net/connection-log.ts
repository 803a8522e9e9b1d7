/**
 * The kinds of connections whose failures a server logs and lists in its diagnostics. `isPersistent` means that the server keeps
 * retrying the connection. A persistent connection's failure stays listed until `cleared` is called, and any other failure
 * expires after `expiryMs`. Failures on the client port are only logged, because clients are not part of the cluster.
 */
const kinds = {
  replication: { isPersistent: true, isInbound: false, text: 'cannot connect to broker' },
  registration: { isPersistent: true, isInbound: false, text: 'cannot register with the NameServer at' },
  watch: { isPersistent: false, isInbound: false, text: 'cannot get routes from the NameServer at' },
  forwarding: { isPersistent: false, isInbound: false, text: 'cannot forward requests to' },
  peerPort: { isPersistent: false, isInbound: true, text: 'the peer port rejects connections from' },
  clientPort: { isPersistent: false, isInbound: true, text: 'the client port rejects connections from' },
} as const;

export interface Connection {
  readonly kind: keyof typeof kinds;
  /** For an outbound connection, the `host:port` of the server. For an inbound connection, the remote host. */
  readonly address: string;
  /**
   * For a replication link, the name of the broker at the other end. The name identifies the link, because the broker's address
   * may change.
   */
  readonly peer?: string;
}

export interface ConnectionObserver {
  /**
   * Reports a failed connection attempt.
   * @param cause why the attempt failed. The text must be identical for repeats of the same failure, so that they are logged once
   */
  failed(connection: Connection, cause: string): void;
  /** Reports that the connection works again or is no longer needed. */
  cleared(connection: Connection): void;
}

interface Logger {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
}

interface Failure {
  readonly connection: Connection;
  readonly cause: string;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly isLogged: boolean;
}

const logIntervalMs = 60_000;
/**
 * A failing connection appears in `ConnectionLog.current` only after it has been failing for this long, because short failures
 * are normal during a restart.
 */
const reportAfterMs = 1000;
const expiryMs = 3000;
const entriesMax = 256;
const overloadText =
  'clients connect faster than this port can accept them, so some must wait or retry; if this persists, add CPU or brokers';

/** Logs a process's failed connections, at most once a minute per cause, and tracks the connections that keep failing. */
export class ConnectionLog implements ConnectionObserver {
  /** The total number of failed connection attempts for each kind of connection. */
  readonly totals = new Map<string, number>(Object.keys(kinds).map((kind) => [kind, 0]));
  /** For each listen address, how long clients have connected faster than the process could accept them. */
  readonly overloadedMs = new Map<string, number>();
  readonly #logger: Logger | undefined;
  readonly #now: () => number;
  readonly #failures = new Map<string, Failure>();
  readonly #logged = new Map<string, { readonly atMs: number; suppressed: number }>();

  constructor(logger: Logger | undefined, now = (): number => performance.now()) {
    this.#logger = logger;
    this.#now = now;
  }

  failed(connection: Connection, cause: string): void {
    const { kind } = connection;
    const [key, lastMs] = [keyOf(connection), this.#now()];
    this.totals.set(kind, (this.totals.get(kind) ?? 0) + 1);
    const isLogged = this.#log(connection, cause);
    if (kind === 'clientPort') return;
    const known = this.#failures.get(key);
    const before = known !== undefined && this.#isCurrent(known) ? known : { firstMs: lastMs, isLogged };
    const { firstMs } = before;
    put(this.#failures, key, { connection, cause, firstMs, lastMs, isLogged: isLogged || before.isLogged });
  }

  overloaded(address: string, ms: number): void {
    this.overloadedMs.set(address, (this.overloadedMs.get(address) ?? 0) + ms);
    this.#warn(`overload ${address}`, { address }, overloadText);
  }

  cleared(connection: Connection): void {
    const key = keyOf(connection);
    if (this.#failures.get(key)?.isLogged === true)
      this.#logger?.info(connection, 'the connection no longer fails, or is no longer needed');
    this.#failures.delete(key);
  }

  get current(): readonly { readonly what: string; readonly cause: string; readonly peer: string }[] {
    return [...this.#failures.values()]
      .filter((failure) => failure.lastMs - failure.firstMs >= reportAfterMs && this.#isCurrent(failure))
      .map(({ connection, cause }) => ({ what: textOf(connection), cause, peer: connection.peer ?? '' }));
  }

  #isCurrent({ connection, lastMs }: Failure): boolean {
    return kinds[connection.kind].isPersistent || this.#now() - lastMs <= expiryMs;
  }

  /**
   * Logs a failure, unless the same failure was logged in the last minute. Returns whether a line was logged. Inbound failures
   * from all hosts share one rate limit, so that remote hosts cannot flood the log.
   */
  #log(connection: Connection, cause: string): boolean {
    const key = `${kinds[connection.kind].isInbound ? connection.kind : keyOf(connection)} ${cause}`;
    return this.#warn(key, { ...connection, cause }, textOf(connection));
  }

  #warn(key: string, fields: object, message: string): boolean {
    const last = this.#logged.get(key);
    if (last !== undefined && this.#now() - last.atMs < logIntervalMs) {
      last.suppressed += 1;
      return false;
    }
    put(this.#logged, key, { atMs: this.#now(), suppressed: 0 });
    this.#logger?.warn({ ...fields, suppressed: last?.suppressed ?? 0 }, message);
    return true;
  }
}

function keyOf({ kind, address, peer = address }: Connection): string {
  return `${kind} ${peer}`;
}

function textOf({ kind, address, peer }: Connection): string {
  return `${kinds[kind].text} ${peer === undefined ? '' : `"${peer}" at `}${address}`;
}

/** Sets an entry, and evicts the least recently written entry if the map is full. */
function put<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  map.set(key, value);
  const [oldest = key] = map.keys();
  if (map.size > entriesMax) map.delete(oldest);
}
