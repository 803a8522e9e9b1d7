import test, { type ExecutionContext } from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { json, topic, type Flotilla } from '../../src/client/index.ts';
import { partOfQueue } from '../../src/model/placement.ts';
import { runProgram } from '../support/official/program.ts';
import { within } from '../support/wait.ts';
import type { ClientRun, ClientRunReport } from './official-run.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

const texts = Array.from({ length: 300 }, (_, at) => `message ${at}`);
const burstSize = 10;
const timeoutMs = 60_000;

/** Two broker groups of one broker each, which share the topic `clicks`. */
async function start(
  t: ExecutionContext,
  processes: readonly string[] = [],
): Promise<{ cluster: LocalCluster; flotilla: Flotilla }> {
  const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes });
  const { admin } = flotilla;
  const created = await admin.createTopic({ name: 'clicks', queues: 2, brokerGroups: 'all' });
  t.deepEqual(created.placement?.groups.toSorted(), ['g0', 'g1']);
  return { cluster, flotilla };
}

test.serial(
  'two broker groups share a topic: each message is stored once, though a leader is killed meanwhile',
  async (t) => {
    t.timeout(300_000);
    const { cluster, flotilla } = await start(t, ['broker-0']);
    const name = cluster.brokers[0]?.name ?? '';
    const parts = new Set<number | undefined>();
    for (let from = 0; from < texts.length; from += burstSize) {
      // Messages that are sent at the same time may be stored together.
      const sending = texts
        .slice(from, from + burstSize)
        .map((text) => flotilla.send('clicks', text, { timeoutMs }));
      if (from === 5 * burstSize) {
        await cluster.kill(name);
        cluster.restart(name);
      }
      for (const { place } of await Promise.all(sending)) parts.add(place && partOfQueue(place.queueId));
    }
    t.deepEqual([parts.size, parts.has(0), parts.has(1)], [2, true, true]);

    const read: string[] = [];
    for await (const message of flotilla.reader('clicks')) read.push(message.value.toString());
    t.deepEqual(read.toSorted(), texts.toSorted());
    await using consumer = flotilla.consumer('clicks', { group: 'counters' });
    const received = new Set<string>();
    while (received.size < texts.length)
      for (const message of await consumer.receive({ waitMs: 20_000 })) {
        received.add(message.value.toString());
        await message.ack();
      }
    const { queues } = await flotilla.admin.group('counters');
    t.deepEqual(
      queues.map(({ queueId, lag }) => [queueId, lag]),
      [0, 1, 1024, 1025].map((queueId) => [queueId, 0]),
    );
  },
);

test.serial('both broker groups of a MIXED topic deliver delayed and transactional messages', async (t) => {
  t.timeout(300_000);
  const { flotilla } = await start(t);
  await flotilla.admin.updateTopic({ name: 'clicks', type: 'MIXED' });
  const clicks = topic('clicks', json<string>());
  const transactions = flotilla.transactions(clicks, () => 'unknown');
  // With 30 messages of a kind, the chance that one broker group gets them all is 2 in a billion.
  const sent = texts.slice(0, 30).flatMap((text) => [`delayed ${text}`, `committed ${text}`]);
  await t.throwsAsync(transactions.run('rolled back', () => Promise.reject(new Error('failed'))));
  for (const text of sent)
    await (text.startsWith('delayed')
      ? flotilla.send(clicks, text, { delayMs: 500 })
      : transactions.run(text, () => Promise.resolve()));

  const received: string[] = [];
  const kindsByPart = new Set<string>();
  for await (const { value, queueId } of flotilla.reader(clicks, { follow: true })) {
    kindsByPart.add(`${value.split(' ')[0]} ${partOfQueue(queueId)}`);
    if (received.push(value) === sent.length) break;
  }
  t.deepEqual(received.toSorted(), sent.toSorted());
  t.deepEqual([...kindsByPart].toSorted(), ['committed 0', 'committed 1', 'delayed 0', 'delayed 1']);
});

test.serial('the other broker group stores sends in time when one group is lost', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await start(t, ['broker-1']);
  using admin = new AdminClient({ addresses: [cluster.brokers[0]?.clientAddress ?? ''] });
  await flotilla.send('clicks', 'before');
  await cluster.kill(cluster.brokers[1]?.name ?? '');
  const deadlineMs = performance.now() + 9000;
  // A send on a connection whose end has not been noticed yet may have been stored, so it must not be redirected.
  const isNoticed = async (): Promise<boolean> =>
    (await admin.clusterStatus()).groups.some(({ leader }) => leader === undefined);
  await within(9000, isNoticed, 'the surviving broker knows that the other group has no leader');
  const remainingMs = Math.floor(deadlineMs - performance.now());
  // Send each message separately, so that both groups own some. A possible retry would wait for 10 s.
  const sending = texts
    .slice(0, 20)
    .map((value) => flotilla.sendBatch('clicks', [{ value }], { timeoutMs: remainingMs }));
  const stored = (await Promise.all(sending)).flat();
  t.is(new Set(stored.map(({ place }) => place && partOfQueue(place.queueId))).size, 1);
});

test.serial('the unmodified client sends to both broker groups, and receives from them', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await start(t);
  for (const consumer of ['simple', 'push'] as const) {
    const task: ClientRun = {
      topic: 'clicks',
      sendTo: cluster.brokers[0]?.clientAddress ?? '',
      receiveFrom: cluster.namesrvAddresses[0] ?? '',
      consumer,
      total: 200,
      filter: { kind: 'tag', expression: '*' },
      wanted: '',
    };
    const program = new URL('official-run.js', import.meta.url);
    const received = await runProgram(t, { program, task }, (report: ClientRunReport, child) => {
      if (report.kind === 'sent') {
        t.like(report, { acknowledged: task.total, errors: [] });
        child.send('receive');
      }
      return report.kind === 'received';
    });
    t.like(received, { kind: 'received', lost: 0 });
  }
  const { queues } = await flotilla.admin.topic('clicks');
  const stored = [0, 1].map((part) =>
    queues.reduce((sum, queue) => sum + (partOfQueue(queue.queueId) === part ? queue.maxOffset : 0), 0),
  );
  t.is((stored[0] ?? 0) + (stored[1] ?? 0), 400);
  // Expect 200 each. The bound is 8 standard deviations, so chance does not exceed it.
  t.true(
    stored.every((count) => count > 120),
    stored.join(' '),
  );
});
