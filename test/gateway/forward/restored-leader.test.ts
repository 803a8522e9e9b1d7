import test from 'ava';
import { send } from '../../../src/gateway/operations/send.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeBroker, FakeView, groupInfo, sendOf, within } from './harness.ts';

test('an old hint does not hide a restored leader with a lower term', async (t) => {
  const [a, b] = [await FakeBroker.start('a'), await FakeBroker.start('b')];
  for (const broker of [a, b]) t.teardown(() => broker.kill());
  const view = new FakeView([groupInfo([a, b], a)]);
  await using router = view.router({});
  a.hint = { leader: 'b', term: 5 };
  b.leader = new FakeLeader();
  t.like(await router.call(send, sendOf('t', 'x'), within(20_000)), { kind: 'done' });
  view.set(groupInfo([a, b], b, { term: 5 }));
  a.leader = new FakeLeader();
  view.set(groupInfo([a], a, { term: 2 }));
  t.like(await router.call(send, sendOf('t', 'y'), within(20_000)), { kind: 'done' });
});
