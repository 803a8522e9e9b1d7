import test from 'ava';
import { defaultFilterExpiryMs, groupFilterLimits } from '../../../src/model/filter/group-filters.ts';
import { messageType } from '../../../src/model/message/fields.ts';
import type { Delivery, PeekResult } from '../../../src/store/api.ts';
import { QueueProgress } from '../../../src/store/consumers/progress.ts';
import { fixedWork } from '../../../src/store/leader/command-work.ts';
import { bodyOf, sendGroup } from '../support.ts';
import { ack, keys, open, start, tick } from './support.ts';
import { withRecipient } from '../../../src/model/message/recipient.ts';
import { join, lag, pass, problems, receive, request, send, work } from './workers.ts';

for (const type of ['NORMAL', 'FIFO'] as const) {
  test(`${type}: messages wait for their filter across a restart, and unwanted ones are skipped`, async (t) => {
    await using world = await open({}, { type });
    await join(world, 'e', "TAGS = 's'");
    await send(world, 's1 e1 x1 s2 e2 x2');
    world.store = await world.reopened();
    world.elect();
    await pass(world, 2 * defaultFilterExpiryMs);
    t.is(await work(world, 'e'), 'e1 e2');
    t.is(await lag(world), 2);
    const progress = world.store.state.topics.get(keys.topic)?.progress(keys.group, 0);
    t.deepEqual(progress && QueueProgress.decode(progress.encode(true)).filters, progress?.filters);
    t.is(await work(world, "TAGS = 's'"), 's1 s2');
    t.deepEqual([await lag(world), problems(world)], [0, '']);
  });

  test(`${type}: a new leader keeps messages for the consumer without a filter`, async (t) => {
    await using world = await open({}, { type });
    await send(world, 'x0');
    await work(world, '*');
    world.elect();
    await join(world, 'e');
    await send(world, 'x1 e1');
    t.is((await receive(world, 'e')).length, 1);
    t.is(await work(world, '*'), 'x1');
    await send(world, 'x2 e2');
    t.is((await receive(world, 'e')).length, 1);
    t.is(await work(world, '*'), 'x2');
  });

  test(`${type}: a failed message is retried only by a consumer that wants it`, async (t) => {
    await using world = await open({}, { type });
    await send(world, 'e1');
    await receive(world, 'e');
    await tick(world, 10_000);
    t.is(await work(world, 's'), '');
    t.like(await receive(world, 'e'), [{ attempt: 2 }]);
  });

  test(`${type}: workers that start one after another share an existing backlog`, async (t) => {
    await using world = await open({}, { type });
    await send(world, 's1 e1 x1 p1 s2 e2');
    t.deepEqual([await work(world, 'e'), await lag(world)], ['e1 e2', 0]);
    world.elect();
    t.is(await work(world, 's || e'), 's1 s2');
    t.like(await receive(world, 'p'), [{ attempt: 1 }]);
    t.deepEqual([await lag(world), problems(world)], [1, '']);
  });

  test(`${type}: in data format 8, an expired filter's messages are skipped, and reported for an hour`, async (t) => {
    await using world = await open({}, { type });
    world.format = 8;
    await join(world, 'o', 'n');
    await send(world, 'o1 n1 o2 n2');
    await pass(world, 2 * defaultFilterExpiryMs, 'o', 'n');
    world.leader.clientGone('o');
    await pass(world, defaultFilterExpiryMs - 1000, 'n');
    t.deepEqual([await work(world, 'n'), await lag(world), problems(world)], ['n1 n2', 2, '']);
    await send(world, 'o3 n3');
    await pass(world, 1000, 'n');
    t.deepEqual([await work(world, 'n'), await lag(world)], ['n3', 0]);
    world.elect();
    t.regex(
      problems(world),
      /at least 3 messages for the filter "tag o" because it no longer has a consumer/,
    );
    await tick(world, groupFilterLimits.reportMs);
    t.is(problems(world), '');
  });

  test(`${type}: a full window loses nothing, and is reported until it moves`, async (t) => {
    await using world = await open({ selectorWindow: 2, filterWindow: 2 }, { type });
    await join(world, 'e', 's');
    await send(world, 'x1 x2 x3 s1 e1 s2 s3 e2');
    t.is(await work(world, 'e'), 'e1');
    await tick(world, 5000);
    t.is(await work(world, 'e'), '');
    t.regex(problems(world), /a queue is blocked/);
    t.regex(problems(world), type === 'FIFO' ? /limits.selectorWindow/ : /limits.filterWindow/);
    t.deepEqual([await work(world, 's'), await work(world, 'e')], ['s1 s2 s3', 'e2']);
    await tick(world, 10_000);
    t.is(problems(world), '');
  });
}

test('a FIFO message group keeps its order across filters', async (t) => {
  await using world = await open({}, { type: 'FIFO' });
  await join(world, 'e', 's');
  await send(world, 'eA1 sA2 xA3 eA4 xB1 eB2', (id) => ({ messageGroup: id.charAt(1) }));
  t.is(await work(world, 's'), '');
  t.is(await work(world, 'e'), 'eA1 eB2');
  const [held] = await receive(world, 's');
  t.is(await work(world, 'e'), '');
  await ack(world, held?.handle ?? '');
  t.deepEqual([await work(world, 'e'), await lag(world)], ['eA4', 0]);
});

test('isOnePerGroup also applies beside other filters', async (t) => {
  await using world = await open({}, { type: 'FIFO' });
  await join(world, 'e', 's');
  await send(world, 'eA1 eA2 eB1 eB2', (id) => ({ messageGroup: id.charAt(1) }));
  const next = async (): Promise<string[]> => {
    const wanted = { ...request('e'), isOnePerGroup: true };
    const batch = await world.value<readonly Delivery[]>((reply) =>
      world.leader.receives.receive(wanted, reply),
    );
    for (const { handle } of batch) await ack(world, handle);
    return batch.map(({ record }) => bodyOf(record));
  };
  t.deepEqual(
    [await next(), await next()],
    [
      ['eA1', 'eB1'],
      ['eA2', 'eB2'],
    ],
  );
});

test('each filter gets the messages of a PRIORITY topic from the highest priority down', async (t) => {
  await using world = await open({}, { type: 'PRIORITY', queues: 3 });
  await join(world, 'e', 's');
  await send(world, 's0 e0 s2 x2 e1 e2 s1', (id) => ({
    type: messageType.PRIORITY,
    priority: Number(id[1]),
  }));
  t.deepEqual(
    [await work(world, 'e'), await work(world, 's'), await lag(world)],
    ['e2 e1 e0', 's2 s1 s0', 0],
  );
});

test('the peeks of a spread topic record their filter, and report only its messages', async (t) => {
  await using world = await open();
  const peek = (filter: string) =>
    world.value<PeekResult>((reply) => world.leader.receives.peek(request(filter), reply));
  await peek('s');
  await join(world, 'e');
  await send(world, 's1 e1');
  t.is(await work(world, 'e'), 'e1');
  t.like([await peek('e'), await peek('s')], [{ has: 'nothing' }, { has: 'messages' }]);
});

test('a waiting receive respects a filter that joins later, and keeps its own from expiring', async (t) => {
  await using world = await open({ filterExpiryMs: 1000 });
  await join(world, 'e');
  const waiting = start(world, request('e', { clientId: 's', pollMs: 20_000 }));
  world.leader.clientGone('e');
  await receive(world, 's');
  await tick(world, 2000);
  await send(world, 's1 e1');
  t.like(waiting, [{ value: { length: 1 } }]);
  t.is(await work(world, 's'), 's1');
});

test('messages that were skipped long before a filter joined are reported until a reset returns them', async (t) => {
  await using world = await open();
  const logged: string[] = [];
  world.host.onSkipped = ({ what }) => logged.push(what);
  await join(world, 'e');
  await send(world, 's1 e1 x1 s2');
  await work(world, 'e');
  t.deepEqual([await work(world, 'p'), problems(world)], ['', '']);
  t.is(await work(world, 's'), '');
  t.regex(problems(world), /at least 2 messages for the filter "tag s" before its first consumer/);
  t.deepEqual(logged, [problems(world)]);
  const positions = [{ queueId: 0, queueOffset: 0 }];
  await world.value((reply) => world.leader.resets.reset({ ...keys, positions, dryRun: false }, reply));
  t.deepEqual([await work(world, 'e'), await work(world, 's'), problems(world)], ['e1', 's1 s2', '']);
});

test('before data format 8, different filters are reported and nothing new is stored', async (t) => {
  await using world = await open();
  world.format = 7;
  await join(world, 'e', 's');
  t.is(world.store.state.topics.get(keys.topic)?.filtersOf(keys.group), undefined);
  t.regex(problems(world), /the upgrade is not finalized/);
});

test('at the limit of filters, a departed one makes room, and otherwise the new one is refused', async (t) => {
  await using world = await open();
  const long = (clientId: string) =>
    world.request((reply) =>
      world.leader.receives.receive(request(`a = '${clientId.repeat(60_000)}'`, { clientId }), reply),
    );
  for (const clientId of 'abcd') t.like(await long(clientId), { kind: 'done' });
  t.like(await long('e'), { code: 'LIMIT_EXCEEDED' });
  world.leader.clientGone('a');
  t.like(await long('e'), { kind: 'done' });
  t.is(world.store.state.topics.get(keys.topic)?.filtersOf(keys.group)?.filters.length, 4);
});

test("another group's redriven messages are neither recovered nor kept for a filter", async (t) => {
  await using world = await open();
  for (const id of ['before the second filter', 'after it']) {
    const sent = sendGroup({ id, tag: 's' });
    await world.value((reply) =>
      world.leader.sends.send({ ...sent, records: withRecipient(sent.records, 'other') }, reply),
    );
    t.deepEqual([await work(world, 'e'), await lag(world), await work(world, 's')], ['', 0, '']);
  }
});

test('a filter does not expire while its consumer works on a long job', async (t) => {
  await using world = await open();
  await join(world, 'e', 's');
  await send(world, 's1 s2');
  const long = request('s', { attemptId: 'a', batchSize: 1, invisibleMs: 1.5 * defaultFilterExpiryMs });
  await world.value((reply) => world.leader.receives.receive(long, reply));
  world.elect();
  await work(world, 'e');
  await pass(world, defaultFilterExpiryMs, 'e', 's');
  t.deepEqual([await work(world, 'e'), await lag(world), problems(world)], ['', 2, '']);
  await pass(world, defaultFilterExpiryMs / 2, 'e', 's');
  t.is(await work(world, 's'), 's1 s2');
});

for (const command of [
  { ...keys, queueId: 0, kind: 'setOffset', reason: 'commit', before: 0, offset: 1 },
  { ...keys, queueId: 0, kind: 'finishOffsets', isClassic: false, ranges: [0, 1] },
] as const)
  test(`a new filter does not recover the messages that ${command.kind} has acknowledged`, async (t) => {
    await using world = await open();
    await receive(world, 'e');
    await send(world, 's1 e1');
    await world.value((reply) => world.leader.sends.context.workQueue.submit(fixedWork([command], reply)));
    t.deepEqual([await work(world, 'e'), await work(world, 's')], ['e1', '']);
  });
