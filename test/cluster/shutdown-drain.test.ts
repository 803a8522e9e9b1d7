import test from 'ava';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../src/classic-client/requests/routes.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { smallSegmentBytes } from '../../src/local-cluster/options.ts';
import { within } from '../support/wait.ts';

const waitMs = 30_000;
const send = sendMessage({ producerGroup: 'p', topic: 'orders', queueId: 0 }, { body: Buffer.from('m') });

test('after SIGTERM, a broker leaves the routes and serves its classic clients while they can move', async (t) => {
  const env = { FLOTILLA_DRAIN_TIMEOUT: '1h' };
  await using cluster = await LocalCluster.start({ brokers: 3, segmentBytes: smallSegmentBytes, env });
  await cluster.createTopic({ name: 'orders', queues: 1 });
  const leaderName = await cluster.leader();
  const leader = cluster.brokers.find(({ name }) => name === leaderName);
  assert(leader !== undefined, 'the leader is a broker');
  using tool = new ClassicClient({ timeoutMs: waitMs });
  const isRouted = async (server: string): Promise<boolean> => {
    const { brokerDatas = [] } = (await tool.call(server, getRoute('orders'))) ?? {};
    return brokerDatas.some(({ brokerAddrs }) => [...brokerAddrs.values()].includes(leader.clientAddress));
  };
  const running = (): number => cluster.brokers.filter((broker) => broker.running).length;
  const stop = ({ name }: LocalBroker): Promise<void> => cluster.kill(name, 'SIGTERM');
  const servers = [...cluster.namesrvAddresses, ...cluster.brokers.map((broker) => broker.clientAddress)];
  const stops: Promise<void>[] = [];
  {
    using producer = new ClassicClient({ timeoutMs: waitMs });
    await producer.call(leader.clientAddress, send);
    stops.push(stop(leader));
    for (const server of servers)
      await within(waitMs, async () => !(await isRouted(server)), `${server} omits the stopping broker`);
    await t.notThrowsAsync(producer.call(leader.clientAddress, send));
  }
  await within(waitMs, () => running() === 2, 'the broker exits once only an idle connection is left');

  cluster.restart(leader.name);
  await cluster.waitReady();
  for (const server of servers) await within(waitMs, () => isRouted(server), `${server} lists it again`);
  for (const { clientAddress } of cluster.brokers) await tool.call(clientAddress, send);
  stops.push(...cluster.brokers.map(stop));
  await within(waitMs, () => running() === 0, 'a whole broker group stops without waiting');
  await Promise.all(stops);
});
