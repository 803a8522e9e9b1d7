import test, { type ExecutionContext } from 'ava';
import { send } from '../../../src/gateway/operations/send.ts';
import { consume as consumeIn, lose } from '../../store/lost-objects.ts';
import { sendGroup } from '../../store/support.ts';
import { consume, moveTo } from './part-moves.ts';
import { orders, Scene } from './relocation-scene.ts';
import { openJoinedGroups, setMode } from './topic-groups.ts';

/** Defers b and c in g0, and checks that the move waits for their object. The consumer has left by the time it returns. */
async function moveWithDeferred(
  t: ExecutionContext,
  scene: Scene,
  leave?: () => Promise<void>,
): Promise<void> {
  const { source } = scene;
  await scene.call(send, sendGroup({ id: 'b' }, { id: 'c' }, { id: 'd' }));
  const lost = lose(source, [1, 3]);
  t.is(await consumeIn(source), 'ad');
  await leave?.();
  await scene.pass(3_600_000);
  await scene.round();
  t.regex(source.leader.relocationSource.problem, /missing/);
  t.false(source.leader.remains.isOver);
  lost.clear();
  await scene.round();
  t.deepEqual(await scene.bodies(orders.name, source), []);
}

test('S170 a topic moves only when its lost object returns, and then delivers the deferred range', async (t) => {
  const scene = await Scene.open(t);
  await moveWithDeferred(t, scene);
  t.deepEqual(scene.hosts(), ['g1']);
  t.is(await consumeIn(scene.target), 'bc');
});

test('S170 the part of a multi-group topic also waits, and keeps its deferred range', async (t) => {
  const scene = new Scene(await openJoinedGroups(t, orders, 'g0', 'g1'));
  await scene.call(send, sendGroup({ id: 'a' }));
  await moveWithDeferred(t, scene, async () => {
    await moveTo(scene, 'g1');
    await setMode(scene.groups, 'g0', 'leaving');
  });
  t.is(await consumeIn(scene.target), 'bc');
  t.deepEqual(await consume(scene, 'workers'), []);
});
