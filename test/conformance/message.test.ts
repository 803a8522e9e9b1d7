import test, { type ExecutionContext } from 'ava';
import type { Code__Output } from '../../src/proto/gen/apache/rocketmq/v2/Code.ts';
import type { Message } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { sharedCluster } from '../support/raw/cluster.ts';
import { idOf, message, onlyMessage } from '../support/messages.ts';
import { ack, receiveSome } from './cases.ts';
import { sharedOfficial } from '../support/official/client.ts';
import type { OfficialMessage } from '../support/official/calls.ts';

// A body of 4 MiB, the largest allowed, needs segments that can hold it.
const raw = sharedCluster({ segmentBytes: 16 << 20 });
const official = sharedOfficial();

test.serial.before('topics', async () => {
  await raw().topic('normal');
  await raw().topic('fifo', { type: 'FIFO' });
  await raw().topic('delay', { type: 'DELAY' });
});

const kib = (count: number, extra = 0): string => 'x'.repeat(count * 1024 + extra);
const property = (key: string, value: string): Message =>
  message('normal', { userProperties: { [key]: value } });
const system = (systemProperties: object): Message => message('normal', { systemProperties });
const properties = (count: number): Message =>
  message('normal', {
    userProperties: Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, 'v'])),
  });
/** Properties, tag and keys of this many bytes together. */
const summed = (bytes: number): Message =>
  message('normal', {
    userProperties: { k: 'x'.repeat(bytes - 8192 - 1) },
    systemProperties: { tag: kib(4), keys: [kib(2), kib(2)] },
  });

/** Receives the one message that a topic has for its readers. */
async function takeOnly(t: ExecutionContext, topic: string): Promise<ReturnType<typeof onlyMessage>> {
  const client = await raw().client(t, 'leader');
  const messages = await receiveSome(client, topic, 'readers', { longPollingTimeout: { seconds: 10 } });
  t.is(await ack(client, topic, 'readers', messages), 'OK');
  return onlyMessage({ messages });
}

/** Each case has a title, the expected code and a message. Accepted messages must be received unchanged. */
const cases: readonly (readonly [string, Code__Output, () => Message])[] = [
  ['abnormal: no topic', 'ILLEGAL_TOPIC', () => ({ ...message('normal'), topic: null })],
  ['abnormal: no body', 'MESSAGE_BODY_EMPTY', () => message('normal', { body: Buffer.alloc(0) })],
  ['abnormal: an unknown topic', 'TOPIC_NOT_FOUND', () => message('no-such-topic')],
  [
    'abnormal: a message group and a delivery time',
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    () => system({ messageType: 'FIFO', messageGroup: 'g', deliveryTimestamp: { seconds: 1 } }),
  ],
  [
    'abnormal: a message group in a normal message',
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    () => system({ messageGroup: 'g' }),
  ],
  ['body content: a blank', 'OK', () => message('normal', { body: Buffer.from(' ') })],
  ['body content: Chinese', 'OK', () => message('normal', { body: Buffer.from('中文字符') })],
  ['body content: emoji', 'OK', () => message('normal', { body: Buffer.from('🚀👩‍🚀') })],
  ['user property: visible special characters', 'OK', () => property('~!@#$%^&*()_+-=`', '|[]{};:"\',.<>/?')],
  ['user property: Chinese', 'OK', () => property('中文', '字符')],
  ['user property: emoji', 'OK', () => property('🚀', '👩‍🚀')],
  ['user property: 128 of them', 'OK', () => properties(128)],
  ['user property: 129 of them', 'MESSAGE_PROPERTIES_TOO_LARGE', () => properties(129)],
  ['user property: 16 KiB', 'OK', () => property('k', kib(16, -1))],
  ['user property: 16 KiB and 1', 'MESSAGE_PROPERTIES_TOO_LARGE', () => property('k', kib(16))],
  ['user property: 16 KiB with tag and keys', 'OK', () => summed(16_384)],
  ['user property: 16 KiB and 1 with tag and keys', 'MESSAGE_PROPERTIES_TOO_LARGE', () => summed(16_385)],
  [
    'user property: a control character in a key',
    'ILLEGAL_MESSAGE_PROPERTY_KEY',
    () => property('a\u0000', 'v'),
  ],
  [
    'user property: a control character in a value',
    'ILLEGAL_MESSAGE_PROPERTY_KEY',
    () => property('k', '\u007f'),
  ],
  ['user property: the key UNIQ_KEY', 'ILLEGAL_MESSAGE_PROPERTY_KEY', () => property('UNIQ_KEY', 'v')],
  ['tag: visible characters', 'OK', () => system({ tag: '~!@#$%^&*()_+-=`' })],
  ['tag: 16 KiB', 'OK', () => system({ tag: kib(16) })],
  ['tag: 16 KiB and 1', 'MESSAGE_PROPERTIES_TOO_LARGE', () => system({ tag: kib(16, 1) })],
  ['tag: Chinese', 'OK', () => system({ tag: '中文字符' })],
  ['tag: a control character', 'ILLEGAL_MESSAGE_TAG', () => system({ tag: 'a\u0085' })],
  ['tag: with |', 'ILLEGAL_MESSAGE_TAG', () => system({ tag: 'a|b' })],
  ['tag: blank', 'ILLEGAL_MESSAGE_TAG', () => system({ tag: ' ' })],
  ['key: 16 KiB', 'OK', () => system({ keys: [kib(16)] })],
  ['key: 16 KiB and 1', 'MESSAGE_PROPERTIES_TOO_LARGE', () => system({ keys: [kib(16, 1)] })],
  ['key: a control character', 'ILLEGAL_MESSAGE_KEY', () => system({ keys: ['a\u001f'] })],
  ['key: Chinese', 'OK', () => system({ keys: ['中文'] })],
  ['key: several, one with a blank inside', 'OK', () => system({ keys: ['one', 'two 2', 'three'] })],
];
for (const [title, code, make] of cases)
  test.serial(`message/${title}: ${code}`, async (t) => {
    const client = await raw().client(t, 'follower');
    const sent = make();
    const response = await client.call('SendMessage', { messages: [sent] });
    t.is(response.status?.code, code, response.status?.message);
    t.deepEqual(
      response.entries.map((entry) => entry.status?.code),
      [code],
    );
    if (code !== 'OK') return;
    const { message: got, system: found } = await takeOnly(t, 'normal');
    t.is(found.messageId, idOf(sent));
    t.true(got.body.equals(Buffer.from(sent.body ?? '')));
    t.deepEqual(got.userProperties, sent.userProperties);
    t.is(found.tag, sent.systemProperties?.tag);
    t.deepEqual(found.keys, sent.systemProperties?.keys ?? []);
  });

const kinds = {
  normal: {},
  fifo: { messageType: 'FIFO', messageGroup: 'g' },
  delay: { messageType: 'DELAY', deliveryTimestamp: { seconds: 1 } },
} as const;
const full: Readonly<Record<string, string>> = { k: kib(16, -1) };
for (const [kind, systemProperties] of Object.entries(kinds))
  for (const [title, bytes, userProperties, code] of [
    ['4 MiB', 4_194_304, {}, 'OK'],
    ['4 MiB and 1', 4_194_305, {}, 'MESSAGE_BODY_TOO_LARGE'],
    ['4 MiB with 16 KiB of properties', 4_194_304, full, 'OK'],
  ] as const)
    test.serial(`message/size: a ${kind} message of ${title}: ${code}`, async (t) => {
      const client = await raw().client(t, 'follower');
      const body = Buffer.alloc(bytes, 1);
      const sent = message(kind, { body, userProperties: { ...userProperties }, systemProperties });
      const response = await client.call('SendMessage', { messages: [sent] });
      t.is(response.status?.code, code, response.status?.message);
      if (code !== 'OK') return;
      const { message: got } = await takeOnly(t, kind);
      t.true(got.body.equals(body));
      t.deepEqual(got.userProperties, sent.userProperties);
    });

test.serial(
  'message/size: the official client sends 4 MiB, refuses one byte more, and reports an empty body',
  async (t) => {
    const topic = await raw().topic('official');
    const producer = await official().producer(await raw().address('follower'), [topic]);
    const send = (body: Buffer): Promise<unknown> => official().send(producer, { topic, body });
    await send(Buffer.alloc(4_194_304, 1));
    await t.throwsAsync(send(Buffer.alloc(4_194_305, 1)), { message: /body size exceeds the threshold/ });
    await t.throwsAsync(send(Buffer.alloc(0)), { message: /Exception.*the body is empty/s });
    t.is(
      (await raw().offsets(topic)).reduce((sum, end) => sum + end, 0),
      1,
    );
  },
);

test.serial(
  'message/user property: the official client gets back what it sent, and the reasons of refusals',
  async (t) => {
    const topic = await raw().topic('official-properties');
    const endpoints = await raw().address('namesrv');
    const producer = await official().producer(endpoints, [topic]);
    const consumer = await official().simple(endpoints, 'properties', 5000, { topic });
    const body = Buffer.from('m');
    const sent: OfficialMessage = {
      topic,
      body,
      tag: '标签',
      keys: ['k1', '键 2'],
      properties: new Map([['地区', '欧 🚀']]),
    };
    await official().send(producer, sent);
    const [seen] = await official().receive(consumer, 1, 10_000);
    t.like(seen, { tag: sent.tag, keys: sent.keys, corrupted: undefined });
    t.deepEqual(seen?.properties, sent.properties);
    for (const [bad, text] of [
      [{ properties: new Map([['UNIQ_KEY', 'v']]) }, /BadRequestException.*UNIQ_KEY is reserved/],
      [{ properties: new Map([['k', 'a\n']]) }, /BadRequestException.*control character/],
      [{ properties: new Map([['k', kib(16)]]) }, /have 16385 bytes; the limit is 16384/],
      [{ tag: 'a|b' }, /BadRequestException.*tag/],
      [{ keys: [' '] }, /BadRequestException.*key/],
    ] satisfies readonly (readonly [Partial<OfficialMessage>, RegExp])[])
      await t.throwsAsync(official().send(producer, { topic, body, ...bad }), {
        message: text,
      });
  },
);
