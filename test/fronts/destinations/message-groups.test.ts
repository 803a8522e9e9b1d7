import test from 'ava';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import { createTopic } from '../../../src/gateway/operations/topics.ts';
import { placed } from '../../../src/model/placement.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { plain } from '../../store/support.ts';
import { startFront, startGroups } from './cluster.ts';
import { numbered, valueOf, waitMs } from './support.ts';

test('groups keep their order and owner in a multi-group topic, although responses are lost', async (t) => {
  const groups = await startGroups(t, 'g0', 'g1');
  const { front, backend, faults } = startFront(t, groups);
  const app = await front.connect();
  valueOf(
    await backend.call(
      createTopic,
      { ...plain, placement: placed(['g0', 'g1'], 1) },
      detachedLimits(systemClock, waitMs),
    ),
  );
  const owner = await app.open(plain.name);
  const other = await (await startFront(t, groups).front.connect()).open(plain.name);
  const ids = numbered(10);
  const send = (text: string) =>
    app.send(plain.name, ...ids.map((messageGroup) => ({ body: Buffer.from(text), messageGroup })));
  await send('first');
  await owner.take(ids.length);
  for (const name of ['send', 'receive']) faults.loses.add(name);
  for (const text of numbered(20)) await send(text);
  t.deepEqual(await other.drain(), []);
  await owner.drain();
  for (const id of ids)
    t.deepEqual(
      owner.seen.messages.filter(({ messageGroup }) => messageGroup === id).map(({ body }) => String(body)),
      ['first', ...numbered(20)],
    );
  for (const { store } of groups.worlds.values())
    t.true(store.state.topics.get(plain.name)?.ends.some((end) => end > 0));
});

test('an ordinary queue refuses a JMSXGroupID before data format 7', async (t) => {
  const groups = await startGroups(t, 'g0');
  groups.world('g0').format = 6;
  const app = await startFront(t, groups).front.connect();
  t.deepEqual(await app.trySend('old', [{ messageGroup: 'a' }, 'plain']), ['UNSUPPORTED', 'done']);
});
