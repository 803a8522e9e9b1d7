import test from 'ava';
import { flotilla as run } from '../cli/flotilla.ts';
import { wordsOf } from '../dashboard/support.ts';
import { within } from '../support/wait.ts';
import { startTwoBrokerGroups } from './two-broker-groups.ts';

test('an operator discards dead letters, purges a backlog and deletes the consumer group', async (t) => {
  t.timeout(300_000);
  const { cluster, flotilla } = await startTwoBrokerGroups(t);
  const { admin } = flotilla;
  const group = 'billing';
  const origin = `http://${cluster.brokers[0]?.adminAddress}`;
  const get = async (path: string) => (await fetch(origin + path)).text();
  const shows = (path: string, text: RegExp) =>
    within(90_000, async () => text.test(wordsOf(await get(path))), `${path} shows ${text.source}`);
  const post = async (action: string, form: Record<string, string> = {}) => {
    const body = new URLSearchParams({ name: group, ...form });
    const request = { method: 'POST', body, headers: { origin }, redirect: 'manual' } as const;
    return (await fetch(`${origin}/groups/${group}/${action}`, request)).status;
  };
  const cli = (...args: string[]) => run([...args, '--namesrv', cluster.namesrvAddresses.join(',')]);
  const pending = async () =>
    (await admin.readDeadLetters({ group })).letters.map(({ position }) => position).toSorted();
  const fail = async (topic: string) => {
    await flotilla.send(topic, 'poison');
    await using consumer = flotilla.consumer(topic, { group });
    for await (const message of consumer) {
      await message.reject();
      break;
    }
  };
  const previewDiscard = async () => ({
    queues: /name="queues" value="([^"]+)"/.exec(await get('/groups/billing/discard'))?.[1] ?? '',
  });
  await admin.createTopic({ name: 'orders', brokerGroups: ['g0'] });
  await admin.createTopic({ name: 'refunds', brokerGroups: ['g1'] });
  await admin.createTopic({ name: 'clicks', brokerGroups: 'all' });

  for (const topic of ['orders', 'refunds', 'refunds']) await fail(topic);
  const first = await previewDiscard();
  await fail('orders');
  for (const action of ['discard', 'purge', 'delete'])
    t.is(await post(action, { ...first, name: 'other' }), 409);
  t.is(await post('discard', first), 303);
  t.deepEqual(await pending(), ['g0:0:1'], 'a dead letter that arrived after the preview stays');
  const second = await previewDiscard();
  await fail('orders');
  await admin.redriveOne({ group, position: 'g0:0:2' });
  t.is(await post('discard', second), 409, 'the redriven dead letter must not become pending again');
  t.regex((await cli('dlq', 'discard', group, '--yes')).stdout, /discarded +1/);
  t.is(await post('discard', first), 303);
  t.is(await admin.discardDeadLetters(group), 0, 'an old form restores nothing');
  await t.throwsAsync(admin.discardDeadLetters('biling'), { code: 'GROUP_NOT_FOUND' });

  for (const name of [group, 'audit'])
    await admin.resetGroup({ group: name, topic: 'clicks', to: 'earliest', create: true });
  for (let sent = 0; sent < 20; sent++) await flotilla.send('clicks', 'click');
  await shows('/groups/billing/purge', /will skip 21 messages/);
  await t.throwsAsync(admin.purgeGroup({ group, topic: 'click' }), { code: 'GROUP_NOT_FOUND' });
  t.is(await post('purge?topic=orders'), 303);
  t.regex((await cli('group', 'purge', group, '--yes')).stderr, /purged 20 messages/);
  t.like(await admin.groups(), [
    { group: 'audit', lag: 20 },
    { group, lag: 0 },
  ]);

  await shows('/groups', /billing 0 0 .* no consumers/);
  await shows('/groups/billing', /No consumers, no backlog/);
  await shows('/topics', /^(?!.*%DLQ%).*Show 1 internal topic/);
  await shows('/topics?internal=show', /%DLQ%billing/);
  t.is(await post('pause'), 303);
  await shows('/groups', /billing 0 0 .* paused/);
  t.is(await post('resume'), 303);
  t.falsy((await admin.group(group)).settings.paused);
  t.is(await post('delete'), 303);
  await shows('/groups', /^(?!.*billing).*audit/);
});
