import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { Rig } from './rig.ts';

export interface LaneRig extends AsyncDisposable {
  readonly rig: Rig;
  readonly flotilla: Flotilla;
}

/** Starts a second cluster with `raft.transport: lane` and a client for it, so that both transports take turns with the same peer. */
export async function startLaneRig({ cluster: { dataDir: parent }, measureMs }: Rig): Promise<LaneRig> {
  await using resources = new ResourceStack();
  const dataDir = await mkdtemp(join(parent, 'lanes-'));
  resources.defer(() => rm(dataDir, { recursive: true }));
  const options = { dataDir, sets: ['raft.transport=lane'] };
  const cluster = resources.use(await LocalCluster.start({ brokers: 3, logLevel: 'warn', ...options }));
  const rig = resources.use(new Rig(cluster, measureMs));
  const flotilla = resources.use(await connect({ addresses: rig.addresses.map(({ address }) => address) }));
  const owned = resources.move();
  return { rig, flotilla, [Symbol.asyncDispose]: () => owned[Symbol.asyncDispose]() };
}
