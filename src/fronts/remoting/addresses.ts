import { isIP } from 'node:net';
import { groupAddress, type ClassicSettings } from '../../config/classic-config.ts';
import {
  routedBrokers,
  type BrokerGroupInfo,
  type BrokerInfo,
  type ClusterView,
} from '../../model/cluster.ts';
import { joinAddress, splitAddress } from '../../net/address.ts';
import { hostResolver } from '../../net/host-resolver.ts';
import { ipv4Host, type Host } from '../../proto/remoting/host.ts';
import type { Clock } from '../../runtime/clock.ts';

/** How long a resolved host name is reused, and how long a route waits for the resolver. */
const resolvedMs = 5000;
const resolverMs = 1000;
const unknownHost = ipv4Host('', 0);

interface Resolved {
  readonly untilMs: number;
  readonly ready: Promise<void>;
  ip: string | undefined;
}

/** Returns a broker group's brokers in the order of their classic ids. Id 0 is the leader, because that saves a hop. */
export function brokersById(group: BrokerGroupInfo): readonly BrokerInfo[] {
  const routed = routedBrokers(group);
  // A broker group that is down keeps its route. Removing its queues would move the keys of every queue selector.
  const brokers = routed.length > 0 ? routed : group.brokers;
  return brokers.toSorted((a, b) => Number(b.name === group.leader) - Number(a.name === group.leader));
}

/** Computes the addresses under which classic clients know the brokers. Clients need numeric IPv4 addresses where possible. */
export class Addresses {
  readonly #clock: Clock;
  readonly #settings: ClassicSettings;
  /** The resolved host names. They come from the cluster view and the configuration, so their number is bounded. */
  readonly #hosts = new Map<string, Resolved>();
  readonly #lastBrokers = new Map<string, readonly BrokerInfo[]>();
  #storeHosts: { readonly view?: ClusterView; readonly byGroup: Map<string, Host> } = { byGroup: new Map() };

  constructor(clock: Clock, settings: ClassicSettings) {
    this.#clock = clock;
    this.#settings = settings;
  }

  /** Returns the broker group with the brokers that it had in its last route, if all of them have since disappeared. */
  withLastBrokers(group: BrokerGroupInfo): BrokerGroupInfo {
    if (group.brokers.length === 0) return { ...group, brokers: this.#lastBrokers.get(group.name) ?? [] };
    this.#lastBrokers.set(group.name, group.brokers);
    return group;
  }

  /** Whether routes list the brokers of this group individually, and not one address for the whole group. */
  listsBrokers(group: string): boolean {
    return groupAddress(this.#settings, group) === undefined;
  }

  /** Returns a broker group's addresses. The index of an address is its classic broker id. */
  async of(group: BrokerGroupInfo): Promise<readonly string[]> {
    const addresses = this.#configured(group);
    await Promise.all(addresses.map(async (address) => this.#resolve(splitAddress(address).host)?.ready));
    return addresses.map((address) => this.#numeric(address));
  }

  /** Returns the store host of a broker group's messages. Tools send lookups by message id to this address. */
  storeHost(view: ClusterView, name: string): Host {
    if (this.#storeHosts.view !== view) this.#storeHosts = { view, byGroup: new Map() };
    const known = this.#storeHosts.byGroup.get(name);
    if (known !== undefined) return known;
    const group = view.groups.find((one) => one.name === name);
    const [address] = group === undefined ? [] : this.#configured(group);
    if (address === undefined) return unknownHost;
    const { host, port } = splitAddress(this.#numeric(address));
    const storeHost = ipv4Host(host, port);
    if (isIP(host) !== 0) this.#storeHosts.byGroup.set(name, storeHost);
    return storeHost;
  }

  #configured(group: BrokerGroupInfo): readonly string[] {
    const address = groupAddress(this.#settings, group.name);
    return address === undefined ? brokersById(group).map(({ clientAddress }) => clientAddress) : [address];
  }

  /** Returns the address with its host resolved. A name that has no IPv4 address is left for the client to resolve. */
  #numeric(address: string): string {
    const { host, port } = splitAddress(address);
    return joinAddress({ host: this.#resolve(host)?.ip ?? host, port });
  }

  #resolve(host: string): Resolved | undefined {
    if (isIP(host) !== 0) return undefined;
    const known = this.#hosts.get(host);
    if (known !== undefined && known.untilMs > this.#clock.monotonicMs()) return known;
    const ready = new Promise<void>((resolve) => {
      const timer = this.#clock.after(resolverMs, resolve, { ref: false });
      const finish = (ip: string | undefined): void => {
        resolved.ip = ip;
        timer[Symbol.dispose]();
        resolve();
      };
      hostResolver.resolve(host, resolverMs).then(
        (answer) => finish(answer.find(({ family }) => family === 4)?.address),
        () => finish(known?.ip),
      );
    });
    const resolved: Resolved = { untilMs: this.#clock.monotonicMs() + resolvedMs, ready, ip: known?.ip };
    this.#hosts.set(host, resolved);
    return resolved;
  }
}
