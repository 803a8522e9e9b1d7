import test from 'ava';
import { keysOf, problemsOf, Scenario } from './scenario.ts';

for (const [what, data, withinMs] of [
  ['missing', undefined, 12_000],
  ['damaged', Buffer.from('damaged'), 42_000],
] as const)
  test.serial(`S91 the leader replaces a ${what} log object, base and queue file`, async (t) => {
    const scenario = await Scenario.withBacklog();
    const { bucket, leader } = scenario;
    await scenario.evict([leader]);
    const bases = keysOf(bucket, '/bases/');
    scenario.spoil(
      [
        ...keysOf(bucket, '/log/').slice(-2, -1),
        ...bases.slice(-1),
        ...keysOf(bucket, '/queues/').slice(1, 2),
      ],
      data,
    );
    t.not(await scenario.unreadable(leader), 0);
    t.true((await scenario.verify()).length >= 2);
    await scenario.pass(withinMs);
    t.deepEqual(await scenario.verify(), []);
    t.is(keysOf(bucket, '/bases/').length, bases.length);
    t.is(await scenario.unreadable(leader), 0);
  });

test.serial('the leader reports the objects that no replica can supply, until they are back', async (t) => {
  const scenario = await Scenario.withBacklog();
  const { bucket, leader } = scenario;
  await scenario.evict();
  const keys = [...keysOf(bucket, '/queues/'), ...keysOf(bucket, '/log/').slice(0, 1)];
  const saved = bucket.snapshot(() => true);
  scenario.spoil(keys);
  await scenario.until(() => problemsOf(leader).includes('needs attention'));
  t.regex(problemsOf(leader), /is missing, so the offsets \d+ to .*`flotilla group reset` \(and 1 more\)/);
  for (const key of keys) scenario.spoil([key], saved.read(key));
  await scenario.until(() => !problemsOf(leader).includes('needs attention'));
});
