import { eventually, within } from '../support/wait.ts';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { flotilla } from '../cli/flotilla.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import type { SendMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/SendMessageRequest.ts';
import { RawClient } from '../support/raw/client.ts';
import type { StoredMessage } from '../../src/model/message/stored-message.ts';

const mebibyte = 1 << 20;
const queues = 2;
/** The longest that a send waits during an election. */
const sendMs = 15_000;

async function start(t: ExecutionContext, sets: readonly string[] = []): Promise<LocalCluster> {
  const cluster = await LocalCluster.start({ brokers: 3, segmentBytes: mebibyte, sets: [...sets] });
  t.teardown(async () => {
    if (!t.passed)
      for (const { name, logFile } of cluster.brokers)
        t.log(name, readFileSync(logFile, 'utf8').split('\n').slice(-25).join('\n'));
    await cluster.stop();
  });
  using admin = new AdminClient({ addresses: cluster.namesrvAddresses });
  await admin.createTopic({ name: 'later', type: 'DELAY', queues, permission: 'READ_WRITE' });
  return cluster;
}

function clientOf(t: ExecutionContext, cluster: LocalCluster, name: string): RawClient {
  const broker = cluster.brokers.find((one) => one.name === name);
  if (broker === undefined) throw new Error(`no broker ${name}`);
  const client = new RawClient(broker.clientAddress);
  t.teardown(() => client[Symbol.dispose]());
  return client;
}

/** Sends to `later`, and returns the recall handle once the message is acknowledged. */
async function send(
  client: RawClient,
  message: { readonly id: string; readonly dueMs: number; readonly body?: Buffer },
): Promise<string> {
  const { id, dueMs, body = Buffer.from(id) } = message;
  const request: SendMessageRequest = {
    messages: [
      {
        topic: { name: 'later' },
        body,
        systemProperties: {
          messageId: id,
          messageType: 'DELAY',
          bodyEncoding: 'IDENTITY',
          bornTimestamp: { seconds: 1 },
          deliveryTimestamp: { seconds: Math.floor(dueMs / 1000), nanos: (dueMs % 1000) * 1_000_000 },
        },
      },
    ],
  };
  for (const deadline = performance.now() + sendMs; ;) {
    const response = await client.call('SendMessage', request, { deadlineMs: sendMs }).catch(String);
    if (typeof response !== 'string' && response.status?.code === 'OK')
      return response.entries[0]?.recallHandle ?? '';
    if (performance.now() > deadline) throw new Error(`${id}: ${JSON.stringify(response)}`);
  }
}

/** All messages of `later` that one broker shows. */
async function messagesAt(address: string): Promise<StoredMessage[]> {
  using admin = new AdminClient({ addresses: [address] });
  const found: StoredMessage[] = [];
  for (let queueId = 0; queueId < queues; queueId++)
    for (let offset = 0; ;) {
      const some = await admin.readQueue('later', queueId, { offset, maxMessages: 500 });
      found.push(...some);
      const last = some.at(-1);
      if (last === undefined) break;
      offset = last.queueOffset + 1;
    }
  return found;
}

async function pending(cluster: LocalCluster): Promise<number> {
  using admin = new AdminClient({ addresses: cluster.namesrvAddresses });
  return (await admin.describeTopic('later')).pending;
}

/** Sends all messages concurrently through all brokers, and returns their recall handles. */
async function sendAll(clients: readonly RawClient[], due: ReadonlyMap<string, number>): Promise<string[]> {
  const sends = [...due].map(async ([id, dueMs], i) => {
    const client = clients[i % clients.length];
    if (client === undefined) throw new Error('no broker');
    return send(client, { id, dueMs });
  });
  return Promise.all(sends);
}

async function recall(client: RawClient | undefined, recallHandle = ''): Promise<unknown[]> {
  const response = await client?.call('RecallMessage', { topic: { name: 'later' }, recallHandle });
  return [response?.status?.code, response?.status?.message, response?.messageId];
}

/** Kills the leader once fewer than `left` messages are pending, and waits until the next leader resumes delivery. */
async function killLeader(cluster: LocalCluster, left: number): Promise<void> {
  await within(60_000, async () => (await pending(cluster)) < left, `fewer than ${left} messages wait`);
  const leader = await cluster.leader();
  await cluster.kill(leader);
  const isDelivering = async (): Promise<boolean> =>
    (await cluster.leader()) !== leader && (await pending(cluster)) < left - 60;
  await within(60_000, isDelivering, 'the next leader continues to deliver');
  cluster.restart(leader);
}

test.serial(
  'each delayed message is delivered once and not before its time, though leaders die',
  async (t) => {
    t.timeout(300_000);
    const cluster = await start(t);
    const clients = cluster.brokers.map(({ name }) => clientOf(t, cluster, name));
    const began = Date.now();
    const ids = Array.from({ length: 600 }, (_, i) => `m${String(i).padStart(4, '0')}`);
    const due = new Map(ids.map((id, i) => [id, began + 3000 + i * 20]));
    const handles = await sendAll(clients, due);
    // Recall the last ten. Every broker accepts recalls.
    for (let i = 590; i < 600; i++)
      t.deepEqual(await recall(clients[i % clients.length], handles[i]), ['OK', 'OK', ids[i]]);
    await killLeader(cluster, 440);
    await killLeader(cluster, 290);
    await within(60_000, async () => (await pending(cluster)) === 0, 'no messages are pending');
    const wanted = ids.slice(0, 590);
    for (const { clientAddress } of cluster.brokers) {
      const isPresent = async (): Promise<boolean> =>
        (await messagesAt(clientAddress).catch(() => [])).length >= wanted.length;
      await within(60_000, isPresent, 'every broker shows the messages');
      const shown = await messagesAt(clientAddress);
      t.deepEqual(shown.map(({ messageId }) => messageId).toSorted(), wanted);
      // All processes run on one machine, so they share a clock.
      const isEarly = ({ messageId, storeTimestamp }: StoredMessage): boolean =>
        storeTimestamp < (due.get(messageId) ?? Infinity);
      t.deepEqual(shown.filter(isEarly), []);
    }
    const [code, text] = await recall(clients[0], handles[0]);
    t.is(code, 'MESSAGE_NOT_FOUND');
    t.regex(String(text), /^RECALL_INVALID: the message was already delivered to queue [01] at offset \d+$/);
    t.deepEqual(
      await recall(clients[1], handles[595]),
      ['OK', 'OK', 'm0595'],
      'a retry across two failovers',
    );
  },
);

test.serial('delayed messages survive the deletion of the segment that they were stored in', async (t) => {
  t.timeout(300_000);
  const sets = ['commitLog.retention.maxBytes=3MiB', 'commitLog.retention.minSegments=1'];
  const cluster = await start(t, sets);
  const [client] = cluster.brokers.map(({ name }) => clientOf(t, cluster, name));
  if (client === undefined) throw new Error('no broker');
  const dueMs = Date.now() + 45_000;
  const ids = Array.from({ length: 50 }, (_, i) => `w${String(i).padStart(2, '0')}`);
  for (const id of ids) await send(client, { id, dueMs });
  const described = await flotilla([
    'topic',
    'describe',
    'later',
    '--namesrv',
    cluster.namesrvAddresses.join(','),
  ]);
  t.is(
    described.stdout.split('\n')[0],
    'later  DELAY  READ_WRITE  0 messages  50 waiting for delivery',
    described.stderr,
  );
  for (const { adminAddress } of cluster.brokers) {
    const gauge = async (): Promise<boolean> =>
      /^flotilla_delayed_messages 50$/m.test(await (await fetch(`http://${adminAddress}/metrics`)).text());
    await within(60_000, gauge, 'every broker counts the pending messages');
  }
  const body = Buffer.alloc(256 * 1024, 'x');
  // Delivered at once and never read: only their number matters.
  for (let i = 0; i < 32; i++) await send(client, { id: `filler${i}`, dueMs: 0, body });
  const floors = async (): Promise<number[]> =>
    Promise.all(
      cluster.brokers.map(async ({ clientAddress }) => {
        using admin = new AdminClient({ addresses: [clientAddress] });
        return (await admin.brokerStatus()).floorIndex;
      }),
    );
  await within(60_000, async () => (await floors()).every((floor) => floor > 52), 'the floor passed them');
  t.is(await pending(cluster), ids.length);
  t.true(Date.now() < dueMs, 'the floor passed while they waited');
  await cluster.kill(await cluster.leader());
  await eventually(90_000, async () => (await pending(cluster).catch(() => -1)) === 0, 'they are delivered');
  const leader = await cluster.leader();
  const address = cluster.brokers.find(({ name }) => name === leader)?.clientAddress ?? '';
  const shown = (await messagesAt(address)).filter(({ messageId }) => messageId.startsWith('w'));
  t.deepEqual(shown.map(({ messageId }) => messageId).toSorted(), ids);
});
