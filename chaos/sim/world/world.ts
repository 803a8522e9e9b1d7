import { SimArchive } from '../archive/sim-archive.ts';
import type { Choices } from '../choices.ts';
import { EventLoop } from '../event-loop.ts';
import type { SimPlan } from '../plan.ts';
import { SimNameServer } from '../platform/sim-name-server.ts';
import { SimNetwork } from '../platform/sim-network.ts';
import { SimStreams } from '../platform/sim-streams.ts';
import type { SimServer } from './rpc.ts';

/** The environment that all broker groups of a run share. */
export class SimWorld {
  readonly loop = new EventLoop();
  readonly network: SimNetwork;
  readonly streams: SimStreams;
  /** Undefined if the run has only one broker group, which needs no NameServer. */
  readonly nameServer: SimNameServer | undefined;
  readonly archive: SimArchive | undefined;
  /** All brokers, by name. */
  readonly servers = new Map<string, SimServer>();

  constructor(choices: Choices, { faults, further = [], archive }: Omit<SimPlan, 'seed' | 'options'>) {
    this.network = new SimNetwork(this.loop, choices);
    this.streams = new SimStreams(this.loop, this.network, choices);
    this.nameServer = further.length > 0 ? new SimNameServer(this.loop, this.network) : undefined;
    const kinds = [faults, ...further.map((group) => group.faults)].flat().map(({ kind }) => kind);
    const allowsGaps = kinds.includes('diskFull') || kinds.includes('diskNearlyFull');
    this.archive = archive && new SimArchive(archive, { loop: this.loop, choices, allowsGaps });
  }

  server(id: string): SimServer {
    const server = this.servers.get(id);
    if (server === undefined) throw new Error(`no broker ${id}`);
    return server;
  }
}
