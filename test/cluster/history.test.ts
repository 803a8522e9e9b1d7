import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { connect, type History } from '../../src/client/index.ts';
import { seriesOf } from '../../src/model/history.ts';
import { flotilla as cli, startFlotilla } from '../cli/flotilla.ts';
import { startInProcess, threeBrokers } from '../support/in-process-cluster.ts';
import { eventually, within } from '../support/wait.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

function hasTraffic(history: History): boolean {
  return seriesOf(history, 'consumed')?.values.some((value) => value !== undefined && value > 0) === true;
}

test('history that nobody watched survives the leader, and so does a live tail', async (t) => {
  t.timeout(300_000);
  await using cluster = await startInProcess({ brokers: 3, segmentBytes: 16 << 20, processes: threeBrokers });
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
  // The tail is given only the address of the broker that will be killed.
  const tail = startFlotilla(['message', 'tail', 'orders', '--text', 'tail-', '--last', '0'], {
    FLOTILLA_NAMESRV: cluster.brokers.find(({ name }) => name === first)?.clientAddress ?? '',
  });
  t.teardown(() => tail.kill());
  let [printed, notes] = ['', ''];
  tail.stdout.setEncoding('utf8').on('data', (chunk: string) => (printed += chunk));
  tail.stderr.setEncoding('utf8').on('data', (chunk: string) => (notes += chunk));
  await within(60_000, () => notes.includes('following'), 'the tail starts');
  const bodies = Array.from({ length: 20 }, (_, at) => `tail-${at}`);
  for (const [at, body] of bodies.entries()) {
    if (at === 5) await within(60_000, () => printed.includes('tail-4'), 'the tail follows the first leader');
    if (at === 10) await cluster.kill(first);
    await flotilla.send('orders', body);
  }
  await within(60_000, () => printed.includes('tail-19'), 'the tail follows the second leader');
  t.deepEqual(printed.match(/\S+$/gm)?.map(String), bodies);

  const second = await cluster.leader();
  const history = await admin.history({ group: 'billing' });
  t.true(hasTraffic(history));
  t.true(history.events.some(({ kind, text }) => kind === 'election' && text.startsWith(second)));

  const survivor = cluster.brokers.find(({ name }) => name === second);
  const args = ['cluster', 'history', '--topic', 'orders', '--namesrv', survivor?.clientAddress ?? ''];
  const { stdout } = await cli(args);
  t.regex(stdout, /^TIME +SENT\/S +CONSUMED\/S/);
  t.regex(stdout, new RegExp(`${second} became leader`));
  const page = async (): Promise<string> =>
    (await fetch(`http://${survivor?.adminAddress}/groups/billing`)).text();
  while (!(await page()).includes('id="chart-throughput"')) await sleep(200);
  t.regex(await page(), new RegExp(`${second} became leader`));
});

test('history adds up several broker groups, and marks the sum as partial without one', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await startTwoBrokerGroups(t, { processes: ['broker-1'] });
  const { admin } = flotilla;
  for (const [topic, brokerGroup, backlog] of [
    ['orders', 'g0', 3],
    ['refunds', 'g1', 4],
  ] as const) {
    await admin.createTopic({ name: topic, brokerGroups: [brokerGroup] });
    for (let sent = 0; sent < backlog; sent++) await flotilla.send(topic, 'unconsumed');
    await admin.resetGroup({ group: 'billing', topic, to: 'earliest', create: true });
  }
  const history = (...args: string[]) =>
    cli(['cluster', 'history', ...args], { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') });
  const hasLag = async (): Promise<boolean> =>
    seriesOf(await admin.history({ group: 'billing' }), 'lag')?.values.includes(7) === true;
  await eventually(120_000, hasLag, 'both broker groups have sampled the backlog');

  const csv = async (...args: string[]): Promise<string> => (await history(...args, '-o', 'csv')).stdout;
  const whole = await csv('--group', 'billing');
  t.regex(whole, /^time,sent\/s,consumed\/s,redelivered\/s,dead\/s,lag,lag s,send p99 ms,failed\/s,data\n/);
  t.regex(whole, /^[\d-]+T[\d:]+Z,[\d.]+,0,0,0,7,[\d.]+,[\d.]*,0,complete$/m);
  t.regex(await csv('--topic', 'refunds'), /,4,[\d.]+,[\d.]*,0,complete$/m);
  const { stdout } = await history('--group', 'billing', '--since', '20s', '--json');
  const json: unknown = JSON.parse(stdout);
  t.like(json, { timesMs: { length: 2 }, missing: { length: 0 } });
  for (const [name, lag] of Object.entries({ '': 7, refunds: 4, orders: 3 }))
    t.regex(
      JSON.stringify(json),
      new RegExp(`"measure":"lag","name":"${name}","values":\\[(null|\\d),${lag}\\]`),
    );

  await cluster.kill(cluster.brokers[1]?.name ?? '');
  const partial = await history('--group', 'billing', '-o', 'csv');
  t.regex(partial.stdout, /,3,[\d.]+,[\d.]*,0,partial$/m);
  t.notRegex(partial.stdout, /complete/);
  t.regex(partial.stderr, /, and no other broker reported the rates and lag of g1/);
  t.regex(
    await csv('--topic', 'orders'),
    /,3,[\d.]+,[\d.]*,0,complete$/m,
    'the other broker group does not matter',
  );
});
