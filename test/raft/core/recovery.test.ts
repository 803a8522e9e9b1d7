import test from 'ava';
import { expectMark } from '../../support/marks.ts';
import { abc, change, leading, learner, voter, withLearner } from './group.ts';
import type { SimNode } from './sim-node.ts';
import { boundGroup, World } from './world.ts';

/** Group a, b, c with some committed entries, of which only `c` is left. */
function onlyC(): { world: World; a: SimNode; b: SimNode; c: SimNode } {
  const { world, a } = leading();
  for (const value of ['x', 'y', 'z']) a.propose(value);
  world.run(300);
  const [b, c] = [world.node('b'), world.node('c')];
  a.crash();
  b.crash();
  world.run(2000);
  return { world, a, b, c };
}

test.serial('R61 a survivor recovers alone with its whole log, and the group grows again', async (t) => {
  const { world, c } = onlyC();
  t.is(world.leader, undefined);
  const before = c.log.map(({ value }) => value);
  await expectMark(t, 'recovered', () => t.is(c.recover(), undefined));
  world.run(100);
  t.is(world.leader, c);
  t.deepEqual(
    c.log.slice(0, before.length).map(({ value }) => value),
    before,
  );
  t.true(c.propose('more').ok);
  world.run(100);
  t.is(c.commit, c.log.length);
  const d = world.add('d');
  t.is(change(c, [voter('c'), learner('d')]), 'ok');
  world.run(500);
  t.is(change(c, [voter('c'), voter('d')]), 'ok');
  world.run(500);
  t.is(d.commit, c.log.length);
  d.crash();
  d.restart();
  world.run(3000);
  t.like(
    d.status,
    { outdated: false, commit: c.status.commit },
    'its disk records which cluster it belongs to',
  );
});

test.serial(
  'R61 returning members stay excluded and keep their logs, even if they are a majority',
  async (t) => {
    const { world, a, b, c } = onlyC();
    t.is(c.recover(), undefined);
    world.run(100);
    const held = a.log.length;
    for (const node of [a, b]) node.restart();
    await expectMark(t, 'outdated', () => world.run(5000));
    t.is(world.leader, c);
    t.true(c.propose('more').ok);
    world.run(200);
    t.is(c.commit, c.log.length);
    for (const node of [a, b]) {
      t.like(node.status, { outdated: true, removed: true, role: 'follower' }, node.id);
      t.is(node.recover(), 'outdated');
      t.true(node.status.term < c.status.term, 'it learns no term of the new epoch');
      t.deepEqual([node.log.length, node.truncations], [held, 0]);
    }
    t.like(c.status, { outdated: false, role: 'leader' });
  },
);

test('R61 a lost majority that ran its own group yields on first contact with the survivor', (t) => {
  const world = new World({ nodes: 3, config: boundGroup(['a', 'b', 'c']), forged: true });
  const a = world.elect('a');
  const [b, c] = [world.node('b'), world.node('c')];
  a.propose('x');
  world.run(300);
  world.isolate('c');
  world.run(2000);
  t.is(c.recover(), undefined);
  c.propose('of c');
  for (let i = 0; i < 5; i++) a.propose(`of a ${i}`);
  world.run(500);
  t.is(c.propose('of c').ok, true);
  t.is(a.status.role, 'leader');
  t.is(a.commit, a.log.length, 'a majority that cannot reach the survivor keeps running');
  const log = [...c.log];
  world.heal();
  world.run(5000);
  t.is(world.leader, c);
  t.deepEqual(c.log.slice(0, log.length), log);
  t.true(a.status.outdated && b.status.outdated);
});

test('R61 a learner that is the only survivor becomes the voter', (t) => {
  const { world, a, d } = withLearner();
  world.run(500);
  t.is(d.commit, a.commit);
  for (const id of ['a', 'b', 'c']) world.node(id).crash();
  world.run(2000);
  t.is(d.recover(), undefined);
  world.run(100);
  t.is(world.leader, d);
  t.deepEqual(d.status.config.members, [voter('d')]);
});

test('R61 recovery is refused on a node that has a leader, is not a member, or lacks acknowledged entries', (t) => {
  const { world, a } = leading();
  t.is(a.recover(), 'leaderHeard');
  t.is(world.node('b').recover(), 'leaderHeard');
  const d = world.add('d');
  world.run(2000);
  t.is(d.recover(), 'notMember');
  const damaged = new World({ nodes: 3, logs: { a: [1] }, faulty: { a: [3, 1] } });
  damaged.isolate('a');
  damaged.run(3000);
  t.is(damaged.node('a').recover(), 'damaged');
  t.is(damaged.node('a').log.length, 1);
});

test('R61 a recovery that a crash interrupts can be retried', (t) => {
  for (let written = 0; written <= 3; written++) {
    const { world, c } = onlyC();
    const held = c.log.length;
    t.is(c.recover(), undefined);
    c.crash(written);
    c.restart();
    world.run(3000);
    if (world.leader === undefined) t.is(c.recover(), undefined, `${written} writes`);
    world.run(300);
    t.is(world.leader, c, `${written} writes`);
    t.deepEqual(c.status.config.members, [voter('c')]);
    t.true(c.log.length > held);
  }
});

/** Five members replicate over flapping links, and then three are lost permanently. */
function survivors(seed: number): { world: World; left: readonly SimNode[] } {
  const world = new World({ nodes: 5, seed, config: boundGroup(['a', 'b', 'c', 'd', 'e']) });
  const { random } = world;
  const ids = [...world.nodes.keys()];
  for (let turn = 0; turn < 40; turn++) {
    if (random.chance(0.3)) world.heal();
    else world.cuts.add(`${random.pick(ids)}>${random.pick(ids)}`);
    world.leader?.propose(turn);
    world.run(random.below(500));
  }
  const lost = ids.toSorted(() => random.below(3) - 1).slice(0, 3);
  for (const id of lost) world.node(id).crash();
  return { world, left: world.all.filter(({ up }) => up) };
}

test('R61 the survivor with the highest last term, then the longest log, has all that any survivor has committed', (t) => {
  for (let seed = 1; seed <= 40; seed++) {
    const { world, left } = survivors(seed);
    const [best, other] = left.toSorted(
      (x, y) => y.status.lastTerm - x.status.lastTerm || y.status.last - x.status.last,
    );
    if (best === undefined || other === undefined) throw new Error('two are left');
    const committed = other.log.slice(0, other.commit).map(({ chain }) => chain);
    t.deepEqual(
      best.log.slice(0, committed.length).map(({ chain }) => chain),
      committed,
      `seed ${seed}`,
    );
    world.run(3000);
    // Entries that only the lost members had are discarded.
    world.checker.committed.length = Math.min(world.checker.committed.length, best.log.length);
    t.is(best.recover(), undefined, `seed ${seed}`);
    world.heal();
    for (const node of world.all) if (!node.up) node.restart();
    world.run(5000);
    t.is(world.leader, best, `seed ${seed}`);
    t.true(best.propose('last').ok);
    world.run(200);
    t.is(best.commit, best.log.length);
    t.deepEqual(
      world.all.filter((node) => !node.status.outdated),
      [best],
      `seed ${seed}`,
    );
  }
});

test('R61 the other members are removed one by one, as every release expects', (t) => {
  const { c } = onlyC();
  t.is(c.recover(), undefined);
  const configs = c.log.flatMap(({ config }) => config ?? []);
  t.deepEqual(
    configs.map(({ members }) => members.map(({ id }) => id).join('')),
    ['cb', 'c'],
  );
  t.is(abc.length - 1, configs.length);
});
