import test, { type ExecutionContext } from 'ava';
import { slicesInOrder } from '../../../src/gateway/operations/slices.ts';
import { placed } from '../../../src/model/placement.ts';
import type { Delivery, ReceiveRequest } from '../../../src/store/api.ts';
import { GroupOwners } from '../../../src/store/consumers/group-owners.ts';
import { hostedPrefix, leaseLimits } from '../../../src/store/consumers/lease-limits.ts';
import { ack, keys, open, start, tick } from '../selectors/support.ts';
import { heldOf, requestOf, sendOf } from './support.ts';

async function setUp(t: ExecutionContext, ...options: Parameters<typeof open>) {
  const world = await open(...options);
  t.teardown(() => world[Symbol.asyncDispose]());
  const handles = new Map<string, string>();
  return {
    world,
    progress: () => world.store.state.topics.get(keys.topic)?.progress(keys.group, 0),
    send: async (texts: string, properties?: Record<string, string>) => {
      for (const text of texts.split(' '))
        world.leader.sends.send(sendOf(world, text, properties), () => undefined);
      await world.settle();
    },
    receive: async (consumer: string, change?: Partial<ReceiveRequest>) => {
      const request = requestOf(consumer, change);
      const held = heldOf(
        await world.value<readonly Delivery[]>((reply) => world.leader.receives.receive(request, reply)),
      );
      for (const { text, handle } of held) handles.set(text, handle);
      return held.map(({ text }) => text).join(' ');
    },
    accept: (text: string) => ack(world, handles.get(text) ?? ''),
    giveBack: (text: string, invisibleMs = 0) =>
      world.value((reply) =>
        world.leader.giveBacks.giveBack(
          { ...keys, handle: handles.get(text) ?? '', count: 1, invisibleMs },
          reply,
        ),
      ),
  };
}

test('an idle owner keeps its group across an election, until it times out', async (t) => {
  const { world, send, receive, accept, progress } = await setUp(t);
  await send('a1 b1');
  await receive('A');
  await accept('a1');
  await accept('b1');
  world.elect();
  await send('a2 c1');
  t.is(await receive('B'), 'c1');
  await tick(world, leaseLimits.hostedAliveMs);
  t.is(await receive('B'), 'a2');
  t.deepEqual(progress()?.owners?.clientIds, [`${hostedPrefix}B`]);
});

test('a takeover ends all leases of the former owner in that group', async (t) => {
  const { world, send, receive, accept } = await setUp(t);
  await send('a1 a2 b1');
  await receive('A');
  await tick(world, leaseLimits.hostedAliveMs);
  t.is(await receive('B', { batchSize: 1 }), 'a1');
  t.is(await receive('A'), '');
  t.deepEqual([await accept('a2'), await accept('b1')], [['invalid'], ['ok']]);
  t.is(await receive('B'), 'a2');
});

test('waiting consumers share the groups of a burst', async (t) => {
  const { world, send } = await setUp(t);
  const polls = ['A', 'B', 'C'].map((consumer) => start(world, requestOf(consumer, { pollMs: 5000 })));
  await world.settle();
  await send('a1 b1 c1 d1 e1 f1 a2 b2 c2');
  t.deepEqual(
    polls.map(
      ([outcome]) =>
        outcome?.kind === 'done' &&
        heldOf(outcome.value)
          .map(({ text }) => text)
          .join(' '),
    ),
    ['a1 d1 a2', 'b1 e1 b2', 'c1 f1 c2'],
  );
});

test('a retry delay holds back only its own group', async (t) => {
  const { world, send, receive, giveBack } = await setUp(t);
  await send('a1');
  await receive('A');
  await giveBack('a1', 500);
  await send('a2 b1 1');
  t.is(await receive('A'), 'b1 1');
  await tick(world, 500);
  t.deepEqual([await receive('B'), await receive('A')], ['', 'a1 a2']);
});

test('a new message does not overtake a rollback in progress', async (t) => {
  const { send, receive, giveBack } = await setUp(t);
  await send('a1 a2');
  await receive('A');
  await send('a3');
  await giveBack('a1');
  t.is(await receive('A'), 'a1');
  await giveBack('a2');
  t.is(await receive('A'), 'a2 a3');
});

test('a group continues after its first message has become a dead letter', async (t) => {
  const { world, send, receive, giveBack } = await setUp(t);
  await send('a1 a2');
  for (let attempt = 1; attempt <= 17; attempt++) {
    t.is(await receive('A', { batchSize: 1 }), 'a1');
    await giveBack('a1');
  }
  t.is(await receive('A', { pollMs: 5000 }), 'a2');
  t.is(world.store.state.topics.get(`%DLQ%${keys.group}`)?.maxOffset(0), 1);
});

for (const JMSXGroupSeq of ['-1', '4294967295'])
  test(`JMSXGroupSeq ${JMSXGroupSeq} frees a group once its messages are acknowledged`, async (t) => {
    const { send, receive, accept } = await setUp(t);
    await send('a1', { JMSXGroupSeq });
    await receive('A');
    await send('a2');
    t.is(await receive('B'), '');
    await accept('a1');
    t.is(await receive('B'), 'a2');
  });

test('a busy group blocks other groups only beyond the window', async (t) => {
  const { world, send, receive, progress } = await setUp(t, { selectorWindow: 3 });
  await send('a1 a2 a3 b1 a4 a5 b2');
  await receive('A', { batchSize: 1 });
  t.deepEqual([await receive('B'), await receive('B'), progress()?.waiting], ['b1', '', 3]);
  await tick(world, 5000);
  t.regex(world.leader.quotas.notices().join(), /100 % of limits.selectorWindow/);
  t.deepEqual([await receive('A', { batchSize: 2 }), await receive('B')], ['a2 a3', 'b2']);
  t.deepEqual(world.leader.quotas.notices(), []);
});

test('a selective consumer owns groups, and respects those of other consumers', async (t) => {
  const { send, receive } = await setUp(t);
  const selector = { isSelective: true, filter: { kind: 'jms', expression: "text <> 'b1'" } } as const;
  await send('a1 a2 b1 b2');
  await receive('A', { batchSize: 1 });
  t.is(await receive('B', selector), 'b2');
  await send('b3');
  t.deepEqual([await receive('C'), await receive('A'), await receive('B', selector)], ['', 'a2', 'b3']);
});

test('a retried receive recovers its whole batch, even after many other receives', async (t) => {
  const { world, send, receive } = await setUp(t);
  const batch = Array.from({ length: 100 }, (_, at) => `a${at}`).join(' ');
  await send(batch);
  await receive('A', { attemptId: 'lost' });
  world.elect();
  await send(`a100 ${batch.replaceAll('a', 'b')}`);
  for (let count = 0; count < 100; count++) await receive('B', { batchSize: 1 });
  t.is(await receive('A', { attemptId: 'lost', batchSize: 50 }), batch);
});

for (const state of ['applied', 'in flight'])
  test(`a retry does not overtake a part of its batch whose give-back is ${state}`, async (t) => {
    const { send, receive, giveBack } = await setUp(t);
    await send('a1 b1 a2');
    await receive('A', { attemptId: 'lost' });
    await send('a3');
    const givenBack = giveBack('a1');
    if (state === 'applied') await givenBack;
    const [retried] = await Promise.all([receive('A', { attemptId: 'lost' }), givenBack]);
    t.deepEqual([retried, await receive('A')], ['b1', 'a1 a2 a3']);
  });

test('a duplicate receive gets nothing once its consumer has requested a later batch', async (t) => {
  const { world, send, receive } = await setUp(t);
  start(world, requestOf('A', { attemptId: 'feed.9', pollMs: 5000 }));
  await receive('A', { attemptId: 'feed.10' });
  await send('a1');
  t.is(await receive('A', { attemptId: 'feed.9' }), '');
  t.is(await receive('A', { attemptId: 'feed.10' }), 'a1');
  await send('a2');
  t.is(await receive('A', { attemptId: 'other.1' }), 'a2');
});

test('a selective retry waits for its original instead of using another queue', async (t) => {
  const { send, receive } = await setUp(t, {}, { queues: 2 });
  const filter = { kind: 'jms', expression: "text <> ''" } as const;
  const request = { isSelective: true, filter, attemptId: 'lost' };
  await send('a1 b1');
  const [original, retried] = await Promise.all([receive('A', request), receive('A', request)]);
  t.regex(original, /^[ab]1$/);
  t.is(retried, original);
});

test('a retry waits for its original instead of taking a new message of another queue', async (t) => {
  const { world, send, receive, accept } = await setUp(t, {}, { queues: 2 });
  await send('1 2');
  for (const text of (await receive('A')).split(' ')) await accept(text);
  await send('a1');
  const request = { attemptId: 'lost', pollMs: 5000 };
  const polls = [start(world, requestOf('A', request)), start(world, requestOf('A', request))];
  await send('3 4');
  t.deepEqual(
    polls.map(([outcome]) => outcome?.kind === 'done' && heldOf(outcome.value)[0]?.text),
    ['a1', 'a1'],
  );
});

test('a retry that is ended while its queue is locked still recovers its batch', async (t) => {
  const { world, send, receive } = await setUp(t);
  await send('a1 b1');
  await receive('A', { attemptId: 'lost', batchSize: 1 });
  const receives = [receive('B'), receive('A', { attemptId: 'lost', pollMs: 5000 })];
  world.leader.receives.endReceives({ ...keys, attemptIds: ['lost'] }, () => undefined);
  t.deepEqual(await Promise.all(receives), ['b1', 'a1']);
});

test('a queue has no owners before its first group, or after its last owner has left', async (t) => {
  const { world, send, receive, accept, progress } = await setUp(t);
  await send('1 a1 2');
  await receive('A', { batchSize: 1 });
  t.is(progress()?.owners, undefined);
  await receive('A', { batchSize: 1 });
  await accept('a1');
  world.leader.clientGone(`${hostedPrefix}A`);
  t.deepEqual([await receive('B'), progress()?.owners], ['2', undefined]);
});

test('data format 6 keeps the FIFO rules and stores no owners', async (t) => {
  const { world, send, receive, progress } = await setUp(t, {}, { type: 'FIFO' });
  world.format = 6;
  await send('a1 a2');
  await receive('A', { batchSize: 1 });
  t.deepEqual([await receive('A'), progress()?.owners], ['', undefined]);
  world.format = 7;
  t.deepEqual([await receive('B'), await receive('A')], ['', 'a2']);
});

test('the messages of a group select one slice of a multi-group topic', async (t) => {
  const { world } = await setUp(t);
  const [a1, a2, b1, none] = ['a1', 'a2', 'b1', '1'].map((text) =>
    slicesInOrder(sendOf(world, text), placed(['g0', 'g1'], 1)),
  );
  t.deepEqual([a1, none], [a2, undefined]);
  t.notDeepEqual(a1, b1);
});

test('a full table evicts the group with the oldest delivery', (t) => {
  const owners = new GroupOwners();
  for (let group = 0; group <= leaseLimits.ownedGroups; group++) owners.assign(group, 'A');
  owners.assign(0, 'A');
  owners.evictExcess();
  t.deepEqual(
    [0, 1, 2].map((group) => owners.ownerOf(group)),
    ['A', undefined, 'A'],
  );
});

test('a late copy of a receive leaves the handles of its retry valid', async (t) => {
  const { world, send, receive, accept } = await setUp(t);
  const issue = (attemptId: string, issuedMs: number) => {
    const request = requestOf('A', { attemptId, issuedMs, isDrain: false, pollMs: 1000 });
    return world.issue<readonly Delivery[]>((reply) => world.leader.receives.receive(request, reply));
  };
  await send('a1');
  t.is(await receive('A', { attemptId: 'A.1', issuedMs: 2 }), 'a1');
  t.like(issue('A.1', 1).outcomes, [{ kind: 'unknown' }]);
  await world.settle();
  t.deepEqual(await accept('a1'), ['ok']);

  const [original, retry] = [issue('A.2', 3), issue('A.2', 4)];
  t.deepEqual(original.outcomes, [{ kind: 'done', value: [] }], 'the retry ends a copy that is waiting');
  await send('a2');
  t.like(retry.outcomes, [{ kind: 'done', value: [{ attempt: 1 }] }]);
});

test('a late copy of a receive is refused while its retry waits for messages', async (t) => {
  const { world, send } = await setUp(t);
  const issue = (issuedMs: number) => {
    const request = requestOf('A', { attemptId: 'A.1', issuedMs, isDrain: false, pollMs: 1000 });
    return world.issue<readonly Delivery[]>((reply) => world.leader.receives.receive(request, reply));
  };
  const retry = issue(2);
  await world.settle();
  t.like(issue(1).outcomes, [{ kind: 'unknown' }]);
  await send('a1');
  t.like(retry.outcomes, [{ kind: 'done', value: [{ attempt: 1 }] }]);
});
