import test from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { connect } from '../../src/client/connect/connect.ts';
import type { Flotilla } from '../../src/client/connect/flotilla.ts';
import { flotilla as run } from '../cli/flotilla.ts';
import { within } from '../support/wait.ts';
import { startSecondBrokerGroup } from './two-broker-groups.ts';

/** Sends a message that the consumer group `billing` moves to its dead letters. */
async function giveUp(flotilla: Flotilla, topic: string, text: string): Promise<void> {
  await flotilla.send(topic, text);
  await using consumer = flotilla.consumer(topic, { group: 'billing' });
  const [message] = await consumer.receive();
  await message?.reject();
}

test('dead letters come from both broker groups; if one is down, lists are partial and name it', async (t) => {
  t.timeout(300_000);
  const cluster = await LocalCluster.start({ brokers: 1, segmentBytes: 4 << 20 });
  t.teardown(async () => cluster.stop());
  const other = await startSecondBrokerGroup(t, cluster);
  await using flotilla = await connect({ addresses: cluster.namesrvAddresses });
  const { admin } = flotilla;
  for (const [at, name] of ['orders', 'payments'].entries()) {
    const isPresent = async (): Promise<boolean> => {
      const { groups } = await admin.cluster();
      const led = groups.filter(({ leader }) => leader !== undefined);
      return led.length === 2 && led.reduce((sum, { topics }) => sum + topics.size, 0) === at;
    };
    await within(60_000, isPresent, `both groups have a leader, and show ${at} topics`);
    await admin.createTopic({ name });
  }

  for (const name of ['orders', 'payments']) await giveUp(flotilla, name, `of ${name}`);
  const places = async (): Promise<readonly string[]> =>
    (await admin.deadLetters('billing')).map(({ brokerGroup }) => brokerGroup).toSorted();
  t.deepEqual(await places(), ['g0', 'g1']);
  const shown = async (): Promise<boolean> =>
    (await admin.cluster()).groups.every(({ topics }) => topics.has('%DLQ%billing'));
  await within(60_000, shown, 'the NameServer knows where the dead letters are');

  await using letters = flotilla.consumer('%DLQ%billing', { group: 'audit' });
  const got: string[] = [];
  const take = async (): Promise<void> => {
    for (const letter of await letters.receive({ waitMs: 20_000 })) {
      got.push(letter.value.toString());
      await letter.ack();
    }
  };
  while (got.length < 2) await take();
  t.deepEqual(got.toSorted(), ['of orders', 'of payments']);
  for (const name of ['payments', 'orders', 'payments']) {
    const taking = take();
    await giveUp(flotilla, name, `later of ${name}`);
    await taking;
    t.is(got.at(-1), `later of ${name}`);
  }

  await other.close();
  const missing = new Set<string>();
  const onMissing = (names: readonly string[]): void => names.forEach((name) => missing.add(name));
  const taking = take();
  await giveUp(flotilla, 'orders', 'last');
  await taking;
  t.is(got.at(-1), 'last');
  await giveUp(flotilla, 'orders', 'sent back');
  t.like(await admin.redrive({ group: 'billing', dryRun: true }), { problem: undefined, missing: ['g1'] });
  const known = await admin.topics({ onMissing });
  t.deepEqual(
    known.map(({ name }) => name),
    ['%DLQ%billing', 'orders'],
  );
  t.deepEqual([...missing], ['g1']);

  for (const { name } of [...cluster.namesrvs, ...cluster.brokers]) await cluster.kill(name);
  for (const { name } of [...cluster.namesrvs, ...cluster.brokers]) cluster.restart(name);
  await cluster.waitReady();
  missing.clear();
  const lists = async (): Promise<boolean> => (await admin.topics({ onMissing })).length === 2;
  await within(60_000, lists, 'the cluster is back');
  t.deepEqual([...missing], ['g1'], 'no running process has ever seen a broker of that group');
  const again = admin.createTopic({ name: 'payments' }, { timeoutMs: 2000 });
  await t.throwsAsync(again, { message: /g1/, code: 'NO_LEADER' });
  const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
  t.regex((await run(['cluster', 'health'], env)).stdout, /cluster forget g1/);
  t.regex((await run(['cluster', 'status'], env)).stderr, /broker group "g1" has no running brokers/);
  t.like(await run(['cluster', 'forget', 'g0', '--yes'], env), { code: 1 }, 'it runs');
  const lost = (name: string) => run(['cluster', 'decommission', name, '--lost', '--yes', '-o', 'name'], env);
  const broker = await lost('broker-0');
  t.is(broker.code, 2);
  t.regex(broker.stderr, /--lost applies only to broker groups.*cluster remove broker-0/);
  t.like(await lost('g0'), { code: 1 }, 'it runs');
  t.like(await lost('g1'), { code: 0, stdout: 'g1\n' });
  await admin.createTopic({ name: 'payments' });
  missing.clear();
  await admin.topics({ onMissing });
  t.deepEqual([...missing], []);
});
