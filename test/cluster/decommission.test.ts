import test from 'ava';
import { dataFormats } from '../../src/model/data-formats.ts';
import { flotilla as run } from '../cli/flotilla.ts';
import { eventually, within } from '../support/wait.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

const delayMs = 45_000;

test('a broker group is decommissioned with a backlog and active consumers: each message arrives once', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  const { admin } = flotilla;
  const isNewest = async (): Promise<boolean> =>
    (await admin.cluster()).groups.every(({ format = 0 }) => format >= dataFormats.moves);
  await within(60_000, isNewest, 'both groups can be drained');
  const brokerGroups = ['g1'];
  await admin.createTopic({ name: 'orders', queues: 2, brokerGroups });
  await admin.createTopic({ name: 'reminders', queues: 2, type: 'DELAY', brokerGroups });

  const wanted = Array.from({ length: 40 }, (_, at) => `order ${at}`);
  const got: string[] = [];
  const signal = AbortSignal.timeout(280_000);
  await Promise.all(wanted.map((text) => flotilla.send('orders', text)));
  for (let at = 0; at < 40; at++) {
    await flotilla.send('reminders', `reminder ${at}`, { delayMs });
    wanted.push(`reminder ${at}`);
  }
  const withdrawn = await flotilla.send('reminders', 'withdrawn', { delayMs });

  const command = ['cluster', 'decommission', 'g1', '--namesrv', cluster.namesrvAddresses.join()];
  const plan = await run([...command, '--dry-run']);
  t.is(plan.code, 0, plan.stderr);
  t.regex(plan.stderr, /41 delayed messages to migrate/);
  const begun = await run([...command, '--yes', '--wait', '2s']);
  t.is(begun.code, 4, begun.stderr);
  t.regex(begun.stderr, /is not empty yet/);

  // The next leader resumes the migration.
  const leader = (await admin.cluster()).groups.find(({ name }) => name === 'g1')?.leader ?? '';
  await cluster.kill(leader);
  cluster.restart(leader);
  await flotilla.recall(withdrawn);
  for (const topic of ['orders', 'reminders']) {
    const consumer = flotilla.consumer(topic, { group: 'billing', signal });
    consumer.run(({ value }) => void got.push(String(value))).catch(() => undefined);
  }
  for (let at = 40; at < 60; at++) {
    await flotilla.send('orders', `order ${at}`);
    wanted.push(`order ${at}`);
  }
  const hasLeft = async (): Promise<boolean> =>
    (await admin.cluster()).groups.every(({ name }) => name !== 'g1');
  await eventually(180_000, hasLeft, 'the broker group has left');
  await within(
    60_000,
    () => got.length >= wanted.length,
    () => `got ${got.length} of ${wanted.length}`,
  );
  t.deepEqual(got.toSorted(), wanted.toSorted());
  t.deepEqual(await admin.health(), [], 'the broker group is not reported as missing');
  await flotilla.send('orders', 'afterwards');
  t.is((await admin.topic('orders')).config.name, 'orders', 'a topic can be described without it');
  const at = ['--namesrv', cluster.namesrvAddresses.join()];
  const shares = await run(['topic', 'update', 'orders', '--spread', 'g0', '--dry-run', ...at]);
  t.regex(shares.stdout, /^BROKER GROUP.*\ng0 .*\n$/, shares.stderr);
  t.like(await admin.createTopic({ name: 'orders', queues: 2, brokerGroups: ['g0'] }), { name: 'orders' });
});
