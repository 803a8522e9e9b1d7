import test from 'ava';
import { correctClock, restartWithClock } from '../../chaos/sim/faults/wrong-clocks.ts';
import { keepsTrueTime } from '../../chaos/sim/oracles/time.ts';
import { wallMsAt } from '../../chaos/sim/platform/sim-clock.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { copyThroughImage } from '../store/state-dump.ts';
import { plain } from '../store/support.ts';
import { Group } from './simulated-group.ts';

const yearMs = 365 * 86_400_000;
const directions = Object.entries({ ahead: yearMs, behind: -yearMs });

for (const [direction, errorMs] of directions)
  test.serial(
    `S52 a broker whose clock is ${direction} follows and leads with the time of its peers`,
    async (t) => {
      const group = await Group.start(t, { nodes: 3 });
      const { cluster } = group;
      await group.delay(15_000);
      const wrong = cluster.nodes.find((node) => node !== cluster.leader);
      assert(wrong !== undefined, 'there is no follower');
      restartWithClock(wrong, errorMs);
      await group.pass(3000);
      t.regex(wrong.replica?.time.problems[0] ?? '', new RegExp(`^its clock is .* ${direction}`));
      void group.leader.node.transferTo(wrong.id);
      await group.pass(3000);
      t.is(cluster.leader?.id, wrong.id);
      await group.send('a');
      const { lastTimestampMs, timeline } = group.leader.store.state;
      t.true(Math.abs(lastTimestampMs - wallMsAt(cluster.loop.now)) < 1000);
      t.true(timeline.isEmpty);
      t.is(Math.round(group.leader.time.skewMs / 1000), errorMs / 1000);
      t.is(group.delayed, 1);
      await group.pass(10_000);
      t.is(group.delayed, 0);
    },
  );

test.serial(
  'S52 after a cold start of two brokers, the one whose clock is ahead never sets the time',
  async (t) => {
    const group = await Group.start(t, { nodes: 2 });
    await group.delay(3_600_000);
    let hasLed = false;
    for (let round = 0; round < 10 && !hasLed; round++) {
      for (const node of group.cluster.nodes) restartWithClock(node, node.id === 'b0' ? yearMs : 0);
      await group.pass(5000);
      hasLed = group.cluster.leader?.id === 'b0';
    }
    t.true(hasLed);
    t.is(group.delayed, 1);
    t.true(group.leader.store.state.timeline.isEmpty);
  },
);

for (const [name, nodes, errorMs, restarts] of [
  ['one clock that was ahead, by a restart', 1, yearMs, true],
  ['one clock that was behind, by a restart', 1, -yearMs, true],
  ['three clocks that were ahead, by a step', 3, yearMs, false],
] as const)
  test.serial(`S50 delays, leases and retention follow the correction of ${name}`, async (t) => {
    const group = await Group.start(t, { nodes });
    const kept = { ...plain, name: 'kept', queues: 1, retentionMs: 60_000 };
    await group.call(({ topics }, reply) => topics.create(kept, reply));
    const deleted = (): number | undefined => group.leader.store.state.topics.get(kept.name)?.firstOffset(0);
    await group.send('before', kept.name);
    await group.receive();
    await group.restart(errorMs);
    await group.send('during', kept.name);
    await group.send('leased');
    t.is(await group.receive(), 1);
    for (const node of group.cluster.nodes) correctClock(node, restarts);
    await group.pass(5000);
    t.true(keepsTrueTime(group.cluster));
    t.deepEqual([group.leader.clockDoubt, group.leader.time.problems], [undefined, []]);
    await group.delay(10_000);
    await group.restart(0);
    t.deepEqual([group.delayed, await group.receive(), deleted()], [1, 0, 0]);
    await group.pass(10_000);
    t.deepEqual([group.delayed, await group.receive(), deleted()], [0, 1, 0]);
    await group.send('after', kept.name);
    await group.pass(50_000);
    t.is(deleted(), 2);
    const { store } = group.leader;
    t.deepEqual(copyThroughImage(store).timeline.encode(), store.state.timeline.encode());
  });

test.serial(
  'S50 before data format 7, delays follow the corrected clock, and the leader reports its store times',
  async (t) => {
    const group = await Group.start(t, { nodes: 3, upgradeAtMs: Infinity });
    await group.restart(yearMs);
    await group.restart(0);
    await group.delay(3000);
    t.is(group.delayed, 1);
    await group.pass(3000);
    t.is(group.delayed, 0);
    t.true(group.leader.store.state.timeline.isEmpty);
    t.deepEqual(group.leader.time.problems, [], 'a rolling upgrade waits for health before it finalizes');
    t.true(Math.abs(group.leader.time.storeTimeLeadMs - yearMs) < 20_000);
  },
);

test.serial('S52 brokers that resume from a suspension keep the true time', async (t) => {
  const group = await Group.start(t, { nodes: 3 });
  const { nodes, loop } = group.cluster;
  const suspendedMs = 60_000;
  for (const node of nodes) node.pause(suspendedMs + 1);
  await group.pass(suspendedMs);
  for (const { hardware } of nodes) hardware.suspendedUs += suspendedMs * 1000;
  for (const { replica } of nodes)
    t.deepEqual([replica?.time.clock.wallMs(), replica?.time.problems], [wallMsAt(loop.now), []]);
  await group.pass(5000);
  t.true(keepsTrueTime(group.cluster));
  t.true(group.leader.store.state.timeline.isEmpty);
});

test.serial('S52 a paused follower or leader is not mistaken for a wrong clock', async (t) => {
  const group = await Group.start(t, { nodes: 3 });
  const { nodes, leader } = group.cluster;
  for (const paused of [nodes.find((node) => node !== leader), leader]) {
    paused?.pause(20_000);
    await group.pass(19_900);
    for (let step = 0; step < 20; step++) {
      await group.pass(100);
      t.deepEqual(
        nodes.flatMap(({ replica }) => replica?.time.problems ?? []),
        [],
      );
    }
  }
  t.true(group.leader.store.state.timeline.isEmpty);
});
