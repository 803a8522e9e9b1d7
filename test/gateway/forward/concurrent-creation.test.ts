import test from 'ava';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { HostChoices } from '../../../src/store/leader/topics/host-choices.ts';
import { BrokerGroups } from './broker-groups.ts';
import { topic, within } from './harness.ts';

test('gateways with different views create a topic in the same broker group', async (t) => {
  const groups = await BrokerGroups.open(t, 'g0', 'g1');
  const topics = new Map([['other', topic('other')]]);
  const newer = groups.view.map((group) => (group.name === 'g0' ? { ...group, topics } : group));
  const gateways = [groups.gateway(t), groups.gateway(t, undefined, undefined, newer)];
  const calls = gateways.map(({ router }) => router.call(createTopic, topic('orders'), within(20_000)));
  t.like(await groups.complete(Promise.all(calls)), [{ kind: 'done' }, { kind: 'done' }]);
  const hosts = [...groups.worlds.values()].filter(({ store }) => store.state.topics.live.has('orders'));
  t.is(hosts.length, 1);
});

test('a choice of host lasts 10 seconds, and only while the host is a candidate', (t) => {
  let nowMs = 0;
  const choices = new HostChoices(() => nowMs);
  t.is(choices.choose('orders', ['g0', 'g1']), 'g0');
  t.is(choices.choose('orders', ['g1', 'g0']), 'g0');
  t.is(choices.choose('orders', ['g1', 'g2']), 'g1');
  nowMs = 10_000;
  t.is(choices.choose('orders', ['g2', 'g1']), 'g2');
});

test("one user's choices do not displace those of another", (t) => {
  const choices = new HostChoices(() => 0, 10);
  choices.choose('orders', ['g0', 'g1'], 'ann');
  for (let count = 0; count < 20; count++) choices.choose(`junk-${count}`, ['g0', 'g1'], 'bob');
  t.is(choices.choose('orders', ['g1', 'g0'], 'ann'), 'g0');
});
