import { connect } from '../../src/client/index.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { within } from '../support/wait.ts';

/** Makes a broker the leader, so that a test knows in advance which brokers must run as child processes. */
export async function makeLeader(cluster: LocalCluster, name: string): Promise<void> {
  if ((await cluster.leader()) === name) return;
  await using client = await connect({ addresses: cluster.namesrvAddresses });
  await client.admin.members.transferLeader({ to: name, timeoutMs: 60_000 });
  await within(60_000, async () => (await cluster.leader()) === name, `${name} is the leader`);
}
