import test from 'ava';
import { toMillis } from '../../../src/raft/core/types.ts';
import { responseTo, electByHand, granted, oldWorld } from './drive.ts';
import { append, heartbeatResp, voteReq } from './messages.ts';
import { World } from './world.ts';

test('R12 a follower in contact with its leader rejects candidates and keeps its term', (t) => {
  const world = new World({ nodes: 3 });
  const { term } = world.elect('b').status;
  const a = world.node('a');
  for (const pre of [true, false]) {
    const reply = responseTo(a, voteReq('c>a', term + 5, { pre }));
    granted(t, reply, false);
    t.is(reply?.term, term);
  }
  t.is(a.status.term, term);
  granted(t, responseTo(a, voteReq('b>a', term + 1, { pre: true })), true);
  granted(t, responseTo(a, voteReq('c>a', term + 5, { transfer: true })), true);
});

test('R12 a leader rejects candidates while it leads', (t) => {
  const a = new World({ nodes: 3 }).elect('a');
  granted(t, responseTo(a, voteReq('c>a', 50)), false);
  t.is(a.status.role, 'leader');
});

test('R13 a rejected append counts as leader contact', (t) => {
  const world = oldWorld();
  const a = world.node('a');
  responseTo(a, append('b>a', 1, { prev: [50, 1] }));
  t.is(a.status.leader, 'b');
  granted(t, responseTo(a, voteReq('c>a', 9)), false);
  world.now = toMillis(world.now + 900);
  responseTo(a, append('b>a', 1, { prev: [50, 1] }));
  world.now = toMillis(world.now + 900);
  granted(t, responseTo(a, voteReq('c>a', 9)), false);
});

test('R14 a node grants no vote for E after it starts', (t) => {
  const world = new World({ nodes: 3 });
  const a = world.node('a');
  granted(t, responseTo(a, voteReq('b>a', 1)), false);
  world.now = toMillis(world.now + 1000);
  granted(t, responseTo(a, voteReq('b>a', 1)), true);
});

test('R15 a leader without responses from a quorum steps down and stops sending', (t) => {
  const world = new World({ nodes: 5 });
  const a = world.elect('a');
  for (const id of ['c', 'd', 'e']) world.cuts.add(`${id}>a`);
  world.run(1300);
  t.true(a.status.role !== 'leader');
  a.sent.length = 0;
  a.step({ kind: 'tick' });
  t.false(a.sent.some((m) => m.kind === 'heartbeat' || m.kind === 'append'));
});

test('R15 one responding follower out of two makes a quorum', (t) => {
  const world = new World({ nodes: 3 });
  const a = world.elect('a');
  world.cuts.add('c>a');
  world.cuts.add('a>c');
  world.run(5000);
  t.is(a.status.role, 'leader');
});

test('R16 a leader whose disk hangs hands over', (t) => {
  const world = new World({ nodes: 3, autoSync: false });
  const a = electByHand(world);
  a.propose('never on our disk');
  for (let i = 0; i < 400 && a.status.role === 'leader'; i++) {
    world.now = toMillis(world.now + 10);
    for (const node of world.all) node.step({ kind: 'tick' });
    for (let j = 0; j < 5; j++) {
      world.deliver();
      world.node('b').sync();
      world.node('c').sync();
    }
  }
  t.not(a.status.role, 'leader');
  t.truthy(world.leader);
  t.not(world.leader, a);
});

test('R17 after a pause, queued messages are processed before an election starts', (t) => {
  const world = new World({ nodes: 3 });
  world.elect('b');
  world.run(300);
  const a = world.node('a');
  world.now = toMillis(world.now + 30_000);
  a.step({ kind: 'tick' });
  t.is(a.status.role, 'follower');
  world.now = toMillis(world.now + 150);
  a.step({ kind: 'tick' });
  t.is(a.status.role, 'follower');
});

test('R17 a paused leader processes queued messages before it checks its quorum', (t) => {
  const world = new World({ nodes: 3 });
  const a = world.elect('a');
  world.run(300);
  world.now = toMillis(world.now + 5000);
  a.step({ kind: 'tick' });
  t.is(a.status.role, 'leader');
  world.now = toMillis(world.now + 190);
  a.step({ kind: 'tick' });
  t.is(a.status.role, 'leader');
  world.now = toMillis(world.now + 20);
  a.step({ kind: 'tick' });
  t.is(a.status.role, 'follower');
});

test('R18 responses from non-members change nothing', (t) => {
  const a = new World({ nodes: 3 }).elect('a');
  const before = JSON.stringify(a.status);
  a.step({ kind: 'message', message: heartbeatResp('stranger>a', a.status.term) });
  t.is(JSON.stringify(a.status), before);
});

test('R19 every voter can lead, whoever led before', (t) => {
  const world = new World({ nodes: 5 });
  for (const id of ['c', 'a', 'e', 'b', 'd']) {
    const old = world.leader;
    if (old !== undefined) world.isolate(old.id);
    world.run(1500);
    world.heal();
    for (let i = 0; i < 100 && world.leader?.id !== id; i++) {
      world.leader?.step({ kind: 'transfer', target: id });
      world.run(100);
    }
    t.is(world.leader?.id, id);
  }
});

test('a dead process is replaced without waiting for the election timeout', (t) => {
  for (let seed = 1; seed <= 50; seed++) {
    const world = new World({ nodes: 3, seed });
    world.run(4000);
    const old = world.leader;
    t.truthy(old);
    if (old === undefined) return;
    old.crash();
    const survivors = world.all.filter((node) => node.up);
    survivors[0]?.step({ kind: 'peerGone', peer: old.id });
    world.run(100);
    t.is(world.leader, undefined);
    survivors[1]?.step({ kind: 'peerGone', peer: old.id });
    world.run(500);
    t.truthy(world.leader, `seed ${seed}`);
  }
});

test('R45 a refused connection does not end the read lease, because the leader may be behind a firewall', (t) => {
  for (const leaseReads of [false, true]) {
    const world = new World({ nodes: 3, core: { leaseReads } });
    const old = world.elect('a');
    world.run(300);
    world.isolate('a');
    for (const id of ['b', 'c']) world.node(id).step({ kind: 'peerGone', peer: 'a' });
    world.run(500);
    t.is(
      world.all.some((node) => node !== old && node.status.role === 'leader'),
      !leaseReads,
    );
    world.run(3000);
    t.true(
      world.all.some((node) => node !== old && node.status.role === 'leader'),
      'it ends by itself',
    );
  }
});
