import test from 'ava';
import type { SimNode } from './sim-node.ts';
import { World } from './world.ts';

function leading(): { world: World; a: SimNode } {
  const world = new World({ nodes: 3 });
  const a = world.elect('a');
  world.run(200);
  return { world, a };
}

function setIncomplete(world: World, id: string, incomplete = true): void {
  world.node(id).step({ kind: 'incomplete', incomplete });
  world.run(500);
}

test('S34 an incomplete leader transfers leadership to a complete voter', (t) => {
  const { world, a } = leading();
  setIncomplete(world, 'b');
  a.step({ kind: 'transfer', target: 'b' });
  t.like(a.transfers, [{ target: 'b', reason: 'incomplete' }]);
  setIncomplete(world, 'a');
  t.is(world.leader, world.node('c'));
});

for (const [incomplete, complete] of [
  ['b', 'c'],
  ['c', 'b'],
] as const)
  test(`S34 the incomplete voter ${incomplete} lets a complete voter win the election`, (t) => {
    const { world, a } = leading();
    setIncomplete(world, incomplete);
    a.crash();
    world.run(5000);
    t.is(world.leader, world.node(complete));
    t.false(world.node(incomplete).softs.includes('leader'));
  });

test('S34 a broker group keeps and elects a leader if all voters are incomplete', (t) => {
  const { world, a } = leading();
  for (const id of ['c', 'b', 'a']) setIncomplete(world, id);
  t.is(world.leader, a);
  a.crash();
  world.run(10_000);
  t.true(['b', 'c'].some((id) => world.node(id).status.role === 'leader'));
});

test('S34 a learner is promoted only when it is complete', (t) => {
  const { world, a } = leading();
  const { members, version } = a.status.config;
  const d = { id: 'd', role: 'learner', diskId: 'disk-d', address: undefined } as const;
  world.add('d');
  a.proposeConfig({ version: version + 1, members: [...members, d] });
  setIncomplete(world, 'd');
  const promoted = { version: version + 2, members: [...members, { ...d, role: 'voter' } as const] };
  t.like(a.proposeConfig(promoted), { reason: 'learnerBehind' });
  setIncomplete(world, 'd', false);
  t.true(a.proposeConfig(promoted).ok);
});
