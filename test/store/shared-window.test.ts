import { hash } from 'node:crypto';
import test from 'ava';
import { notInQueue, type SendResult } from '../../src/store/api.ts';
import { SharedWindow } from '../../src/store/messages/shared-window.ts';
import { applySessionCommand } from '../../src/store/sessions/session-state.ts';
import { findInIncarnation } from '../../src/store/topics/topic-incarnations.ts';
import { plain, sendGroup, World } from './support.ts';

const keyOf = (id: string | number): Buffer => hash('md5', String(id), 'buffer');

async function open(): Promise<World> {
  const world = await World.open({ dedupWindow: 16 });
  for (const name of ['quiet', 'busy'])
    await world.value((reply) => world.session.topics.create({ ...plain, name, queues: 1 }, reply));
  return world;
}

/** Returns the message's queue offset. */
async function send(world: World, topic: string, id: string): Promise<number | undefined> {
  const result = await world.value<SendResult>((reply) =>
    world.session.sends.send(sendGroup({ id, topic }), reply),
  );
  return result.queueOffsets[0];
}

async function flood(world: World, prefix: string): Promise<void> {
  for (let at = 0; at < 50; at++) await send(world, 'busy', `${prefix}${at}`);
}

test("a busy topic does not evict another topic's ids", async (t) => {
  await using world = await open();
  for (const id of 'ab') await send(world, 'quiet', id);
  await flood(world, 'x');
  world.elect();
  t.is(await send(world, 'quiet', 'b'), 1);
  t.is(await send(world, 'busy', 'x34'), 34, 'the busy topic has the whole window');
  t.is(await send(world, 'busy', 'x33'), 50);
});

test("a request's key outlasts its messages, but not its topic", async (t) => {
  await using world = await open();
  const { state } = world.store;
  const key = keyOf('commit');
  const isKnown = (): boolean => {
    const topic = state.topics.get('quiet');
    return topic !== undefined && findInIncarnation(state.ids, topic, { data: key, at: 0 }) >= 0;
  };
  await send(world, 'quiet', 'a');
  applySessionCommand(state, { kind: 'rememberKey', key }, 0);
  await flood(world, 'x');
  t.true(isKnown());
  await world.value((reply) => world.session.topics.delete('quiet', reply));
  await world.value((reply) => world.session.topics.create({ ...plain, name: 'quiet', queues: 1 }, reply));
  t.false(isKnown());
  await flood(world, 'y');
  t.false(isKnown());
  t.not(await send(world, 'quiet', 'a'), 0);
});

test("the other topics keep their newest ids at any rate of one topic's requests", (t) => {
  const ids = new SharedWindow(64);
  let count = 0;
  const request = (topic: string): number => {
    ids.push(keyOf(++count), 0, 0, count);
    ids.tagMessage(topic);
    ids.push(keyOf(-count), 0, notInQueue, 0);
    ids.tagKey('request');
    return count;
  };
  const others: number[] = [];
  for (const burst of [0, 1, 200, 2, 0, 15, 1, 3, 40, 0])
    for (let round = 0; round < 21; round++) {
      others.push(request(`topic${round % 5}`));
      for (let at = 0; at < burst; at++) request('busy');
      const newest = others.slice(-8);
      t.deepEqual(
        newest.map((id) => ids.queueOffsetAt(ids.find(keyOf(id), 0))),
        newest,
      );
    }
});
