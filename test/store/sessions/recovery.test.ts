import test from 'ava';
import { encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import { dumpState } from '../state-dump.ts';
import { sendOf, SessionWorld, topic, will } from './session-world.ts';

const subscriptions = Buffer.from('subscriptions');

/** Stores a connected session with a will, a disconnected one with a delayed will, a retained message, and two free slots. */
async function fill(s: SessionWorld): Promise<void> {
  const gone = await s.open('gone', { expiryMs: 0 });
  const online = await s.open('online', { will: will('online will') });
  const offline = await s.open('offline', { will: will('offline will', 30_000) });
  await s.step({ sends: [sendOf('old', 'removed'), sendOf('kept', 'config')] });
  await s.change(online.session, { position: 0, followsMark: true });
  await s.world.store.checkpoint(s.world.log.last);
  await s.step({ sends: [sendOf('removal', 'removed', true)], mark: 2 });
  await s.change(offline.session, { position: 1, fields: [subscriptions], close: 'publishWill' });
  await s.change(gone.session, { close: 'discardWill' });
}

const recoveries: Record<string, (s: SessionWorld) => Promise<void>> = {
  'a restart that replays the log after a checkpoint': () => Promise.resolve(),
  'a restart from a checkpoint alone': ({ world }) => world.store.checkpoint(world.log.last),
  'a rebuild from a state image': async ({ world: { store, log } }) => {
    store.prepare(Buffer.concat(encodeImage(store.state)), log.last);
    store.install(log.last);
    await store.checkpoint(log.last);
  },
};

for (const [title, prepare] of Object.entries(recoveries))
  test(`sessions, wills and retained messages survive ${title}`, async (t) => {
    await using s = await SessionWorld.open();
    await fill(s);
    const before = dumpState(s.world.store.state);
    await prepare(s);
    s.world.store = await s.world.reopened();
    t.is(dumpState(s.world.store.state), before);
    s.world.elect();
    t.deepEqual([s.retained('config'), s.retained('removed')], ['kept', undefined]);
    t.true(s.world.store.state.sessions.isPinned(topic));
    await s.pass(0);
    await s.pass(10_000);
    t.deepEqual([s.position('online'), s.retained('status')], [2, 'online will']);
    await s.pass(20_000);
    t.is(s.retained('status'), 'offline will');
    t.like(await s.open('offline'), {
      isResumed: true,
      session: { epoch: 4, position: 1, fields: [subscriptions] },
    });
  });

test('a checkpoint of many rows ignores the changes made while it is written', async (t) => {
  await using s = await SessionWorld.open();
  const names = Array.from({ length: 5000 }, (_, at) => `n/${at}`);
  await s.step({ sends: names.map((name) => sendOf(name, name)) });
  const { store, log } = s.world;
  const before = dumpState(store.state);
  const written = store.checkpoint(log.last);
  store.state.retained.removeTopic(topic);
  await written;
  s.world.store = await s.world.reopened();
  t.is(dumpState(s.world.store.state), before);
});
