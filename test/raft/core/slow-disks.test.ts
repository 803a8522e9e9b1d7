import test from 'ava';
import {
  toMillis,
  type CoreOptions,
  type Member,
  type Message,
  type NodeId,
} from '../../../src/raft/core/types.ts';
import type { SimNode } from './sim-node.ts';
import { boundGroup, World } from './world.ts';

const stepMs = 50;

/** A broker group whose disks work like the log writer: each sync covers the operations that were pending when it started. */
class Group {
  readonly world: World;
  /** The duration of a sync on each disk. Other disks are instant. */
  syncMs: Readonly<Record<NodeId, number>> = {};
  isLost: (message: Message) => boolean = () => false;
  readonly #syncs = new Map<NodeId, { readonly count: number; readonly startMs: number }>();
  #proposed = 0;

  constructor(ids: string, seed = 1, core: Partial<CoreOptions> = {}, drained?: NodeId) {
    const bound = boundGroup(ids.split(''));
    const members = bound.members.map((member): Member =>
      member.id === drained ? { ...member, mode: 'drained' } : member,
    );
    const config = { ...bound, members, format: 9 };
    this.world = new World({ nodes: ids.length, config, seed, core, autoSync: false });
    this.world.untilElected('a');
    this.run(500);
  }

  get elections(): number {
    return this.world.all.flatMap(({ softs }) => softs).filter((role) => role === 'leader').length - 1;
  }

  get commit(): number {
    return Math.max(...this.world.all.map(({ commit }) => commit));
  }

  slow(ids: string, ms: number): void {
    this.syncMs = { ...this.syncMs, ...Object.fromEntries(ids.split('').map((id) => [id, ms])) };
  }

  crash(id: NodeId, isNoticed: boolean): void {
    this.world.node(id).crash();
    this.#syncs.delete(id);
    for (const node of this.world.all) if (node.up && isNoticed) node.step({ kind: 'peerGone', peer: id });
  }

  /** Advances time while the leader proposes one entry after another, and returns how long it took for `isDone` to hold. */
  run(ms: number, isDone = () => false): number {
    const { world } = this;
    let passedMs = 0;
    for (; passedMs < ms && !isDone(); passedMs += stepMs) {
      world.now = toMillis(world.now + stepMs);
      const running = world.all.filter(({ up }) => up);
      for (const node of running) node.step({ kind: 'tick' });
      const { leader } = world;
      if (leader?.core.uncommitted === 0 && world.now % 100 < stepMs) leader.propose(this.#proposed++, 1);
      do for (const node of running) this.#sync(node);
      while (this.#deliver());
    }
    return passedMs;
  }

  /** Returns how long it takes to commit `count` entries that no broker has yet, or `limitMs`. */
  commitMs(count: number, limitMs: number): number {
    const target = Math.max(...this.world.all.map(({ log }) => log.length)) + count;
    return this.run(limitMs, () => this.commit >= target);
  }

  #deliver(): boolean {
    const { network } = this.world;
    network.splice(0, Infinity, ...network.filter((message) => !this.isLost(message)));
    return this.world.deliver();
  }

  #sync(node: SimNode): void {
    const { now } = this.world;
    while (node.disk.pending > 0) {
      const sync = this.#syncs.get(node.id) ?? { count: node.disk.pending, startMs: now };
      this.#syncs.set(node.id, sync);
      if (now - sync.startMs < (this.syncMs[node.id] ?? 0)) return;
      this.#syncs.delete(node.id);
      node.sync(sync.count);
    }
  }
}

const durations = [300, 800, 2500, 5000];

for (const [ids, slow, elections] of [
  ['a', 'a', 0],
  ['abc', 'abc', 0],
  ['abc', 'bc', 0],
  ['abc', 'b', 0],
  ['abc', 'ab', 1],
  ['abc', 'a', 1],
  ['abcde', 'abcde', 0],
  ['abcde', 'abcd', 1],
  ['abcde', 'ab', 1],
] as const) {
  test(`R16 voters ${ids} with slow disks on ${slow} keep committing, with ${elections} elections`, (t) => {
    for (const ms of durations) {
      const group = new Group(ids);
      group.slow(slow, ms);
      group.run(6 * ms + 3000);
      t.true(group.commitMs(5, 12 * ms) < 12 * ms, `${ms} ms`);
      t.is(group.elections, ms < 500 ? 0 : elections, `${ms} ms`);
      t.false(group.world.all.some(({ status }) => status.stalled));
    }
  });
}

test('R16 R62 a slow leader stays if the only faster voter is drained', (t) => {
  for (const ms of durations) {
    const group = new Group('abc', 1, {}, 'b');
    group.slow('ac', ms);
    group.run(6 * ms + 3000);
    t.true(group.commitMs(5, 12 * ms) < 12 * ms, `${ms} ms`);
    t.is(group.elections, 0, `${ms} ms`);
  }
});

for (const ids of ['abc', 'abcde'])
  for (const fast of ['', 'b'])
    test(`R81 voters ${ids} replace a dead leader although ${fast === '' ? 'every' : 'all but one'} disk is slow`, (t) => {
      for (const ms of durations)
        for (let seed = 1; seed <= 4; seed++) {
          const group = new Group(ids, seed);
          group.slow(ids, ms);
          group.run(2 * ms + 300 * seed);
          group.slow(fast, 0);
          group.crash('a', seed % 2 === 0);
          const limitMs = 8 * ms + 5000;
          t.true(group.commitMs(1, limitMs) < limitMs, `${ms} ms, seed ${seed}`);
          t.true(group.elections <= 1 + fast.length, `${ms} ms, seed ${seed}`);
          t.true((group.world.leader?.status.term ?? 0) <= 3 + fast.length, `${ms} ms, seed ${seed}`);
        }
    });

for (const ids of ['a', 'abc', 'abcde'])
  test(`R81 voters ${ids} elect one leader after a restart on slow disks`, (t) => {
    for (const ms of durations) {
      const group = new Group(ids);
      for (const id of ids) group.crash(id, false);
      group.slow(ids, ms);
      for (const node of group.world.all) node.restart();
      t.true(group.commitMs(3, 12 * ms + 3000) < 12 * ms + 3000, `${ms} ms`);
      t.is(group.elections, 1);
    }
  });

test('R81 a late vote does not count once the candidate has heard from a leader of its term', (t) => {
  const group = new Group('abc');
  const [b, c] = [group.world.node('b'), group.world.node('c')];
  group.crash('a', false);
  const late: Message[] = [];
  group.isLost = (m) =>
    m.kind === 'voteResp' ? late.push(m) > 0 : late.length > 0 || (m.kind === 'preVoteReq' && m.from === 'c');
  group.run(9000, () => late.length > 0 && b.status.role === 'preCandidate');
  const { term } = b.status;
  t.like(late, [{ from: c.id, term, granted: true }]);
  const from = { from: 'a', to: 'b', fromDiskId: 'disk-a', term, readId: 0, confirmed: undefined };
  group.world.hand({ kind: 'heartbeat', ...from, commit: b.status.commit, sentAt: group.world.now });
  for (const message of late) group.world.hand(message);
  t.like(b.status, { role: 'follower', leader: 'a' });
});

test('R16 a leader whose disk hangs hands over after two election timeouts, to the fast follower', (t) => {
  const group = new Group('abc');
  group.slow('a', Infinity);
  group.slow('b', 1500);
  t.true(group.run(9000, () => group.world.leader?.id === 'c') <= 2200 + 2 * 1500);
  const fast = new Group('abc');
  fast.slow('a', Infinity);
  t.true(fast.run(9000, () => fast.elections === 1) <= 2200);
});

test('R16 a leader without a better successor steps down after 10 s without a sync, and does not campaign', (t) => {
  const group = new Group('abc');
  const a = group.world.node('a');
  group.slow('abc', Infinity);
  group.run(9000);
  a.step({ kind: 'synced' });
  const ms = group.run(20_000, () => a.status.role !== 'leader');
  t.true(ms >= 10_000 && ms <= 10_100, `${ms}`);
  group.run(5000);
  t.is(a.softs.at(-1), 'follower');
  group.slow('abc', 0);
  t.true(group.commitMs(1, 5000) < 5000);
});

test('R16 the only voter keeps leading while its disk hangs', (t) => {
  const group = new Group('a');
  group.slow('a', Infinity);
  group.run(30_000);
  t.like(group.world.node('a').status, { role: 'leader', stalled: true });
  group.slow('a', 0);
  t.true(group.commitMs(1, 200) < 200);
});

test('R16 a preferred leader gets leadership back only when its disk is fast again', (t) => {
  const group = new Group('abc', 1, { preferredLeader: 'a' });
  group.slow('a', 600);
  group.run(40_000);
  t.is(group.elections, 1);
  group.slow('a', 0);
  t.true(group.run(15_000, () => group.world.leader?.id === 'a') < 15_000);
});

test('R48 a transfer allows for slow disks, and pending reads do not wait for them', (t) => {
  const group = new Group('abc');
  const a = group.world.node('a');
  group.slow('abc', 2500);
  group.run(8000);
  a.step({ kind: 'readIndex', token: 1 });
  group.run(stepMs);
  t.like(a.reads, [{ token: 1, ok: true }]);
  a.step({ kind: 'transfer', target: 'b' });
  t.true(group.run(20_000, () => group.world.leader?.id === 'b') < 20_000);
  t.deepEqual(a.transfers, [{ target: 'b', ok: true }]);
});
