import test, { type ExecutionContext } from 'ava';

import type { Router } from '../../../src/gateway/forward/router.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeBroker, FakeView, groupInfo, within } from './harness.ts';
import { changeAccess, readAccess } from '../../../src/gateway/operations/access.ts';

const sealedSecret = Buffer.from('sealed');
const alice = { user: 'alice', sealedSecret, administrator: true, enabled: false } as const;

/** Two broker groups, each with its leader. */
async function world(t: ExecutionContext): Promise<{ leaders: FakeLeader[]; router: Router }> {
  const [a, b] = [await FakeBroker.start('a'), await FakeBroker.start('b', { group: 'g1' })];
  const leaders = [(a.leader = new FakeLeader()), (b.leader = new FakeLeader())];
  const router = new FakeView([groupInfo([a], a), { ...groupInfo([b], b), name: 'g1' }]).router({});
  t.teardown(async () => {
    await router[Symbol.asyncDispose]();
    a.kill();
    b.kill();
  });
  return { leaders, router };
}

test('users and rules cross the stream to the leaders of all groups, and come back from one', async (t) => {
  const { leaders, router } = await world(t);
  t.like(await router.call(changeAccess, { kind: 'setUser', ...alice }, within(20_000)), { kind: 'done' });
  const key = { effect: 'deny', resource: 'group', match: 'prefix', name: 'g-' } as const;
  const rule = { ...key, actions: ['sub'] } as const;
  t.like(await router.call(changeAccess, { kind: 'setRule', user: 'alice', rule }, within(20_000)), {
    kind: 'done',
  });
  const { user: name, ...rest } = alice;
  const user = { name, ...rest, rules: [rule] };
  for (const { access } of leaders) t.deepEqual([...access.users.values()], [user]);
  const read = await router.call(readAccess, '', within(20_000));
  const digest = leaders[0]?.access.digest ?? '';
  t.deepEqual(read, { kind: 'done', value: { digest, users: [user] } });
  const again = await router.call(readAccess, digest, within(20_000));
  t.deepEqual(again, { kind: 'done', value: { digest, users: undefined } });
  await router.call(changeAccess, { kind: 'deleteRule', user: 'alice', rule: key }, within(20_000));
  for (const { access } of leaders) t.deepEqual(access.users.get('alice')?.rules, []);
  await router.call(changeAccess, { kind: 'deleteUser', user: 'alice' }, within(20_000));
  for (const { access } of leaders) t.is(access.users.size, 0);
});

test('a change that all groups refuse is refused; one that only some refuse is unknown', async (t) => {
  const { leaders, router } = await world(t);
  const rule = { effect: 'allow', resource: 'topic', match: 'exact', name: 'orders', actions: [] } as const;
  const setRule = { kind: 'setRule', user: 'alice', rule } as const;
  t.like(await router.call(changeAccess, setRule, within(20_000)), {
    kind: 'refused',
    code: 'USER_NOT_FOUND',
  });
  leaders[1]?.access.apply({ kind: 'setUser', ...alice });
  t.like(await router.call(changeAccess, setRule, within(20_000)), { kind: 'unknown' });
});
