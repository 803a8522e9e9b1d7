import test from 'ava';
import { toIndex } from '../../../src/raft/core/types.ts';
import { responseTo, oldWorld } from './drive.ts';
import { append, heartbeat, installFloor, rejected, voteReq } from './messages.ts';
import type { SimNode } from './sim-node.ts';
import { World } from './world.ts';

/** Crashes the node and rolls its disk back to when it held `entries`. */
function rollBack(node: SimNode, entries: number): void {
  node.crash();
  node.disk.entries.length = entries;
  node.restart();
}

/** b lags; a and c have committed entries 1 to 4. */
function committedByTwo(): { world: World; a: SimNode; b: SimNode; c: SimNode } {
  const world = new World({ nodes: 3 });
  const a = world.elect('a');
  world.run(300);
  world.isolate('b');
  for (const value of ['x', 'y', 'z']) a.propose(value);
  world.run(300);
  const [b, c] = [world.node('b'), world.node('c')];
  return { world, a, b, c };
}

test('S14 a member restored from an older disk copy catches up, even if its leader noticed no restart', (t) => {
  const { world, a, c } = committedByTwo();
  t.is(c.log.length, 4);
  rollBack(c, 1);
  world.run(500);
  t.is(world.leader, a);
  t.is(c.log.length, 4);
  t.is(c.commit, 4);
  t.like(c.status, { faulty: false, forgotten: { after: toIndex(1), upTo: toIndex(4) } });
});

test('S14 a member told of its lost entries votes for no candidate that lacks them, even after a restart', (t) => {
  const { world, a, b, c } = committedByTwo();
  rollBack(c, 1);
  const confirmation = heartbeat('a>c', a.status.term, 4, [4, a.status.term]);
  c.step({ kind: 'message', message: confirmation });
  c.sync();
  t.true(c.status.faulty);
  a.crash();
  c.crash();
  c.restart();
  t.true(c.status.faulty, 'it forgot that it had forgotten');
  world.heal();
  world.run(10_000);
  t.is(world.leader, undefined, 'a leader without committed entries');
  a.restart();
  world.run(10_000);
  t.truthy(world.leader);
  for (const { log } of [a, b, c]) t.true(log.length > 4);
  t.false(c.status.faulty);
});

test('S14 a member that lost its vote does not vote again in the term of the leader that reminds it', (t) => {
  const a = oldWorld({ forged: true, logs: { a: [1] } }).node('a');
  a.step({ kind: 'message', message: heartbeat('b>a', 2, 1, [3, 1]) });
  t.true(a.status.faulty);
  const sent = a.sent.length;
  a.step({ kind: 'message', message: voteReq('c>a', 2, { transfer: true }) });
  a.sync();
  t.deepEqual(
    a.sent.slice(sent).map((m) => m.kind === 'voteResp' && m.granted),
    [false],
  );
});

test('S14 a tail of another term does not count as the confirmed entries, and the claim survives its removal', (t) => {
  const a = oldWorld({ forged: true, logs: { a: [1, 2, 2, 2] }, terms: { a: 2 } }).node('a');
  a.step({ kind: 'message', message: heartbeat('b>a', 3, 1, [3, 3]) });
  t.true(a.status.faulty);
  a.step({ kind: 'message', message: append('b>a', 3, { prev: [1, 1], terms: [3], commit: 1 }) });
  a.sync();
  t.is(a.log.length, 2);
  a.crash();
  a.restart();
  t.true(a.status.faulty);
});

test('S14 the claim survives a floor below it', (t) => {
  const a = oldWorld({ forged: true, logs: { a: [1] } }).node('a');
  a.step({ kind: 'message', message: heartbeat('b>a', 2, 1, [5, 2]) });
  a.step({ kind: 'message', message: installFloor('b>a', 2, { floor: [3, 2], seedId: 1 }) });
  a.fetched();
  a.sync();
  a.crash();
  a.restart();
  t.like(a.status, { floor: toIndex(3), faulty: true });
});

test('S14 confirmed entries that are still present cause no claim', (t) => {
  const a = oldWorld({ forged: true, logs: { a: [1, 1, 2, 2] }, terms: { a: 2 } }).node('a');
  for (const confirmed of [
    [0, 0],
    [2, 1],
    [4, 2],
  ] as const)
    a.step({ kind: 'message', message: heartbeat('b>a', 2, 0, confirmed) });
  t.like(a.status, { faulty: false, forgotten: undefined, vote: undefined });
});

test('R0 a new disk has confirmed nothing, whatever was confirmed under its name', (t) => {
  const fresh = new World({ nodes: 3, forged: true }).add('a', 'disk-new');
  fresh.step({ kind: 'message', message: heartbeat('b>a', 2, 1, [3, 1]) });
  t.false(fresh.status.faulty);
});

test('S14 a copy taken before its disk joined the group is reminded too', (t) => {
  const fresh = new World({ nodes: 3, forged: true }).add('a');
  fresh.step({ kind: 'message', message: heartbeat('b>a', 2, 1, [3, 1]) });
  const refusal = responseTo(fresh, append('b>a', 2, { prev: [3, 1] }));
  t.true(refusal?.kind === 'appendResp' && !refusal.result.ok && refusal.result.lost);
});

test('S14 a leader reminds a member of the highest entry that it ever confirmed', (t) => {
  const { world, a } = committedByTwo();
  const { term } = a.status;
  a.step({ kind: 'message', message: rejected('c>a', term, { prev: 4, hint: [1, term], lost: true }) });
  t.is(a.status.peers.find(({ id }) => id === 'c')?.match, toIndex(1));
  world.isolate('c');
  a.sent.length = 0;
  world.run(100);
  const confirmation = a.sent.findLast((m) => m.kind === 'heartbeat' && m.to === 'c');
  t.like(confirmation, { confirmed: { index: toIndex(4), term, diskId: 'disk-c' } });
});
