import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import type { LocalBroker, LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import type { ChaosHost } from '../../host/chaos-host.ts';
import { HostError } from '../../host/exec.ts';
import type { Fault } from '../../host/fault.ts';
import { dropLinks } from '../../host/network/link-rules.ts';
import { cut, type Link } from '../../host/network/links.ts';
import type { PacketRelay } from '../../host/network/packet-relay.ts';
import { delayLinks } from '../../host/network/relay-faults.ts';
import { allEnded } from '../../host/wait.ts';
import { flotilla } from './operator.ts';

/** The site at which a run begins, and its standby site. */
export const [homeSite, remoteSite] = ['east', 'west'] as const;
const roundTripMs = 80;

const savedMessage = z.object({ messageId: z.string().optional() });
/** A line of `broker rejoin --save`, which is a log entry as `log dump` prints it. */
const savedEntry = z.object({
  records: z.array(z.object({ fields: savedMessage.extend({ contents: z.array(savedMessage).optional() }) })),
});

/** Two sites of equal size, with latency between their brokers. Clients and NameServers reach both sites directly. */
export class LocalSites {
  readonly #cluster: LocalCluster;
  readonly #host: ChaosHost;
  readonly #homeBrokers: ReadonlySet<string>;
  #rejoins = 0;

  private constructor(cluster: LocalCluster, host: ChaosHost) {
    this.#cluster = cluster;
    this.#host = host;
    this.#homeBrokers = new Set(cluster.brokers.map(({ name }) => name));
  }

  /** Adds a standby for each broker of the cluster. @throws HostError if the latency has no effect */
  static async start(cluster: LocalCluster, host: ChaosHost, relay: PacketRelay): Promise<LocalSites> {
    const sites = new LocalSites(cluster, host);
    for (const { group } of cluster.brokers) await cluster.addBroker(group, remoteSite);
    const latency = delayLinks({ network: host.network, relay }, sites.#links, { delayMs: roundTripMs / 2 });
    const { effective, evidence } = await (await latency.inject()).effect();
    if (!effective) throw new HostError(`the latency between the sites has no effect: ${evidence}`);
    for (const broker of sites.brokersAt(remoteSite)) await sites.#add(broker);
    return sites;
  }

  brokersAt(site: string): readonly LocalBroker[] {
    return this.#cluster.brokers.filter(({ name }) => this.#homeBrokers.has(name) === (site === homeSite));
  }

  /** Returns a fault that drops all packets between the sites, including those in flight. */
  partition(): Fault {
    return dropLinks(this.#host.network, 'split', this.#links);
  }

  /** Runs a `flotilla` command against the cluster, and returns its standard output. */
  async operate(...args: readonly string[]): Promise<string> {
    return flotilla(...args, ...this.#cluster.namesrvAddresses.flatMap((address) => ['--namesrv', address]));
  }

  /**
   * Returns the stopped brokers of a lost site as standbys.
   * @returns the ids of the messages that `broker rejoin` saved
   */
  async rejoin(site: string): Promise<readonly string[]> {
    await mkdir(this.#cluster.dataDir, { recursive: true });
    const saved = await allEnded(
      this.brokersAt(site).map(async ({ name, dataDir }) => {
        const file = join(this.#cluster.dataDir, `lost-${this.#rejoins++}-${name}.ndjson`);
        await this.operate('broker', 'rejoin', dataDir, '--save', file, '--yes');
        this.#cluster.restart(name);
        return messageIdsIn(await readFile(file, 'utf8'));
      }),
    );
    for (const broker of this.brokersAt(site)) await this.#add(broker);
    return [...new Set(saved.flat())];
  }

  get #links(): readonly Link[] {
    const namesAt = (site: string): string[] => this.brokersAt(site).map(({ name }) => name);
    return cut(namesAt(homeSite), namesAt(remoteSite));
  }

  async #add({ name, peerAddress, group }: LocalBroker): Promise<void> {
    await this.operate('cluster', 'add', name, peerAddress, '--group', group);
  }
}

function messageIdsIn(dump: string): readonly string[] {
  return dump
    .split('\n')
    .filter((line) => line !== '')
    .flatMap((line) => savedEntry.parse(JSON.parse(line)).records)
    .flatMap(({ fields }) => fields.contents ?? [fields])
    .flatMap(({ messageId }) => messageId ?? []);
}
