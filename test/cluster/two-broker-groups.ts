import type { ExecutionContext } from 'ava';
import { pino } from 'pino';
import { Broker } from '../../src/broker/broker.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { connect } from '../../src/client/connect/connect.ts';
import type { Flotilla } from '../../src/client/connect/flotilla.ts';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { startInProcess, type InProcessOptions } from '../support/in-process-cluster.ts';
import { freePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

/** Two broker groups of one broker each, once every server knows that they can share topics. They stop with the test. */
export async function startTwoBrokerGroups(
  t: ExecutionContext,
  options: Partial<InProcessOptions> = {},
): Promise<{ readonly cluster: LocalCluster; readonly flotilla: Flotilla }> {
  const cluster = await startInProcess({ brokers: 1, groups: 2, segmentBytes: 4 << 20, ...options });
  t.teardown(async () => cluster.stop());
  const flotilla = await connect({ addresses: cluster.namesrvAddresses });
  t.teardown(async () => flotilla.close());
  for (const address of [
    ...cluster.namesrvAddresses,
    ...cluster.brokers.map((broker) => broker.clientAddress),
  ]) {
    using admin = new AdminClient({ addresses: [address] });
    const knowsBoth = async (): Promise<boolean> => {
      const { groups } = await admin.clusterStatus();
      const ready = groups.filter(
        ({ leader, format = 0 }) => leader !== undefined && format >= dataFormats.newest,
      );
      return ready.length === 2;
    };
    await within(
      60_000,
      knowsBoth,
      `${address} knows both groups with a leader, and that they can share topics`,
    );
  }
  return { cluster, flotilla };
}

/** Another broker group `g1` for a running cluster: one broker in this process. It stops with the test. */
export async function startSecondBrokerGroup(t: ExecutionContext, cluster: LocalCluster): Promise<Broker> {
  const [listen, peerListen] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const config = resolveBrokerConfig({
    env: {},
    flags: {
      cluster: cluster.clusterName,
      group: 'g1',
      name: 'other',
      dataDir: tempDir(t),
      members: [`other=${peerListen},${listen}`],
      namesrv: cluster.namesrvAddresses,
    },
    sets: [`listen=${listen}`, `peerListen=${peerListen}`, 'commitLog.segmentBytes=4MiB'],
  });
  const broker = await Broker.start(config, pino({ level: 'silent' }));
  t.teardown(async () => broker.close());
  return broker;
}
