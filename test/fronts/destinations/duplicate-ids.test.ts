import test from 'ava';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { placed } from '../../../src/model/placement.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { plain } from '../../store/support.ts';
import { startFront, startGroups } from './cluster.ts';
import { numbered, valueOf, waitMs } from './support.ts';

test('duplicate ids are detected across brokers, elections and broker groups, in any order', async (t) => {
  const groups = await startGroups(t, 'g0', 'g1');
  const [first, second] = [startFront(t, groups), startFront(t, groups)];
  const config = { ...plain, placement: placed(['g0', 'g1'], 1) };
  valueOf(await first.backend.call(createTopic, config, detachedLimits(systemClock, waitMs)));
  const drafts = numbered(10).map((duplicateId) => ({ duplicateId, body: Buffer.from(duplicateId) }));
  await (await first.front.connect()).send('orders', ...drafts);
  for (const world of groups.worlds.values()) world.elect();
  const app = await second.front.connect();
  for (const from of drafts.keys()) await app.send('orders', ...drafts.slice(from));
  t.deepEqual((await app.browse('orders')).sort(), numbered(10));
});
