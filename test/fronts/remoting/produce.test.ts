import { deflateSync } from 'node:zlib';
import test from 'ava';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { ClassicError } from '../../../src/classic-client/classic-error.ts';
import { rawRequest, type ClassicRequest } from '../../../src/classic-client/request.ts';
import { getMaxOffset, pullMessages } from '../../../src/classic-client/requests/consume.ts';
import { heartbeat } from '../../../src/classic-client/requests/membership.ts';
import {
  endTransaction,
  sendBatch,
  sendHalfMessage,
  sendMessage,
  type SendOptions,
} from '../../../src/classic-client/requests/produce.ts';
import { getRoute } from '../../../src/classic-client/requests/routes.ts';
import type { TopicType } from '../../../src/model/topics.ts';
import { requestCodes, responseCodes, sysFlags } from '../../../src/proto/remoting/codes.ts';
import type { Command } from '../../../src/proto/remoting/command.ts';
import { encodeOffsetMessageId } from '../../../src/proto/remoting/message-id.ts';
import { decodeMessages, type DecodedMessage } from '../../../src/proto/remoting/message.ts';
import { within } from '../../support/wait.ts';
import { propertiesOf, startBroker, textOf } from './support.ts';

const { flotilla, peer } = await startBroker({ sets: ['transactions.firstCheck=1s'] });
const { call, oneWay } = peer();

async function create(name: string, type: TopicType = 'MIXED'): Promise<string> {
  return (await flotilla.admin.createTopic({ name, type, queues: 2 })).name;
}

function send(
  topic: string,
  body: string | Buffer,
  properties: Record<string, string> = {},
  options: SendOptions = {},
): ReturnType<typeof sendMessage> {
  return sendMessage(
    { producerGroup: 'producers', topic, queueId: 1 },
    { body: Buffer.from(body), properties: Object.entries(properties) },
    options,
  );
}

function raw(request: ClassicRequest<unknown>): Promise<Command> {
  return call(rawRequest(request.code, request.fields, request.body));
}

async function stored(topic: string, offset = 0, waitMs = 0): Promise<DecodedMessage[]> {
  return (await call(pullMessages('readers', { topic, queueId: 1 }, { offset, waitMs }))).messages;
}

for (const encoding of ['json', 'binary'] as const)
  test.serial(
    `a message keeps its queue, id, flag, properties and born time (${encoding} headers)`,
    async (t) => {
      const topic = await create(`whole-${encoding}`);
      const properties = { TAGS: 'a|b', KEYS: 'k1 k2', BUYER_ID: 'b7', note: 'two\nlines é', WAIT: 'true' };
      const message = { body: Buffer.from('hello'), flag: -7, properties: Object.entries(properties) };
      const sent = await peer({ encoding }).call(
        sendMessage({ producerGroup: 'p', topic, queueId: 1 }, message, { bornTimestamp: 1234 }),
      );
      t.like(sent, { queueId: 1, queueOffset: 0 });
      const [pulled] = await stored(topic);
      t.like(pulled, {
        topic,
        queueId: 1,
        queueOffset: 0,
        flag: -7,
        bornTimestamp: 1234,
        body: message.body,
      });
      const { WAIT: _, ...kept } = properties;
      t.deepEqual(propertiesOf(pulled), {
        ...kept,
        UNIQ_KEY: sent.uniqueKeys[0],
        CLUSTER: 'test',
        MSG_REGION: 'DefaultRegion',
      });
      t.deepEqual(sent.offsetMessageIds, [
        pulled && encodeOffsetMessageId(pulled.storeHost, pulled.physicalOffset),
      ]);
    },
  );

test.serial('the SDK reads a classic message, and finds it by its key', async (t) => {
  const topic = await create('to-sdk');
  const { uniqueKeys } = await call(
    send(topic, 'hello', { TAGS: 'paid', KEYS: 'k1 k2', price: '30', BUYER_ID: 'b7' }),
  );
  await using consumer = flotilla.consumer(topic, {
    group: 'sdk',
    filter: { sql: "price > 20 AND TAGS = 'paid'" },
  });
  const [message] = await consumer.receive();
  t.like(message, { id: uniqueKeys[0], tag: 'paid', keys: ['k1', 'k2'], body: Buffer.from('hello') });
  t.deepEqual(
    message?.properties,
    { price: '30' },
    'reserved names stay hidden, so the SDK can forward the properties',
  );
  t.like((await flotilla.admin.messages({ topic, key: 'k2' })).messages, [{ id: uniqueKeys[0] }]);
});

test.serial('a message that is sent twice with one id is stored twice', async (t) => {
  const topic = await create('same-id');
  for (const body of ['first', 'second']) await call(send(topic, body, { UNIQ_KEY: 'SAME' }));
  t.deepEqual((await stored(topic)).map(textOf), ['first', 'second']);
});

test.serial('a batch gets consecutive offsets in one queue', async (t) => {
  const topic = await create('batch');
  const bodies = Array.from({ length: 2000 }, (_, i) => ({ body: Buffer.from(`m${i}`) }));
  const sent = await call(sendBatch({ producerGroup: 'p', topic, queueId: 1 }, bodies));
  t.is(sent.offsetMessageIds.length, 2000);
  t.deepEqual((await stored(topic, 1998)).map(textOf), ['m1998', 'm1999']);
  t.is(await call(getMaxOffset({ topic, queueId: 0 })), 0);
});

test.serial('a one-way send is stored even if the client disconnects at once', async (t) => {
  const topic = await create('one-way');
  const sender = peer();
  await sender.oneWay(send(topic, 'hello'));
  sender.client.close();
  t.deepEqual((await stored(topic, 0, 20_000)).map(textOf), ['hello']);
});

test.serial('a compressed body is stored uncompressed, within the body limit', async (t) => {
  const topic = await create('compressed');
  const options = { sysFlag: sysFlags.compressed };
  await call(send(topic, deflateSync('x'.repeat(5000)), {}, options));
  t.like(await stored(topic), [{ sysFlag: 0, body: Buffer.from('x'.repeat(5000)) }]);
  for (const body of [deflateSync(Buffer.alloc(5 << 20)), Buffer.from('not zlib')])
    t.is((await raw(send(topic, body, {}, options))).code, responseCodes.messageIllegal);
});

test.serial('a message that can never be stored is refused with MESSAGE_ILLEGAL and a reason', async (t) => {
  const mixed = await create('illegal');
  const refusals: readonly [ClassicRequest<unknown>, RegExp][] = [
    [send(mixed, ''), /body is empty/],
    [send(mixed, Buffer.alloc((4 << 20) + 1)), /the limit is 4194304/],
    [send(mixed, 'x', { big: 'v'.repeat(33_000) }), /the limit is 32767/],
    [send(mixed, 'x', { DELAY: 'soon' }), /DELAY must be an integer/],
    [send(mixed, 'x', { TIMER_DELAY_SEC: '99999999' }), /40d in the future/],
    [send('no/topic', 'x'), /topic name/],
    [sendMessage({ producerGroup: 'p', topic: mixed, queueId: 2 }, { body: Buffer.from('x') }), /no queue 2/],
    [
      sendBatch({ producerGroup: 'p', topic: mixed, queueId: 1 }, [
        { body: Buffer.from('x'), properties: [['DELAY', '1']] },
      ]),
      /batch/,
    ],
  ];
  for (const [request, reason] of refusals) {
    const { code, remark } = await raw(request);
    t.is(code, responseCodes.messageIllegal, remark);
    t.regex(remark, reason);
  }
  t.deepEqual(await stored(mixed), []);
});

test.serial('the sharding key selects the queue of a FIFO topic', async (t) => {
  const topic = await create('fifo', 'FIFO');
  const sdk = await flotilla.send(topic, 'first', { messageGroup: 'order-1' });
  t.like(await call(send(topic, 'second', { __SHARDINGKEY: 'order-1' })), {
    queueId: sdk.place?.queueId,
    queueOffset: 1,
  });
});

test.serial('without a sharding key, the producer selects the queue of a FIFO topic', async (t) => {
  const topic = await create('selected', 'FIFO');
  for (const body of ['a', 'b']) t.like(await call(send(topic, body)), { queueId: 1 });
  t.deepEqual((await stored(topic)).map(textOf), ['a', 'b']);
});

test.serial('the first send creates a MIXED topic, unless that is turned off', async (t) => {
  t.is(await call(getRoute('new')), undefined);
  t.like(await call(getRoute('TBW102')), { queueDatas: [{ brokerName: 'g0', perm: 7, writeQueueNums: 8 }] });
  await Promise.all(['a', 'b', 'c'].map((body) => call(send('new', body))));
  t.like((await flotilla.admin.topic('new')).config, { type: 'MIXED', queues: 4 });
  t.is((await stored('new')).length, 3);
  t.like(await call(getRoute('new')), { queueDatas: [{ perm: 6, readQueueNums: 4 }] });
  t.is((await raw(send('%DLQ%somebody', 'x'))).code, responseCodes.noPermission);

  const strict = (await startBroker({ sets: ['classic.autoCreateTopics=false'] }, t)).peer();
  t.is(await strict.call(getRoute('TBW102')), undefined);
  await t.throwsAsync(strict.call(send('new', 'x')), {
    instanceOf: ClassicError,
    message: /TOPIC_NOT_FOUND/,
  });
});

test.serial('the SDK recalls a listed delayed message, unless a classic producer sent it', async (t) => {
  const topic = await create('listed');
  await flotilla.send(topic, 'sdk', { delayMs: 600_000 });
  await call(send(topic, 'classic', { TIMER_DELAY_SEC: '3600' }));
  const [sdk, classic] = (await flotilla.admin.delayedMessages({ topic })).messages;
  assert(sdk !== undefined && classic !== undefined, 'both messages should be listed');
  await flotilla.recall(sdk);
  await t.throwsAsync(flotilla.recall(classic), { code: 'INVALID_ARGUMENT', message: /classic producer/ });
  t.like(await flotilla.admin.delayedMessages({ topic }), { total: 1, messages: [{ id: classic.id }] });
});

test.serial(
  'delayed messages enter the chosen queue when they are due, unless they are recalled',
  async (t) => {
    const topic = await create('delayed');
    const startMs = Date.now();
    const { fields } = await raw(send(topic, 'recalled', { TIMER_DELAY_SEC: '3600' }));
    const recall = { topic, producerGroup: 'p', recallHandle: fields['recallHandle'] };
    t.regex(
      Buffer.from(recall.recallHandle ?? '', 'base64url').toString(),
      /^v1 delayed g0 \d+ [\dA-F]{32} /,
    );
    t.is((await call(rawRequest(requestCodes.recallMessage, recall))).code, 0);
    t.is((await flotilla.admin.topic(topic)).pending, 0);
    t.regex(
      (await call(rawRequest(requestCodes.recallMessage, { ...recall, recallHandle: 'AAAA' }))).remark,
      /recall handle/,
    );

    for (const properties of [
      { DELAY: '1' },
      { TIMER_DELAY_MS: '1000' },
      { TIMER_DELIVER_MS: `${startMs + 1000}` },
    ])
      t.like(await call(send(topic, 'x', properties)), { queueId: 1 });
    await within(20_000, async () => (await stored(topic)).length === 3, 'three delayed messages');
    t.true((await stored(topic)).every(({ storeTimestamp }) => storeTimestamp >= startMs + 1000));
  },
);

test.serial(
  'only a committed transaction is delivered, and only its own producer group can end it',
  async (t) => {
    const topic = await create('transactions');
    const begin = (body: string): ReturnType<typeof sendHalfMessage> =>
      sendHalfMessage({ producerGroup: 'payments', topic, queueId: 1 }, { body: Buffer.from(body) });
    const [committed, rolledBack] = [await call(begin('committed')), await call(begin('rolled back'))];
    for (const wrong of [
      { producerGroup: 'others' },
      { uniqueKey: 'X', transactionId: 'X' },
      { commitLogOffset: 7 },
    ])
      await t.throwsAsync(call(endTransaction({ ...committed, ...wrong }, 'commit')), {
        message: /TRANSACTION_INVALID/,
      });
    await call(endTransaction(committed, 'unknown'));
    t.deepEqual(await stored(topic), []);
    await call(endTransaction(rolledBack, 'rollback'));
    await oneWay(endTransaction(committed, 'commit'));
    t.like(await stored(topic, 0, 20_000), [
      { body: Buffer.from('committed'), sysFlag: sysFlags.transactionCommit },
    ]);
    t.is((await flotilla.admin.topic(topic)).pending, 0);
  },
);

test.serial('an open transaction is checked with another producer of its group', async (t) => {
  const topic = await create('checked');
  const strangers: Command[] = [];
  await peer({ onRequest: (request) => void strangers.push(request) }).call(
    heartbeat('stranger', { producerGroups: ['others'] }),
  );
  const checks: Command[] = [];
  const colleague = peer({ onRequest: (request) => void checks.push(request) });
  await colleague.call(heartbeat('colleague', { producerGroups: ['checked'] }));
  const half = await call(
    sendHalfMessage({ producerGroup: 'checked', topic, queueId: 1 }, { body: Buffer.from('open') }),
  );
  await within(20_000, () => checks.length > 0, 'a check');
  const [{ code, fields, body } = t.fail()] = checks;
  t.is(code, requestCodes.checkTransactionState);
  t.like(propertiesOf(decodeMessages(body)[0]), { PGROUP: 'checked', UNIQ_KEY: half.uniqueKey });
  await colleague.call(
    endTransaction({ ...half, commitLogOffset: Number(fields['commitLogOffset']) }, 'commit', true),
  );
  t.deepEqual((await stored(topic)).map(textOf), ['open']);
  t.deepEqual(strangers, []);
});

test.serial('a reply reaches the client that sent the request, and is not stored', async (t) => {
  const replies: Command[] = [];
  const requester = peer({ onRequest: (request) => (replies.push(request), { code: 0 }) });
  await requester.call(heartbeat('requester', { producerGroups: ['p'] }));
  t.like(await call(getRoute('test_REPLY_TOPIC')), { brokerDatas: [{ brokerName: 'g0' }] });
  const reply = (to: string): Promise<Command> =>
    raw({
      ...send('test_REPLY_TOPIC', 'pong', { REPLY_TO_CLIENT: to, CORRELATION_ID: 'c1' }),
      code: requestCodes.sendReplyMessageV2,
    });
  t.is((await reply('requester')).code, 0);
  t.like(replies, [{ code: requestCodes.pushReplyMessageToClient, body: Buffer.from('pong') }]);
  t.like(propertiesOf({ properties: replies[0]?.fields['properties'] ?? '' }), { CORRELATION_ID: 'c1' });
  t.like(await reply('nobody'), { code: responseCodes.systemError });
  await t.throwsAsync(flotilla.admin.topic('test_REPLY_TOPIC'), { code: 'TOPIC_NOT_FOUND' });
});
