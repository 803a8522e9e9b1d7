import { hostname, networkInterfaces } from 'node:os';
import type { ClusterView } from '../../../model/cluster.ts';
import {
  addressProblem,
  callProblem,
  isLoopback,
  joinAddress,
  splitAddress,
  usualSpelling,
  type HostPort,
} from '../../../net/address.ts';
import type { Clock, Scheduled } from '../../../runtime/clock.ts';
import type { OwnAddresses } from '../../front-host.ts';
import { HostLookups } from './host-lookups.ts';

/** How long a route waits for host names to resolve. */
const resolveMaxMs = 1000;
/** The maximum number of a client's addresses that are examined, and that its route lists. */
const addressesMax = 16;

/**
 * Decides whether an official client is inside the cluster's network, from the addresses that the client was configured with (its
 * access point). A client that knows a server by the server's own address can reach the brokers directly. Any other address belongs
 * to a load balancer or a tunnel. In case of doubt the client counts as external, because its access point is known to work.
 */
export class AccessPoints {
  readonly #clock: Clock;
  readonly #own: OwnAddresses;
  readonly #lookups: HostLookups;

  constructor(clock: Clock, own: OwnAddresses, lookups = new HostLookups(clock)) {
    this.#clock = clock;
    this.#own = own;
    this.#lookups = lookups;
  }

  /**
   * Returns the addresses that an external client's routes must list. Returns an empty list if the client is internal, or has not
   * reported a usable address. The server never connects to these addresses.
   */
  async external(
    reported: readonly HostPort[],
    clientId: string,
    view: ClusterView,
  ): Promise<readonly string[]> {
    const addresses = reported
      .slice(0, addressesMax)
      .map(joinAddress)
      .filter((address) => addressProblem(address) === undefined && splitAddress(address).port > 0);
    const brokers = view.groups.flatMap((group) => group.brokers.map(({ clientAddress }) => clientAddress));
    const isInternal = await orFalseAfter(
      this.#clock,
      resolveMaxMs,
      this.#hasInternal(addresses.map(normalized), machineOf(clientId), brokers),
    );
    return isInternal ? [] : [...new Set(addresses)];
  }

  async #hasInternal(
    addresses: readonly string[],
    machine: string | undefined,
    brokers: readonly string[],
  ): Promise<boolean> {
    const { configured = [], servers, listen } = this.#own;
    if (addresses.some((address) => configured.map(normalized).includes(address))) return true;
    if (addresses.some((address) => isServiceName(splitAddress(address).host, brokers))) return true;
    // A tunnel often uses the server's own port number, so a loopback address proves nothing unless the brokers or the client
    // run on this machine. Otherwise it stands for the client's machine, which may be the machine of another server.
    const isLocal = brokers.every(isLoopback) || machine === hostname().toLowerCase();
    const dialed = addresses.flatMap((address) => {
      if (isLocal || !isLoopback(address)) return address;
      return machine === undefined ? [] : joinAddress({ ...splitAddress(address), host: machine });
    });
    const known = [...listenAddresses(listen()), ...configured, ...servers(), ...brokers].map(normalized);
    if (dialed.some((address) => known.includes(address))) return true;
    for (const address of dialed) if (await this.#resolvesToOneOf(splitAddress(address), known)) return true;
    return false;
  }

  async #resolvesToOneOf({ host, port }: HostPort, known: readonly string[]): Promise<boolean> {
    const candidates = known.map(splitAddress).filter((server) => server.port === port);
    const ips = candidates.length === 0 ? [] : (await this.#lookups.of(host)).map(sameLoopback);
    if (ips.length === 0) return false;
    for (const server of candidates)
      if ((await this.#lookups.of(server.host)).some((ip) => ips.includes(sameLoopback(ip)))) return true;
    return false;
  }
}

/** Returns the host name with which official clients begin their ids (`HOST@PID@…`), unless it does not identify a machine. */
function machineOf(clientId: string): string | undefined {
  return /^(?!localhost\b)([a-z0-9._-]+)@\d+@/.exec(clientId.toLowerCase())?.[1];
}

function normalized(address: string): string {
  return usualSpelling(address).toLowerCase();
}

/** Maps all loopback addresses to one, because many systems resolve their own host name to 127.0.1.1. */
function sameLoopback(ip: string): string {
  return isLoopback(joinAddress({ host: ip, port: 0 })) ? '127.0.0.1' : ip;
}

/** Returns the addresses at which a port accepts connections. A wildcard stands for all IP addresses of this machine. */
function listenAddresses(listen: string): readonly string[] {
  if (callProblem(listen) === undefined) return [listen];
  const { port } = splitAddress(listen);
  const interfaces = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return interfaces.map(({ address: host }) => joinAddress({ host, port }));
}

/**
 * Whether the host is the name of a Kubernetes Service in the brokers' namespace: `NAME`, `NAME.NAMESPACE` or
 * `NAME.NAMESPACE.svc[.DOMAIN]`. Only pods resolve these names, and pods can reach the brokers.
 */
function isServiceName(host: string, brokers: readonly string[]): boolean {
  const namespaces = brokers.flatMap((broker) => /\.([^.]+)\.svc[.:]/.exec(broker)?.[1] ?? []);
  const match = /^(?!localhost$)[a-z][a-z0-9-]*(?:\.([^.]+)(?:\.svc(?:\..*)?)?)?$/.exec(host);
  return match !== null && namespaces.some((namespace) => (match[1] ?? namespace) === namespace);
}

async function orFalseAfter(clock: Clock, ms: number, result: Promise<boolean>): Promise<boolean> {
  let timer: Scheduled | undefined;
  const late = new Promise<boolean>((resolve) => {
    timer = clock.after(ms, () => resolve(false));
  });
  try {
    return await Promise.race([result, late]);
  } finally {
    timer?.[Symbol.dispose]();
  }
}
