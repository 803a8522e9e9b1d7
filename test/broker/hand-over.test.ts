import test from 'ava';
import { handOver } from '../../src/broker/members/hand-over.ts';
import type { Member } from '../../src/raft/core/types.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { FakeNode } from './fake-node.ts';

const members: readonly Member[] = [
  { id: 'a', role: 'voter', diskId: 'a', address: undefined },
  { id: 'b', role: 'voter', diskId: 'b', address: undefined },
  { id: 'c', role: 'voter', diskId: 'c', address: undefined },
  { id: 'd', role: 'learner', diskId: 'd', address: undefined },
];
const limitMs = 2000;

function setUp(down: readonly string[] = []) {
  const clock = new FakeClock();
  const node = new FakeNode(members);
  node.matches = { b: 7, c: 9, d: 10 };
  const transport = { reachable: (peer: string) => !down.includes(peer) };
  return { clock, node, run: async () => handOver({ clock, node, transport, self: 'a' }, limitMs) };
}

test('R52 leadership goes to the reachable voter with the longest log', async (t) => {
  for (const { down, target } of [
    { down: [], target: 'c' },
    { down: ['c'], target: 'b' },
  ]) {
    const { clock, node, run } = setUp(down);
    const moved = run();
    t.deepEqual(node.transfers, [target]);
    clock.advance(limitMs - 1);
    node.become('follower', target);
    t.true(await moved);
    t.is(clock.pending, 0, 'the limit is lifted');
  }
});

test('a drained voter is tried last', async (t) => {
  const { node, run } = setUp();
  node.config = {
    version: 1,
    members: members.map((member) => (member.id === 'c' ? { ...member, mode: 'drained' } : member)),
  };
  node.transferFailures = { b: 'busy' };
  const moved = run();
  await new Promise(setImmediate);
  t.deepEqual(node.transfers, ['b', 'c']);
  node.become('follower', 'c');
  t.true(await moved);
});

test('the wait for a target that never takes over ends at the timeout', async (t) => {
  const { clock, run } = setUp();
  let result: boolean | undefined;
  const moved = run().then((value) => (result = value));
  clock.advance(limitMs - 1);
  await Promise.resolve();
  t.is(result, undefined);
  clock.advance(1);
  t.false(await moved);
});

test('a target that refuses is skipped', async (t) => {
  const { clock, node, run } = setUp();
  node.transferFailures = { c: 'busy' };
  const moved = run();
  await Promise.resolve();
  await new Promise(setImmediate);
  t.deepEqual(node.transfers, ['c', 'b']);
  node.become('follower', 'b');
  t.true(await moved);
  t.is(clock.pending, 0);
});

test('stopping the node ends the wait', async (t) => {
  const { clock, node, run } = setUp();
  const moved = run();
  node.close();
  t.false(await moved);
  t.is(clock.pending, 0);
});

test('no transfer happens without leadership or without a reachable voter', async (t) => {
  const follower = setUp();
  follower.node.become('follower', 'b');
  t.true(await follower.run());
  t.deepEqual(follower.node.transfers, []);
  const alone = setUp(['b', 'c']);
  t.false(await alone.run());
  t.deepEqual(alone.node.transfers, []);
});
