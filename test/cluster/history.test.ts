import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import test from 'ava';
import { connect, type History } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { seriesOf } from '../../src/model/history.ts';
import { asset } from '../../src/proto/loader.ts';

function hasTraffic(history: History): boolean {
  return seriesOf(history, 'consumed')?.values.some((value) => value !== undefined && value > 0) === true;
}

test('history that nobody watched survives the leader, in the SDK, the CLI and the dashboard', async (t) => {
  await using cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 16 << 20 });
  await using flotilla = await connect({
    addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
  });
  const { admin } = flotilla;
  await admin.createTopic({ name: 'orders', queues: 2 });
  const consumer = flotilla.consumer('orders', { group: 'billing' });
  const running = consumer.run(() => undefined);
  while (!hasTraffic(await admin.history({ topic: 'orders' }))) {
    await flotilla.send('orders', 'an order');
    await sleep(200);
  }
  await consumer.close();
  await running;
  await t.throwsAsync(admin.history({ topic: 'order' }), { code: 'TOPIC_NOT_FOUND', message: /orders/ });
  await t.throwsAsync(admin.history({ group: 'nobody' }), { code: 'GROUP_NOT_FOUND' });
  await t.throwsAsync(admin.history({ sinceMs: 7_200_000 }), { code: 'INVALID_ARGUMENT' });

  const first = await cluster.leader();
  await cluster.kill(first);
  const second = await cluster.leader();
  const history = await admin.history({ group: 'billing' });
  t.true(hasTraffic(history));
  t.true(history.events.some(({ kind, text }) => kind === 'election' && text.startsWith(second)));

  const survivor = cluster.brokers.find(({ name }) => name === second);
  const args = ['cluster', 'history', '--topic', 'orders', '--namesrv', survivor?.clientAddress ?? ''];
  const { stdout } = await promisify(execFile)(process.execPath, [asset('dist/src/cli/main.js'), ...args]);
  t.regex(stdout, /^TIME +SENT\/S +CONSUMED\/S/);
  t.regex(stdout, new RegExp(`${second} became leader`));
  const page = async (): Promise<string> =>
    (await fetch(`http://${survivor?.adminAddress}/groups/billing`)).text();
  while (!(await page()).includes('id="chart-throughput"')) await sleep(200);
  t.regex(await page(), new RegExp(`${second} became leader`));
});
