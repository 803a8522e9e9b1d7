import { within } from '../support/wait.ts';
import test from 'ava';
import { pino } from 'pino';
import { Broker } from '../../src/broker/broker.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { freePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';

const memberOf = ({ name, peerAddress, clientAddress }: LocalBroker): string =>
  `${name}=${peerAddress},${clientAddress}`;

test('three brokers restart with new addresses, then one moves while there is no leader', async (t) => {
  t.timeout(300_000);
  const dataDir = tempDir(t);
  const start = async (): Promise<LocalCluster> =>
    LocalCluster.start({ brokers: 3, dataDir, segmentBytes: 4 << 20 });
  const before = await start();
  await before.createTopic({ name: 'orders', queues: 4 });
  const old = before.brokers.map(memberOf);
  await before.stop();

  const cluster = await start();
  t.teardown(async () => cluster.stop());
  t.deepEqual(
    cluster.brokers.map(memberOf).filter((member) => old.includes(member)),
    [],
    'all have moved',
  );
  const leader = await cluster.leader();
  const [mover, other] = cluster.brokers.filter(({ name }) => name !== leader);
  if (mover === undefined || other === undefined) throw new Error('there are two followers');
  await cluster.kill(mover.name);
  await cluster.kill(leader);

  const [peerAddress, clientAddress] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const members = cluster.brokers.map((broker) =>
    memberOf(broker.name === mover.name ? { ...mover, peerAddress, clientAddress } : broker),
  );
  const config = resolveBrokerConfig({
    env: {},
    flags: { cluster: cluster.clusterName, group: 'g0', name: mover.name, dataDir: mover.dataDir, members },
    sets: [`listen=${clientAddress}`, `peerListen=${peerAddress}`, 'commitLog.segmentBytes=4MiB'],
  });
  const moved = await Broker.start(config, pino({ level: 'silent' }));
  t.teardown(async () => moved.close());
  using admin = new AdminClient({ addresses: [other.clientAddress] });
  await within(
    60_000,
    async () => {
      const [group] = (await admin.clusterStatus()).groups;

      const advertised = group?.brokers.find(({ name }) => name === mover.name)?.clientAddress;
      return group?.leader !== undefined && group.leader !== leader && advertised === clientAddress;
    },
    'the two remaining brokers have a leader, and routes show the new address',
  );
  await admin.createTopic({ name: 'more', type: 'NORMAL', queues: 1, permission: 'READ_WRITE' });
  const topics = await admin.listTopics();
  t.deepEqual(topics.map(({ name }) => name).toSorted(), ['more', 'orders']);
});
