import { within } from '../support/wait.ts';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { MessageStamp, messageIdOf } from '../../chaos/client/messages.ts';
import { MessagingClient } from '../../chaos/client/messaging-client.ts';
import { LocalCluster, type LocalBroker, type LocalNamesrv } from '../../src/local-cluster/local-cluster.ts';
import { splitAddress } from '../../src/net/address.ts';

const limit = 200;
const connections = 300;

async function flood(address: string): Promise<Socket[]> {
  const sockets = Array.from({ length: connections }, () => connect(splitAddress(address)));
  for (const socket of sockets) socket.on('error', () => undefined).resume();
  await Promise.all(sockets.map(async (socket) => once(socket, 'connect')));
  return sockets;
}

/** Returns the number of clients that the process rejected, queried over a new connection. */
async function rejected(adminAddress: string): Promise<number> {
  const response = await fetch(`http://${adminAddress}/metrics`, { headers: { connection: 'close' } });
  const line = /^flotilla_connections_turned_away_total\{port="client"\} (\d+)$/m;
  return Number(line.exec(await response.text())?.[1]);
}

interface Limited {
  readonly cluster: LocalCluster;
  readonly broker: LocalBroker;
  readonly namesrv: LocalNamesrv;
}

/** Starts one broker and one NameServer with a low open file limit. */
async function startLimited(t: ExecutionContext): Promise<Limited> {
  const cluster = await LocalCluster.start({ brokers: 1, segmentBytes: 1 << 20 });
  t.teardown(async () => cluster.stop());
  const [broker] = cluster.brokers;
  const [namesrv] = cluster.namesrvs;
  if (broker === undefined || namesrv === undefined) throw new Error('the cluster has one of each');
  for (const { pid } of [broker, namesrv]) {
    const { status } = spawnSync('prlimit', ['--pid', String(pid), `--nofile=${limit}:`]);
    t.is(status, 0, 'prlimit of util-linux');
  }
  return { cluster, broker, namesrv };
}

/** Opens more connections to every port than the limit allows. Accepted connections stay open. */
async function floodAll({ broker, namesrv }: Limited): Promise<Socket[]> {
  const sockets = await flood(broker.clientAddress);
  await within(
    60_000,
    async () => (await rejected(broker.adminAddress)) > 100,
    'some connections are rejected',
  );
  const peer = connect(splitAddress(broker.peerAddress));
  peer.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  await once(peer, 'data');
  sockets.push(peer, ...(await flood(broker.peerAddress)), ...(await flood(namesrv.address)));
  await within(60_000, async () => (await rejected(namesrv.adminAddress)) > 100, 'there too');
  return sockets;
}

test.serial('connections never use up the open files that the log needs', async (t) => {
  t.timeout(300_000);
  const limited = await startLimited(t);
  const { cluster, broker } = limited;
  await cluster.createTopic({ name: 'orders', queues: 2 });
  using client = new MessagingClient(broker.clientAddress, 'loyal');
  const stamp = new MessageStamp('orders', 200_000);
  const send = async (number: number): Promise<void> => {
    const end = await client.send(stamp.request([messageIdOf('m', number)]), 20_000);
    t.is('response' in end ? end.response.status.code : 0, 20_000, JSON.stringify(end));
  };
  await send(0);
  const sockets = await floodAll(limited);
  // Each needs new segments.
  for (let number = 1; number <= 40; number++) await send(number);
  for (const socket of sockets) socket.destroy();
  using late = new MessagingClient(broker.clientAddress, 'late');
  const isBack = async (): Promise<boolean> =>
    'response' in (await late.send(stamp.request([messageIdOf('m', 99)]), 5000));
  await within(60_000, isBack, 'new clients can connect after the connections close');
  t.true(cluster.brokers[0]?.running);
});
