import test from 'ava';
import { rawRequest, type ClassicRequest } from '../../../src/classic-client/request.ts';
import {
  getMaxOffset,
  getMinOffset,
  pullMessages,
  queryOffset,
  searchOffset,
  sendBack,
  updateOffset,
  type PullOptions,
  type PullResult,
  type Queue,
} from '../../../src/classic-client/requests/consume.ts';
import {
  heartbeat,
  listConsumers,
  lockQueues,
  unlockQueues,
  unregisterClient,
} from '../../../src/classic-client/requests/membership.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../../src/classic-client/requests/routes.ts';
import { requestCodes, responseCodes, sysFlags } from '../../../src/proto/remoting/codes.ts';
import type { Command } from '../../../src/proto/remoting/command.ts';
import { decompressBody } from '../../../src/proto/remoting/compression.ts';
import { slowRate } from '../../support/scaled-clock.ts';
import { within } from '../../support/wait.ts';
import { propertiesOf, startBroker, textOf } from './support.ts';

const { flotilla, peer, gatewayClock } = await startBroker();
const { call, oneWay } = peer();

/** Creates a topic of one queue, and sends one message per tag. The body is the tag. */
async function queueWith(topic: string, tags: readonly string[] = []): Promise<Queue> {
  await flotilla.admin.createTopic({ name: topic, type: 'MIXED', queues: 1 });
  for (const tag of tags) await call(send(topic, tag));
  return { topic, queueId: 0 };
}

function send(
  topic: string,
  tag: string,
  properties: Record<string, string> = {},
): ReturnType<typeof sendMessage> {
  return sendMessage(
    { producerGroup: 'p', topic, queueId: 0 },
    { body: Buffer.from(tag), properties: Object.entries({ TAGS: tag, ...properties }) },
  );
}

function pull(group: string, queue: Queue, options: PullOptions): Promise<PullResult> {
  return call(pullMessages(group, queue, options));
}

function raw(request: ClassicRequest<unknown>): Promise<Command> {
  return call(rawRequest(request.code, request.fields, request.body));
}

test.serial('a pull reports the offset at which to continue, whatever it finds', async (t) => {
  const queue = await queueWith('statuses', ['a', 'b', 'a']);
  const ends = { minOffset: 0, maxOffset: 3, suggestedBrokerId: 0 };
  t.like(await pull('g', queue, { offset: 0, maxMessages: 2 }), { status: 'found', nextOffset: 2, ...ends });
  t.like(await pull('g', queue, { offset: 3 }), { status: 'no-new-message', nextOffset: 3, ...ends });
  t.like(await pull('g', queue, { offset: 3, waitMs: 50 }), {
    status: 'no-new-message',
    nextOffset: 3,
    ...ends,
  });
  t.like(await pull('g', queue, { offset: 9 }), { status: 'offset-moved', nextOffset: 3, ...ends });
  t.like(await pull('g', queue, { offset: 0, expression: 'c' }), {
    status: 'no-match',
    nextOffset: 3,
    ...ends,
  });
  t.like(await pull('g', queue, { offset: 0, expression: 'a', maxMessages: 1 }), { nextOffset: 1 });
  t.is(
    (await raw(pullMessages('g', { topic: 'missing', queueId: 0 }, { offset: 0 }))).code,
    responseCodes.topicNotExist,
  );
  t.regex((await raw(pullMessages('g', { ...queue, queueId: 1 }, { offset: 0 }))).remark, /no queue 1/);
  t.regex((await raw(pullMessages('g', queue, { offset: -1 }))).remark, /negative/);
});

test.serial('a parked pull returns as soon as a message arrives', async (t) => {
  const queue = await queueWith('parked');
  const parked = pull('g', queue, { offset: 0, waitMs: 20_000 });
  await call(send(queue.topic, 'a'));
  t.deepEqual((await parked).messages.map(textOf), ['a']);
});

test.serial('a pull never uses a filter that is older than its own subscription', async (t) => {
  const queue = await queueWith('filters', ['a', 'b']);
  const consumer = peer();
  const subscribe = (expression: string, expressionType: 'TAG' | 'SQL92', version: number): Promise<void> =>
    consumer.call(
      heartbeat('c', {
        consumers: [
          {
            groupName: 'filtering',
            subscriptions: [{ topic: queue.topic, expression, expressionType, version }],
          },
        ],
      }),
    );
  const request = (options: Partial<PullOptions>): ClassicRequest<PullResult> =>
    pullMessages('filtering', queue, { offset: 0, usesHeartbeatFilter: true, ...options });
  const bodies = async (from: typeof call, options: Partial<PullOptions>): Promise<string[]> =>
    (await from(request(options))).messages.map(textOf);
  const sql = { expressionType: 'SQL92' } as const;

  t.deepEqual(await bodies(consumer.call, {}), ['a', 'b'], 'before the first heartbeat');
  t.is((await raw(request(sql))).code, responseCodes.subscriptionNotExist);
  await subscribe('a', 'TAG', 1);
  t.deepEqual(await bodies(consumer.call, { version: 1 }), ['a']);
  t.deepEqual(
    await bodies(consumer.call, { version: 2 }),
    ['a', 'b'],
    'the client has subscribed to other tags since',
  );
  const go = peer({ language: 'GO' });
  t.deepEqual(await bodies(go.call, {}), ['a', 'b'], 'the Go client compares tags itself');
  await subscribe("TAGS = 'b'", 'SQL92', 3);
  t.deepEqual(await bodies(go.call, {}), ['b'], 'the Go client does not mark an SQL pull');
  t.deepEqual(await bodies(call, { ...sql, version: 3 }), ['b'], 'on a connection without a heartbeat');
  t.is((await raw(request({ ...sql, version: 4 }))).code, responseCodes.subscriptionNotLatest);
});

test.serial('an invalid SQL filter is refused when the consumer starts and when it pulls', async (t) => {
  const subscriptionData = { topic: 'ready', subString: 'price >', expressionType: 'SQL92' };
  const check = rawRequest(
    requestCodes.checkClientConfig,
    {},
    Buffer.from(JSON.stringify({ subscriptionData })),
  );
  t.is((await call(check)).code, responseCodes.subscriptionParseFailed);
  const pulled = await raw(
    pullMessages(
      'g',
      { topic: 'ready', queueId: 0 },
      { offset: 0, expression: 'price >', expressionType: 'SQL92' },
    ),
  );
  t.is(pulled.code, responseCodes.subscriptionParseFailed);
});

test.serial('classic consumers decode every message that the SDK can send', async (t) => {
  const queue = await queueWith('from-sdk');
  const { topic } = queue;
  await flotilla.sendAll(topic, ['packed 0', 'packed 1', 'packed 2']);
  await flotilla.send(topic, 'z'.repeat(1000), {
    compress: true,
    tag: 't',
    keys: ['k1', 'k2'],
    properties: { a: '1' },
  });
  await flotilla.send(topic, 'y'.repeat(12 << 20), { compress: true });
  await flotilla.send(topic, 'long id', {
    id: `\u0001${'i'.repeat(40_000)}`,
    tag: 'kept',
    properties: { a: '1' },
  });
  await flotilla.send(topic, 'last');

  const first = await pull('g', queue, { offset: 0 });
  t.deepEqual(first.messages.slice(0, 4).map(textOf), ['packed 0', 'packed 1', 'packed 2', 'z'.repeat(1000)]);
  t.is(new Set(first.messages.map(({ physicalOffset }) => physicalOffset)).size, 5);
  t.like(propertiesOf(first.messages[3]), { TAGS: 't', KEYS: 'k1 k2', a: '1' });
  const huge = first.messages[4] ?? t.fail();
  t.is(huge.sysFlag, sysFlags.compressed);
  t.is((await decompressBody(huge.body, huge.sysFlag, 32 << 20)).length, 12 << 20);
  t.is(first.nextOffset, 5, 'the response ends after a large body, and skips nothing');

  const rest = await pull('g', queue, { offset: 5 });
  t.deepEqual(rest.messages.map(textOf), ['long id', 'last']);
  t.like(propertiesOf(rest.messages[0]), {
    TAGS: 'kept',
    a: '1',
    FLOTILLA_ALTERED: 'properties were cut or omitted',
  });
});

test.serial(
  'offsets are stored by commits and by pulls, and count as the progress of the group',
  async (t) => {
    const queue = await queueWith('offsets', ['a', 'b', 'c']);
    await oneWay(updateOffset('billing', queue, 2));
    t.is(await call(queryOffset('billing', queue)), 2, 'a query sees the commit before it');
    t.like((await flotilla.admin.group('billing')).queues, [{ committedOffset: 2, lag: 1 }]);
    await call(updateOffset('billing', queue, 1));
    t.is(await call(queryOffset('billing', queue)), 1);
    await pull('billing', queue, { offset: 3, commitOffset: 3 });
    t.is(await call(queryOffset('billing', queue)), 3);
    await t.throwsAsync(call(updateOffset('billing', queue, 4)), { message: /beyond the end/ });
  },
);

test.serial('the ends of a queue and the offset for a time can be queried', async (t) => {
  const queue = await queueWith('ends', ['a']);
  const [{ storeTimestamp } = t.fail()] = (await pull('g', queue, { offset: 0 })).messages;
  await within(1000, () => Date.now() > storeTimestamp, 'the next millisecond');
  await call(send(queue.topic, 'b'));
  t.deepEqual([await call(getMinOffset(queue)), await call(getMaxOffset(queue))], [0, 2]);
  const times = [0, storeTimestamp, storeTimestamp + 1, Number.MAX_SAFE_INTEGER];
  t.deepEqual(await Promise.all(times.map((time) => call(searchOffset(queue, time)))), [0, 0, 1, 2]);
  const upper = await call(
    rawRequest(requestCodes.searchOffsetByTimestamp, {
      ...queue,
      timestamp: storeTimestamp,
      boundaryType: 'UPPER',
    }),
  );
  t.is(upper.fields['offset'], '0');
  t.is(
    (await call(rawRequest(requestCodes.getEarliestMsgStoreTime, { ...queue }))).fields['timestamp'],
    `${storeTimestamp}`,
  );
});

test.serial('members are listed once, and are notified when another one joins or leaves', async (t) => {
  const registration = { consumers: [{ groupName: 'members', subscriptions: [{ topic: 'ready' }] }] };
  let notices = 0;
  const first = peer({
    onRequest: ({ code }) => void (notices += Number(code === requestCodes.notifyConsumerIdsChanged)),
  });
  const notified = async (change: Promise<unknown> | void, members: readonly string[]): Promise<void> => {
    const before = notices;
    await change;
    await within(10_000, () => notices > before, 'a notice');
    t.deepEqual(await call(listConsumers('members')), members);
  };
  await notified(first.call(heartbeat('a', registration)), ['a']);
  await peer().call(heartbeat('a', registration));
  const [second, third] = [peer(), peer()];
  await notified(second.call(heartbeat('b', registration)), ['a', 'b']);
  await notified(third.call(heartbeat('c', registration)), ['a', 'b', 'c']);
  t.like((await flotilla.admin.group('members')).subscriptions, [{ topic: 'ready', filter: 'tag *' }]);
  await notified(second.call(unregisterClient('b', { consumerGroup: 'members' })), ['a', 'c']);
  await notified(third.client.close(), ['a']);
});

test.serial(
  'a group without members is an error for Java, and gets no response for Go, which would drop its queues',
  async (t) => {
    t.is((await raw(listConsumers('nobody'))).code, responseCodes.systemError);
    await t.throwsAsync(peer({ language: 'GO', timeoutMs: 1500 }).call(listConsumers('nobody')), {
      message: /1500 ms/,
    });
  },
);

test.serial('a queue is locked by one client at a time', async (t) => {
  using _slow = gatewayClock.runAt(slowRate);
  const { topic } = await queueWith('shop%locked');
  const queues = [topic, '%RETRY%shop%orderly'].map((name) => ({
    brokerName: 'g0',
    topic: name,
    queueId: 0,
  }));
  const as = (clientId: string): Parameters<typeof lockQueues>[0] => ({
    clientId,
    consumerGroup: 'shop%orderly',
    queues,
  });
  t.deepEqual(await call(lockQueues(as('a'))), queues);
  t.deepEqual(await call(lockQueues(as('b'))), []);
  await call(unlockQueues(as('b')));
  t.deepEqual(await call(lockQueues(as('b'))), [], 'only the owner can unlock');
  await oneWay(unlockQueues(as('a')));
  t.deepEqual(await call(lockQueues(as('a'))), queues, 'a lock is not overtaken by the unlock before it');
  await call(unlockQueues(as('a')));
  t.deepEqual(await call(lockQueues(as('b'))), queues);
});

test.serial('a failed message is retried, becomes a dead letter, and can be redriven', async (t) => {
  const queue = await queueWith('shop%failing', ['a']);
  const [group, retries, deadLetters] = [
    'shop%failers',
    { topic: '%RETRY%shop%failers', queueId: 0 },
    { topic: '%DLQ%shop%failers', queueId: 0 },
  ];
  t.like(
    await call(getRoute(retries.topic)),
    { queueDatas: [{ readQueueNums: 1 }] },
    'the route exists before the first retry',
  );
  t.is(await call(queryOffset(group, retries)), 0);
  const parked = pull(group, retries, { offset: 0, waitMs: 20_000 });
  const [original = t.fail()] = (await pull(group, queue, { offset: 0 })).messages;
  const policy = { delayLevel: 1, maxReconsumeTimes: 1 };
  await call(sendBack(group, original, policy));

  const [retry = t.fail()] = (await parked).messages;
  const { UNIQ_KEY } = propertiesOf(original);
  t.like(retry, {
    topic: retries.topic,
    reconsumeTimes: 1,
    body: original.body,
    bornTimestamp: original.bornTimestamp,
  });
  t.like(propertiesOf(retry), { UNIQ_KEY, RETRY_TOPIC: queue.topic, TAGS: 'a' });
  t.true(retry.storeTimestamp >= original.storeTimestamp + 1000);
  const last = sendBack(group, retry, policy);
  const sendAs = (originMsgId = ''): Promise<void> =>
    call({ ...last, fields: { ...last.fields, originMsgId } });
  await t.throwsAsync(sendAs('lost-in-a-restore'), { message: /has another id/ });
  await sendAs(UNIQ_KEY);

  const [dead] = (await pull('inspectors', deadLetters, { offset: 0 })).messages;
  t.like(dead, { topic: deadLetters.topic, reconsumeTimes: 2 });
  t.like(propertiesOf(dead), { UNIQ_KEY, RETRY_TOPIC: queue.topic, DLQ_REASON: 'attempts exhausted' });
  t.like(await flotilla.admin.redrive({ group }), { moved: 1 });
  const [again] = (await pull(group, queue, { offset: 1 })).messages;
  t.like(again, { reconsumeTimes: 0, body: original.body });
  t.is(propertiesOf(again)['RETRY_TOPIC'], undefined);
  await t.throwsAsync(call(sendBack(group, { ...original, physicalOffset: original.physicalOffset + 1 })), {
    message: /no message is stored/,
  });
});

test.serial(
  'a copy that a consumer sends to its retry topic is delayed, or becomes a dead letter at the limit',
  async (t) => {
    const copy = (reconsumeTimes: number): ReturnType<typeof sendMessage> =>
      sendMessage(
        { producerGroup: 'CLIENT_INNER_PRODUCER', topic: '%RETRY%copiers', queueId: 0 },
        {
          body: Buffer.from(`${reconsumeTimes}`),
          properties: Object.entries({ RETRY_TOPIC: 'ready', DELAY: '1' }),
        },
        { reconsumeTimes, maxReconsumeTimes: 2 },
      );
    await call(copy(1));
    await call(copy(2));
    const read = async (topic: string): Promise<string[]> =>
      (await pull('copiers', { topic, queueId: 0 }, { offset: 0, waitMs: 20_000 })).messages.map(textOf);
    t.deepEqual([await read('%RETRY%copiers'), await read('%DLQ%copiers')], [['1'], ['2']]);
  },
);

test.serial('a running consumer follows a reset, and its old offset cannot undo the reset', async (t) => {
  const queue = await queueWith('reset', ['a', 'b']);
  await call(updateOffset('resetting', queue, 2));
  const parked = pull('resetting', queue, { offset: 2, waitMs: 20_000 });
  await flotilla.admin.resetGroup({ group: 'resetting', topic: queue.topic, to: 'earliest' });
  t.like(await parked, { status: 'offset-moved', nextOffset: 0 });
  await oneWay(updateOffset('resetting', queue, 2));
  t.is(await call(queryOffset('resetting', queue)), 0);
  t.like(await pull('resetting', queue, { offset: 0 }), { status: 'found' });
  await call(updateOffset('resetting', queue, 1));
});

test.serial(
  'gRPC consumers take over a group with its offset and its retries when the last classic consumer stops',
  async (t) => {
    const queue = await queueWith('handover', ['failed', 'done', 'new']);
    const classic = peer();
    await classic.call(
      heartbeat('old', { consumers: [{ groupName: 'movers', subscriptions: [{ topic: queue.topic }] }] }),
    );
    t.is(await classic.call(queryOffset('movers', queue)), 0);
    const [failed = t.fail()] = (
      await classic.call(pullMessages('movers', queue, { offset: 0, maxMessages: 2 }))
    ).messages;
    await classic.call(sendBack('movers', failed, { delayLevel: 1 }));
    await using consumer = flotilla.consumer(queue.topic, { group: 'movers' });
    t.deepEqual(await consumer.receive({ waitMs: 300 }), []);

    await classic.oneWay(updateOffset('movers', queue, 2));
    await classic.call(unregisterClient('old', { consumerGroup: 'movers' }));
    const received: string[] = [];
    while (received.length < 2)
      for (const message of await consumer.receive({ waitMs: 20_000 })) {
        received.push(`${message.body.toString()} ${message.attempt}`);
        await message.ack();
      }
    t.deepEqual(received.toSorted(), ['failed 2', 'new 1']);
    t.deepEqual(
      (await flotilla.admin.group('movers')).queues.map(({ lag }) => lag),
      [0, 0],
    );
  },
);

test.serial('broadcasting consumers and tools leave no progress', async (t) => {
  const queue = await queueWith('broadcast', ['a']);
  const listener = peer();
  await listener.call(
    heartbeat('l', {
      consumers: [
        { groupName: 'listeners', messageModel: 'BROADCASTING', subscriptions: [{ topic: queue.topic }] },
      ],
    }),
  );
  await listener.call(pullMessages('listeners', queue, { offset: 0, commitOffset: 1 }));
  t.is((await pull('TOOLS_CONSUMER', queue, { offset: 0, commitOffset: 1 })).messages.length, 1);
  t.is(await call(queryOffset('TOOLS_CONSUMER', queue)), undefined);
  await call(queryOffset('flushes-commits', queue));
  t.deepEqual((await flotilla.admin.group('listeners')).queues, []);
});
