import test, { type ExecutionContext } from 'ava';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { archiveUnavailable } from '../../src/model/backup/archive.ts';
import { defaultGroupSettings } from '../../src/model/groups.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import type { Delivery, ReadMessagesResult, ReceiveRequest } from '../../src/store/api.ts';
import { hostedPrefix } from '../../src/store/consumers/lease-limits.ts';
import { keys, open, selecting, start, tick } from './selectors/support.ts';
import { bodyOf, receiveRequest, sendGroup, type MessageSpec, type World } from './support.ts';

const faults = ['down', 'hanging', 'missing'] as const;
const long = { invisibleMs: 3_600_000 };

async function filled(
  t: ExecutionContext,
  topic: Partial<TopicConfig>,
  ...specs: MessageSpec[]
): Promise<World> {
  const world = await open({}, topic);
  t.teardown(() => world[Symbol.asyncDispose]());
  await send(world, ...specs);
  return world;
}

async function send(world: World, ...specs: MessageSpec[]): Promise<void> {
  for (const spec of specs) await world.value((reply) => world.leader.sends.send(sendGroup(spec), reply));
}

/** Makes a queue's first message unreadable until the result is called. With a missing object, the rest is archived but intact. */
function breakArchive({ queues }: World, fault: (typeof faults)[number], brokenQueue = 0): () => void {
  const read = queues.read.bind(queues);
  const hanging: (() => void)[] = [];
  queues.evictedTo = (_topic, _queueId, from) => Math.max(from, fault === 'missing' ? 100 : 1);
  queues.read = async (topic, queueId, from, maxUnits) => {
    if (topic === keys.topic && queueId === brokenQueue && from === 0) {
      if (fault === 'down') throw archiveUnavailable('connection refused');
      if (fault === 'missing')
        throw new FlotillaError('DATA_CORRUPT', 'missing', { details: { unreadableTo: 1 } });
      await new Promise<void>((resolve) => hanging.push(resolve));
    }
    return read(topic, queueId, from, maxUnits);
  };
  return () => {
    queues.read = read;
    for (const respond of hanging) respond();
  };
}

/** Returns each message's body and attempt, or the code of the refusal. */
async function receive(world: World, change: Partial<ReceiveRequest> = {}): Promise<string> {
  const outcomes = start(world, receiveRequest({ ...long, ...change, pollMs: 3000 }));
  await world.settle();
  for (let ticks = 0; ticks < 8 && outcomes.length === 0; ticks++) await tick(world, 500);
  const [outcome] = outcomes;
  if (outcome?.kind !== 'done') return outcome?.kind === 'refused' ? outcome.code : 'no response';
  return outcome.value.map(({ record, attempt }) => `${bodyOf(record)}:${attempt}`).join(' ');
}

async function abandonAll(world: World): Promise<void> {
  await receive(world, { invisibleMs: 10_000 });
  await tick(world, 10_001);
}

const inGroup = (id: string): MessageSpec => ({ id, type: 2, messageGroup: id.charAt(0) });
const colored = (id: string, color: string): MessageSpec => ({ id, properties: { color } });
const only = (color: string): ReceiveRequest => selecting(`color = '${color}'`, long);

for (const fault of faults) {
  const code = fault === 'missing' ? 'DATA_CORRUPT' : 'OVERLOADED';

  test(`${fault}: an unreadable redelivery delays no other message, and keeps its attempts`, async (t) => {
    const world = await filled(t, {}, { id: 'a' }, { id: 'b' });
    await abandonAll(world);
    const repair = breakArchive(world, fault);
    await send(world, { id: 'c' });
    t.is(await receive(world), 'b:2 c:1');
    t.is(await receive(world), '');
    repair();
    t.is(await receive(world), 'a:2');
  });

  for (const clientId of ['rocketmq', `${hostedPrefix}jms`])
    test(`${fault}: an unreadable FIFO message blocks only its message group for ${clientId}`, async (t) => {
      const world = await filled(t, { type: 'FIFO' }, ...['a1', 'a2', 'b1'].map(inGroup));
      await abandonAll(world);
      const repair = breakArchive(world, fault);
      await send(world, ...['a3', 'c1'].map(inGroup));
      t.is(await receive(world, { clientId }), 'b1:2 c1:1');
      t.is(await receive(world, { clientId }), '');
      repair();
      t.is(await receive(world, { clientId }), 'a1:2 a2:2 a3:1');
    });

  test(`${fault}: S30 consumers and readers get the other priorities, and then an error`, async (t) => {
    const specs = [0, 1].map((priority) => ({ id: `p${priority}`, type: 6, priority }));
    const world = await filled(t, { type: 'PRIORITY', queues: 2 }, ...specs);
    const repair = breakArchive(world, fault, 1);
    t.is(await receive(world), 'p0:1');
    // A missing object is deferred before the receive ends.
    t.is(await receive(world), fault === 'missing' ? '' : code);
    const request = { ...receiveRequest(), maxMessages: 10, maxBytes: 1 << 20 };
    const read = (...offsets: number[]): Promise<unknown> => {
      const positions = offsets.map((queueOffset, queueId) => ({ queueId, queueOffset }));
      return world.request<ReadMessagesResult>((reply) =>
        world.leader.messageReads.read({ ...request, positions }, reply),
      );
    };
    t.like(await read(0, 0), { value: { positions: [{ queueOffset: 1 }, { queueOffset: 0 }] } });
    t.like(await read(1, 0), { code });
    repair();
    t.is(await receive(world), 'p1:1');
  });

  test(`${fault}: receives pass an unreadable message that a selector has skipped, and return to it`, async (t) => {
    const world = await filled(t, {}, colored('a', 'red'), colored('b', 'blue'));
    t.is(await receive(world, only('blue')), 'b:1');
    const repair = breakArchive(world, fault);
    await send(world, colored('c', 'red'), colored('d', 'green'));
    t.is(await receive(world, only('red')), 'c:1');
    t.is(await receive(world), 'd:1');
    repair();
    t.is(await receive(world, only('red')), 'a:1');
  });

  test(`${fault}: an unreadable message is dead-lettered after the others`, async (t) => {
    const world = await filled(t, {}, { id: 'a' }, { id: 'b' });
    for (let attempt = 0; attempt < defaultGroupSettings.maxAttempts; attempt++) await abandonAll(world);
    const repair = breakArchive(world, fault);
    const leased = (): number[] => [
      ...(world.store.state.topics.get(keys.topic)?.progress(keys.group, 0)?.leases.offsets() ?? []),
    ];
    await receive(world);
    t.deepEqual(leased(), [0]);
    const { appliedIndex } = world.store;
    await receive(world);
    t.is(world.store.appliedIndex, appliedIndex, 'waiting writes nothing to the log');
    repair();
    await receive(world);
    t.deepEqual(leased(), []);
  });
}

test('a consumer can give back an unreadable message after its last attempt', async (t) => {
  const world = await filled(t, {}, { id: 'a' });
  for (let attempt = 1; attempt < defaultGroupSettings.maxAttempts; attempt++) await abandonAll(world);
  const [delivery] = await world.value<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(receiveRequest(), reply),
  );
  breakArchive(world, 'down');
  const request = { ...keys, handle: delivery?.handle ?? '', count: 1, invisibleMs: 0, error: 'failed' };
  t.deepEqual(await world.value((reply) => world.leader.giveBacks.giveBack(request, reply)), []);
});
