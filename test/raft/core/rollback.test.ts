import test from 'ava';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { isHigher, zeroCounter } from '../../../src/raft/core/disk-counter.ts';
import { counterSaveMs } from '../../../src/raft/core/rollback/counters.ts';
import type { GroupConfig, NodeId, StorageOp } from '../../../src/raft/core/types.ts';
import { expectMark } from '../../support/marks.ts';
import { oldWorld } from './drive.ts';
import { append, heartbeat, installFloor } from './messages.ts';
import type { SimNode } from './sim-node.ts';
import { boundGroup, World } from './world.ts';

/** Long enough for a new counter to reach every disk. */
const spreadMs = 3 * counterSaveMs;
const electionsMs = 10_000;

/** A broker group that `a` leads. It is `forged`, because the checker would report the losses that these tests cause. */
function group(ids: string, format: number = dataFormats.diskCounters) {
  const config: GroupConfig = { ...boundGroup(ids.split('')), format };
  const writes: StorageOp[] = [];
  const observe = (_id: NodeId, { storage }: { storage: readonly StorageOp[] }): void =>
    void writes.push(...storage.filter(({ kind }) => kind === 'counters'));
  const world = new World({ nodes: ids.length, config, forged: true, observe });
  world.checker.onLeader = () => undefined;
  world.checker.onSend = () => undefined;
  const a = world.elect('a');
  world.run(spreadMs);
  const send = (...values: string[]): void => {
    for (const value of values) world.leader?.propose(value);
    world.run(spreadMs);
  };
  return { world, a, writes, send };
}

/** Copies the node's disk, and returns a function that restarts the node on that copy. */
function snapshot(node: SimNode): () => void {
  const { term, vote, counters, config } = node.disk;
  const entries = [...node.disk.entries];
  return () => {
    node.crash();
    Object.assign(node.disk, { term, vote, counters, config, entries: [...entries] });
    node.restart();
  };
}

function restart(node: SimNode): void {
  node.crash();
  node.restart();
}

const has = ({ log }: SimNode, value: string): boolean => log.some((entry) => entry.value === value);

/** Only `a`, which is down, has the committed entry "x". `c` has lost it, and `b` has seen a newer state of the disk of `c`. */
function rolledBack({ recordsCommit } = { recordsCommit: true }) {
  const { world, a, send } = group('abc');
  const [b, c] = [world.node('b'), world.node('c')];
  const putBack = snapshot(c);
  send('seen');
  b.crash();
  a.propose('x');
  if (recordsCommit) world.run(spreadMs);
  else world.settle();
  a.crash();
  putBack();
  b.restart();
  world.run(electionsMs);
  return { world, a, b, c, send };
}

test('R78 a rolled-back voter elects nobody, even after restarts, until the leader returns', (t) => {
  const { world, a, b, c } = rolledBack();
  t.is(world.leader, undefined);
  t.is(c.status.rollback, 'waiting');
  for (let i = 0; i < 5; i++) {
    restart(c);
    t.is(c.status.rollback, 'waiting');
    restart(b);
    world.run(3000);
    t.is(world.leader, undefined);
  }
  a.restart();
  world.run(electionsMs);
  t.true([a, b, c].every((node) => has(node, 'x')));
  t.is(c.status.rollback, 'resolved');
  a.crash();
  world.run(electionsMs);
  t.truthy(world.leader, 'the broker that has caught up does not vote');
});

test('R77 a restart alone makes an earlier copy detectable, and a rolled-back disk cannot count up by itself', (t) => {
  const { world, a, send } = group('abc');
  const [b, c] = [world.node('b'), world.node('c')];
  const putBack = snapshot(c);
  restart(c);
  world.run(spreadMs);
  b.crash();
  send('x');
  a.crash();
  putBack();
  for (let i = 0; i < 10; i++) {
    world.run(2500);
    restart(c);
  }
  b.restart();
  world.run(electionsMs);
  t.is(world.leader, undefined);
});

test('R78 a rolled-back broker does not win, even with the longest log among the running voters', (t) => {
  const { world, a, send } = group('abc');
  const [b, c] = [world.node('b'), world.node('c')];
  const hand = world.hand.bind(world);
  world.hand = (message) => (message.kind === 'append' && message.to === 'b' ? undefined : hand(message));
  send('old');
  const putBack = snapshot(c);
  send('x');
  a.crash();
  putBack();
  world.run(electionsMs);
  t.true(c.log.length > b.log.length);
  t.is(world.leader, undefined);
});

test('R78 one witness among five voters is enough, even if it is not the candidate', (t) => {
  const { world, a, send } = group('abcde');
  const [b, c, d, e] = [world.node('b'), world.node('c'), world.node('d'), world.node('e')];
  b.crash();
  const putBack = snapshot(c);
  send('seen');
  d.crash();
  send('x');
  for (const node of [a, e]) node.crash();
  putBack();
  // The witness lacks "seen", so it grants its vote to b. It cannot reach c.
  d.disk.entries.length = b.disk.entries.length;
  for (const node of [b, d]) node.restart();
  world.cuts.add('d>c');
  t.throws(() => world.elect('b'), { message: /not elected/ });
});

test('R78 a rolled-back voter adopts the term of its lost counter, so a deposed leader cannot use it', (t) => {
  const { world, a, send } = group('abc');
  const c = world.node('c');
  const putBack = snapshot(c);
  world.isolate('a');
  const b = world.elect('b');
  send('x');
  const { term } = b.status;
  restart(b);
  putBack();
  world.run(2500);
  t.true(term > a.status.term);
  t.like(c.status, { term, rollback: 'waiting' });
});

test('R78 a rolled-back follower catches up with a running leader, and cannot take over before that', (t) => {
  const { world, a, send } = group('abc');
  const c = world.node('c');
  const putBack = snapshot(c);
  send('x');
  putBack();
  const hand = world.hand.bind(world);
  world.hand = (message) => (message.kind === 'append' ? undefined : hand(message));
  world.run(spreadMs);
  t.is(c.status.rollback, 'waiting');
  a.step({ kind: 'transfer', target: 'c' });
  t.like(a.transfers, [{ ok: false, reason: 'catchingUp' }]);
  world.hand = hand;
  world.run(spreadMs);
  t.is(c.status.rollback, 'resolved');
  t.true(has(c, 'x'));
});

test('R78 a follower that has lost no entry waits for the entries that the leader has', (t) => {
  const { world, a, send } = group('abc');
  const c = world.node('c');
  const putBack = snapshot(c);
  restart(c);
  world.run(spreadMs);
  const hand = world.hand.bind(world);
  world.hand = (message) => (message.kind === 'append' && message.to === 'c' ? undefined : hand(message));
  send('x');
  putBack();
  world.run(spreadMs);
  t.like(c.status, { rollback: 'waiting', faulty: false, leader: a.id });
});

test('R78 a group whose disks are all restored from snapshots of different times elects the most recent one', (t) => {
  const { world, send } = group('abc');
  const restores = world.all.map((node) => {
    send(`before ${node.id}`);
    return snapshot(node);
  });
  send('lost');
  for (const putBack of restores) putBack();
  world.run(electionsMs);
  t.true(world.all.every((node) => has(node, 'before c') && node.status.rollback !== 'waiting'));
});

test('R78 a forced recovery never waits', (t) => {
  const { world, b, c } = rolledBack();
  b.crash();
  t.is(c.recover(), undefined);
  world.run(100);
  t.is(world.leader, c);
  t.is(c.status.rollback, 'resolved');
});

test('R77 a power loss at any point of a counter write never looks like a rollback', (t) => {
  const { world, a } = group('abc');
  const c = world.node('c');
  a.propose('x');
  world.settle();
  // The disk of c completes no more writes, while its heartbeat responses continue.
  world.syncAll = () => [a, world.node('b')].some((node) => node.disk.pending > 0 && (node.sync(), true));
  const before = c.disk.counters?.own ?? zeroCounter;
  world.run(spreadMs);
  t.true(c.disk.pending > 0);
  restart(c);
  world.run(spreadMs);
  c.sync();
  t.is(c.status.rollback, undefined);
  t.true(isHigher(c.disk.counters?.own ?? zeroCounter, before));
});

test('R77 counters cost two writes per second under load, and none while idle, alone or in an older format', (t) => {
  const { world, a, writes } = group('abc');
  writes.length = 0;
  for (let i = 0; i < 200; i++) {
    a.propose(i);
    world.run(10);
  }
  t.true(writes.length >= 3 && writes.length <= 3 * (2000 / counterSaveMs), `${writes.length} writes`);
  world.run(2 * spreadMs);
  writes.length = 0;
  world.run(electionsMs);
  t.deepEqual(writes, []);
  for (const other of [group('a'), group('abc', dataFormats.diskCounters - 1)]) {
    other.send('x');
    t.deepEqual(other.writes, []);
    t.true(other.world.all.every(({ sent }) => sent.every(({ counters }) => counters === undefined)));
  }
});

test('R77 a routine write of the counters is not queued behind the first slow write', (t) => {
  const { world, a, writes } = group('abc');
  for (const value of ['x', 'y']) {
    a.propose(value);
    world.run(100);
  }
  a.propose('z');
  world.syncAll = () => false;
  writes.length = 0;
  world.run(2 * counterSaveMs);
  t.deepEqual(writes, []);
});

test('R77 a node that stops saves the counters that it has only in memory', (t) => {
  const { world, a } = group('abc');
  const b = world.node('b');
  a.propose('x');
  world.run(counterSaveMs - 100);
  const before = b.disk.counters;
  b.step({ kind: 'stopping' });
  b.sync();
  t.notDeepEqual(b.disk.counters?.known, before?.known);
});

test('R79 after an accepted rollback, the returning leader keeps its entries and stays idle', async (t) => {
  const { world, a, b, c, send } = rolledBack();
  c.step({ kind: 'rollbackAccepted' });
  world.run(electionsMs);
  send('y', 'z');
  t.true(has(b, 'y') && has(c, 'y'));
  const kept = [...a.log];
  a.restart();
  await expectMark(t, 'diverged', () => world.run(electionsMs));
  t.like(a.status, { diverged: true, leader: undefined });
  t.is(c.status.rollback, 'resolved');
  restart(a);
  a.sent.length = 0;
  world.run(electionsMs);
  t.deepEqual(a.sent, []);
  t.deepEqual(a.log, kept);
  t.is(a.recover(), undefined);
  t.false(a.status.diverged);
});

test('R79 a seed does not replace committed entries that the group has lost', (t) => {
  const { world, a, c, send } = rolledBack();
  c.step({ kind: 'rollbackAccepted' });
  world.run(electionsMs);
  send('y', 'z', 'w');
  world.leader?.advanceFloor();
  a.restart();
  world.run(electionsMs);
  t.true(a.status.diverged && has(a, 'x'));
});

/** Lets `b` and `c` elect another leader, which deletes its log, and then starts `a`. */
function returnAfterRetention({
  world,
  a,
  send,
}: Pick<ReturnType<typeof group>, 'world' | 'a' | 'send'>): void {
  send('y', 'z', 'w');
  restart(world.leader ?? a);
  world.run(electionsMs);
  send('v');
  world.leader?.advanceFloor();
  a.restart();
  world.run(electionsMs);
}

test('R79 a seed from a later leader does not replace lost entries, although that leader has deleted the fork', (t) => {
  const { world, a, send } = group('abc');
  world.node('b').crash();
  world.run(spreadMs);
  const putBack = snapshot(world.node('c'));
  send('x');
  a.crash();
  putBack();
  world.node('b').restart();
  world.run(electionsMs);
  returnAfterRetention({ world, a, send });
  t.true(a.status.diverged && has(a, 'x'));
});

test('R79 a seed replaces the uncommitted entries of a former leader after ordinary failovers', (t) => {
  const { world, a, send } = group('abc');
  send('x');
  world.isolate('a');
  send('uncommitted');
  a.crash();
  world.heal();
  world.run(electionsMs);
  returnAfterRetention({ world, a, send });
  t.false(a.status.diverged);
  t.true(has(a, 'v') && !has(a, 'uncommitted'));
});

test('R80 after an accepted rollback, the returning leader keeps entries whose commit it has not recorded', (t) => {
  for (const isSeeded of [false, true]) {
    const { world, a, b, c, send } = rolledBack({ recordsCommit: false });
    t.true((a.disk.counters?.committed.index ?? 0) < a.log.length);
    c.step({ kind: 'rollbackAccepted' });
    world.run(electionsMs);
    for (const node of [b, c]) restart(node);
    world.run(electionsMs);
    if (isSeeded) returnAfterRetention({ world, a, send });
    else a.restart();
    world.run(electionsMs);
    t.true(a.status.diverged && has(a, 'x'));
    t.false(b.status.diverged || c.status.diverged);
  }
});

test('R80 a broker that has a leader accepts no rollback, so a later failover is not taken for a loss', (t) => {
  const { world, a, send } = group('abc');
  const c = world.node('c');
  const putBack = snapshot(c);
  send('x');
  putBack();
  const hand = world.hand.bind(world);
  world.hand = (message) => (message.kind === 'append' ? undefined : hand(message));
  world.run(spreadMs);
  t.like(c.status, { rollback: 'waiting', leader: 'a' });
  c.step({ kind: 'rollbackAccepted' });
  world.hand = hand;
  world.run(spreadMs);
  world.isolate('a');
  send('uncommitted');
  a.crash();
  world.heal();
  world.run(electionsMs);
  a.restart();
  world.run(electionsMs);
  t.false(a.status.diverged || has(a, 'uncommitted'));
});

test('R80 a rolled-back voter that cannot campaign forgets a silent leader, so that its rollback can be accepted', (t) => {
  const { world, send } = group('abc');
  const c = world.node('c');
  const putBack = snapshot(c);
  send('x');
  putBack();
  const hand = world.hand.bind(world);
  world.hand = (message) => (message.kind === 'append' ? undefined : hand(message));
  world.run(spreadMs);
  world.isolate('a');
  world.run(electionsMs);
  t.like(c.status, { rollback: 'waiting', faulty: true, leader: undefined });
});

test('R80 neither an append nor a seed that overtakes the first heartbeat replaces entries', (t) => {
  const counters = { own: zeroCounter, known: [], acceptedTerm: 2, last: 3, termStart: 3 };
  const offer = installFloor('b>a', 4, { floor: [5, 4], seedId: 1 });
  const entries = append('b>a', 4, { prev: [2, 2], terms: [4] });
  const follower = (): SimNode => {
    const a = oldWorld({ forged: true, logs: { a: [1, 2, 2] } }).node('a');
    a.crash();
    a.disk.counters = group('abc').a.disk.counters;
    a.restart();
    return a;
  };
  const a = follower();
  const kept = [...a.log];
  for (const message of [entries, offer]) a.step({ kind: 'message', message });
  a.sync();
  t.deepEqual(a.log, kept);
  t.like(a.sent.slice(-2), [{ busy: true }, { kind: 'installFloorResp', ok: false }]);
  for (const message of [{ ...heartbeat('b>a', 4), counters }, entries]) a.step({ kind: 'message', message });
  t.true(a.status.diverged);

  // A leader without counters must not stall a follower that has them.
  const other = follower();
  for (const message of [entries, heartbeat('b>a', 4), entries]) other.step({ kind: 'message', message });
  other.sync();
  t.is(other.log.at(-1)?.term, entries.term);
});

test('R80 an accepted rollback protects neither the entries of later terms nor those of a log that lost the election', (t) => {
  const counters = { own: zeroCounter, known: [], acceptedTerm: 2, last: 3, termStart: 3 };
  const divergesWith = (log: number[], prev: readonly [number, number], terms: number[]): boolean => {
    const a = oldWorld({ forged: true, logs: { a: log } }).node('a');
    a.step({ kind: 'message', message: { ...heartbeat('b>a', 4), counters } });
    a.step({ kind: 'message', message: append('b>a', 4, { prev, terms }) });
    return a.status.diverged;
  };
  t.true(divergesWith([1, 2, 2], [2, 2], [4]));
  t.true(divergesWith([1, 2, 2], [1, 1], [2, 4]));
  t.false(divergesWith([1, 2], [2, 2], [4]));
  t.false(divergesWith([1, 2, 3], [2, 2], [4]));
  t.false(divergesWith([1, 1, 1], [1, 1], [2, 4]));
});

test('R79 a leader stays idle if voters that lost their votes have elected a second leader in its term', (t) => {
  const { world, send } = group('abc');
  const [a, b, c] = [world.node('a'), world.node('b'), world.node('c')];
  const putBack = snapshot(c);
  b.crash();
  restart(a);
  world.elect('a');
  send('x');
  const { term } = a.status;
  a.crash();
  putBack();
  b.restart();
  world.run(electionsMs);
  t.is(world.leader?.status.term, term);
  a.restart();
  world.run(spreadMs);
  t.true(a.status.diverged && has(a, 'x'));
});

test('R79 voters ignore a leader whose disk was rolled back to when it was the only voter', (t) => {
  const { members, version } = boundGroup(['a', 'b', 'c']);
  const withVoters = (count: number): GroupConfig => ({
    version: version + count - 1,
    format: dataFormats.diskCounters,
    members: members.map((member, i) => ({ ...member, role: i < count ? 'voter' : 'learner' })),
  });
  const world = new World({ nodes: 3, config: withVoters(1), forged: true });
  world.checker.onLeader = () => undefined;
  const a = world.elect('a');
  world.run(spreadMs);
  const putBack = snapshot(a);
  for (const count of [2, 3]) {
    t.true(a.proposeConfig(withVoters(count)).ok);
    world.run(spreadMs);
  }
  a.propose('x');
  world.run(spreadMs);
  putBack();
  world.run(electionsMs);
  t.deepEqual(
    world.all.map(({ status }) => status.diverged),
    [true, false, false],
  );
  t.true(world.leader !== undefined && has(world.leader, 'x'));
});

test('R79 a conflict with a committed entry is found below the floor, in a probe and in a seed offer', (t) => {
  const messages = [
    append('b>a', 3, { prev: [1, 3] }),
    append('b>a', 3, { prev: [3, 3] }),
    append('b>a', 3, { prev: [2, 1], terms: [3, 3, 3] }),
    installFloor('b>a', 3, { floor: [3, 3], seedId: 1 }),
    installFloor('b>a', 3, { floor: [9, 1], seedId: 1 }),
  ];
  for (const message of messages) {
    const a = oldWorld({ forged: true, logs: { a: [1, 1, 2, 2] } }).node('a');
    a.step({ kind: 'message', message: append('c>a', 2, { prev: [4, 2], commit: 4 }) });
    a.advanceFloor(2);
    a.step({ kind: 'message', message });
    t.like(a.status, { diverged: true, last: 4 });
  }
});
