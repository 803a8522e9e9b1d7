import test from 'ava';
import { dataFormats } from '../../src/model/data-formats.ts';
import { defaultGroupSettings, type GroupSettings } from '../../src/model/groups.ts';
import { deadLetterKey } from '../../src/model/resource-key.ts';
import type { GroupRetry, RetryStep } from '../../src/model/retries.ts';
import type { Delivery, GiveBackRequest, ReceiveRequest } from '../../src/store/api.ts';
import { decodeImage, encodeImage } from '../../src/store/checkpoint/state-image.ts';
import { hostedPrefix } from '../../src/store/consumers/lease-limits.ts';
import { noQueues } from '../../src/store/replay/no-queues.ts';
import { ReplicatedState } from '../../src/store/state.ts';
import { tick } from './selectors/support.ts';
import { bodyOf, plain, receiveRequest, sendGroup, World } from './support.ts';

const keys = { group: 'workers', topic: plain.name };
const hourMs = 3_600_000;
const wholeQueue = [{ queueId: 0, from: 0, to: 2 ** 32, generation: 0 }];
const selection = {
  positions: wholeQueue,
  deadLetter: false,
  includeExtended: false,
  dryRun: false,
  ...keys,
};
const policy = (ms: number) => ({ retry: { kind: 'list', delaysMs: [ms] } }) as const;
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `m${i}`);

/** One queue, whose consumer group retries after an hour. The message `a.1` belongs to the message group `a`. */
async function open(type: 'NORMAL' | 'FIFO' = 'NORMAL', consumer: Partial<ReceiveRequest> = {}) {
  const world = await World.open({ dedupWindow: 64 });
  let receives = 0;
  const change = (changed: Partial<GroupSettings>) =>
    ({
      kind: 'set',
      group: keys.group,
      settings: { ...defaultGroupSettings, ...policy(hourMs), ...changed },
    }) as const;
  const queue = {
    world,
    change,
    configure: (changed: Partial<GroupSettings>) =>
      world.value((reply) => world.leader.consumerGroups.change(change(changed), reply)),
    send(ids: readonly string[]) {
      const specs = ids.map((id) => ({
        id,
        tag: 'a',
        ...(type === 'FIFO' && { type: 2, messageGroup: id.split('.')[0] ?? '' }),
      }));
      return world.value((reply) => world.leader.sends.send(sendGroup(...specs), reply));
    },
    receive(changed: Partial<ReceiveRequest> = {}): Promise<readonly Delivery[]> {
      const request = receiveRequest({ attemptId: `r${receives++}`, ...consumer, ...changed });
      return world.value((reply) => world.leader.receives.receive(request, reply));
    },
    nack(deliveries: readonly Delivery[], terms: Partial<GiveBackRequest> = { isByPolicy: true }) {
      const runs = deliveries.map(({ handle }) => ({
        handle,
        count: 1,
        invisibleMs: hourMs,
        ...terms,
        ...keys,
      }));
      return world.value((reply) => world.leader.giveBacks.giveBackBatch(runs, reply));
    },
    async fail(ids: readonly string[], terms?: Partial<GiveBackRequest>) {
      await queue.send(ids);
      for (let batch = await queue.receive(); batch.length > 0; batch = await queue.receive())
        await queue.nack(batch, terms);
    },
    /** Sends a message and extends its lease. Flotilla's SDK starts the operation id with a plus sign. */
    async extend(id: string, operationId: string) {
      await queue.send([id]);
      const request = {
        handle: (await queue.receive())[0]?.handle ?? '',
        invisibleMs: hourMs,
        operationId,
        ...keys,
      };
      return world.value<string>((reply) => world.leader.acks.changeInvisible(request, reply));
    },
    ack: (handles: readonly string[]) =>
      world.value((reply) =>
        world.leader.acks.ack(
          { entries: handles.map((handle) => ({ handle, messageId: '' })), ...keys },
          reply,
        ),
      ),
    async drain() {
      const ids: string[] = [];
      await tick(world, 10);
      for (let batch = await queue.receive(); batch.length > 0; batch = await queue.receive()) {
        ids.push(...batch.map(({ record }) => bodyOf(record)));
        await queue.ack(batch.map(({ handle }) => handle));
      }
      return ids;
    },
    retry: (changed: Partial<GroupRetry> = {}) =>
      world.value<RetryStep>((reply) => world.leader.retries.retry({ ...selection, ...changed }, reply)),
    deadLetters: () => world.store.state.topics.get(deadLetterKey(keys.group))?.maxOffset(0) ?? 0,
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
  await world.value((reply) => world.leader.topics.create({ ...plain, type, queues: 1 }, reply));
  await queue.configure({});
  return queue;
}

for (const [name, type, consumer] of [
  ['an ordinary consumer', 'NORMAL', {}],
  ['a selector', 'NORMAL', { filter: { kind: 'tag', expression: 'a' }, isSelective: true }],
  ['a FIFO consumer', 'FIFO', {}],
  ['a sticky consumer', 'FIFO', { clientId: `${hostedPrefix}c/1`, autoRenew: true }],
] as const)
  for (const count of [2, 100])
    test(`${name} gets ${count} retries once they are made due`, async (t) => {
      await using queue = await open(type, consumer);
      await queue.fail(names(count));
      t.like(await queue.retry({ dryRun: true }), { messages: count });
      t.deepEqual(await queue.drain(), []);
      t.like(await queue.retry(), { messages: count, remaining: [] });
      t.deepEqual((await queue.drain()).toSorted(), names(count).toSorted());
    });

for (const count of [2, 100]) {
  test(`a shorter policy applies to the ${count} delays that came from the policy, also under a new leader`, async (t) => {
    await using queue = await open();
    await queue.fail(['explicit'], {});
    await queue.fail(names(count));
    const { state } = queue.world.store;
    const copy = new ReplicatedState(noQueues, 64);
    decodeImage(Buffer.concat(encodeImage(state)), copy);
    t.like(copy.topics.get(keys.topic)?.progress(keys.group, 0)?.leases.get(1), { isByPolicy: true });
    await queue.configure(policy(60_000));
    queue.world.elect();
    t.deepEqual(await queue.drain(), []);
    queue.world.nowMs += 60_000;
    t.deepEqual((await queue.drain()).toSorted(), names(count).toSorted());
  });

  test(`a lower attempt limit dead-letters ${count} waiting retries without a consumer`, async (t) => {
    await using queue = await open('FIFO');
    await queue.fail(names(count));
    await queue.send(['m0.1']);
    await queue.configure({ maxAttempts: 2 });
    await tick(queue.world);
    t.is(queue.deadLetters(), 0);
    await queue.configure({ maxAttempts: 1 });
    await tick(queue.world);
    t.is(queue.deadLetters(), count);
    t.deepEqual(await queue.drain(), ['m0.1']);
  });
}

test('a shorter policy applies to a nack that was in flight when it was set', async (t) => {
  await using queue = await open();
  const { world } = queue;
  await queue.send(['late']);
  const batch = await queue.receive();
  world.issue((reply) => world.leader.consumerGroups.change(queue.change(policy(1)), reply));
  const changed = world.propose();
  const nacked = queue.nack(batch);
  if (changed !== undefined) world.applyTo(changed.index);
  world.leader.tick();
  await nacked;
  t.deepEqual(await queue.drain(), ['late']);
});

test('neither the settings nor a retry touch a job that may be running', async (t) => {
  await using queue = await open();
  const handles = [await queue.extend('sdk', '+1'), await queue.extend('official', 'a')];
  await queue.send(['held']);
  handles.push(...(await queue.receive()).map(({ handle }) => handle));
  const extendedLeases = [{ queueId: 0, offset: 1, attempt: 1, remainingMs: hourMs }];
  for (const deadLetter of [false, true])
    t.like(await queue.retry({ deadLetter }), { messages: 0, extended: 1, extendedLeases });
  await queue.configure({ maxAttempts: 1, ...policy(1) });
  t.deepEqual(await queue.drain(), []);
  t.is(queue.deadLetters(), 0);
  t.deepEqual(await queue.ack(handles), ['ok', 'ok', 'ok']);
});

test('parked extensions are retried only on request, and those of the SDK never', async (t) => {
  await using queue = await open();
  await queue.extend('sdk', '+1');
  for (const id of names(40)) await queue.extend(id, id);
  t.like(await queue.retry(), { messages: 0, extended: 40, extendedLeases: { length: 20 } });
  const positions = [{ queueId: 0, from: 3, to: 4, generation: 0 }];
  t.like(await queue.retry({ positions, includeExtended: true }), { messages: 1 });
  t.deepEqual(await queue.drain(), ['m2']);
  t.like(await queue.retry({ includeExtended: true }), { messages: 39 });
  t.is((await queue.drain()).length, 39);
});

test('dead-lettering spares the messages that only wait for their message group', async (t) => {
  await using queue = await open('FIFO');
  await queue.send(['a.0', 'a.1', 'a.2']);
  await queue.nack(await queue.receive({ batchSize: 2 }), { invisibleMs: 0 });
  const batch = await queue.receive({ batchSize: 2 });
  await queue.nack(batch.slice(0, 1));
  await queue.nack(batch.slice(1), { invisibleMs: 0, isUntouched: true });
  t.like(await queue.retry({ deadLetter: true }), { messages: 1 });
  t.deepEqual(await queue.drain(), ['a.1', 'a.2']);
});

test('a long run replies with its position, and ignores the messages that fail after it began', async (t) => {
  await using queue = await open();
  const { world } = queue;
  await queue.fail(names(100));
  const { outcomes } = world.issue<RetryStep>((reply) =>
    world.leader.retries.retry({ ...selection, deadLetter: true }, reply),
  );
  world.store.state.onCommand = () => void (world.nowMs += 50);
  await world.settle();
  const [first] = outcomes.flatMap((outcome) => (outcome.kind === 'done' ? outcome.value : []));
  t.like(first, { messages: 32, remaining: [{ from: 32 }] });
  world.elect();
  await queue.fail(['later']);
  t.like(await queue.retry({ deadLetter: true, positions: first?.remaining ?? [] }), {
    messages: 68,
    remaining: [],
  });
  t.is(queue.deadLetters(), 100);
});

test('before the upgrade is finalized, a retry is refused and leases keep their old encoding', async (t) => {
  await using queue = await open();
  const { world } = queue;
  world.format = dataFormats.hastenedRetries - 1;
  await queue.fail(['old']);
  t.false(
    world.store.state.topics.get(keys.topic)?.progress(keys.group, 0)?.leases.get(0)?.isByPolicy ?? false,
  );
  t.like(await world.request((reply) => world.leader.retries.retry(selection, reply)), {
    code: 'CHANGE_PENDING',
  });
});

for (const count of [2, 100])
  test(`${count} delayed nacks that are retried under a new leader succeed, and change nothing`, async (t) => {
    await using queue = await open();
    await queue.send(names(count));
    const deliveries: Delivery[] = [];
    while (deliveries.length < count) deliveries.push(...(await queue.receive()));
    const nothingLost = Array.from({ length: count }, () => []);
    t.deepEqual(await queue.nack(deliveries, {}), nothingLost);
    await tick(queue.world, hourMs / 2);
    queue.world.elect();
    t.deepEqual(await queue.nack(deliveries, {}), nothingLost);
    await tick(queue.world, hourMs / 2);
    t.is((await queue.drain()).length, count);
  });

test('a nack after its lease has expired is lost, although the next consumer has nacked the message', async (t) => {
  await using queue = await open();
  await queue.send(['a']);
  const expired = await queue.receive({ invisibleMs: 10_000 });
  await tick(queue.world, 11_000);
  t.deepEqual(await queue.nack(await queue.receive(), {}), [[]]);
  t.deepEqual(await queue.nack(expired, {}), [[0, 1]]);
});
