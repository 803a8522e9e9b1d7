import test, { type ExecutionContext } from 'ava';
import { prepareRequest } from '../../src/gateway/validate/prepare.ts';
import { loadService } from '../../src/proto/loader.ts';
import type { Code__Output } from '../../src/proto/gen/apache/rocketmq/v2/Code.ts';
import type { Message } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { controls, notControls, reservedKeys, systemTopics } from '../support/contract-names.ts';
import { message } from '../support/messages.ts';
import { call, startGateway, type TestGateway } from './harness.ts';

const kib = (count: number, extra = 0): string => 'x'.repeat(count * 1024 + extra);
const system = (systemProperties: object, topic = 'orders'): Message => message(topic, { systemProperties });
const ordered = (messageGroup: string): Message => system({ messageType: 'FIFO', messageGroup }, 'fifo');
const property = (key: string, value: string): Message =>
  message('orders', { userProperties: { [key]: value } });
const properties = (count: number): Message =>
  message('orders', {
    userProperties: Object.fromEntries(Array.from({ length: count }, (_, n) => [`k${n}`, 'v'])),
  });
const body = (bytes: number): Message => message('orders', { body: Buffer.alloc(bytes, 1) });
const recovery = (seconds: number, nanos = 0): Message =>
  system({ orphanedTransactionRecoveryDuration: { seconds, nanos } });
/** Returns a property, tag and keys that total 16 KiB plus `extra` bytes. */
const together = (extra: number): Message =>
  message('orders', {
    userProperties: { k: kib(8, -1) },
    systemProperties: { tag: kib(4), keys: [kib(2), kib(2, extra)] },
  });

interface Rule {
  readonly rule: string;
  readonly code: Code__Output;
  readonly text: string | RegExp;
  /** Boundary values that are accepted. */
  readonly taken: readonly Message[];
  /** Boundary values that are refused. */
  readonly refused: readonly Message[];
}

const notReserved = [
  '__SHARDINGKEY',
  'TRACE_CONTEXT',
  '__transactionId__',
  'uniq_key',
  'UNIQ_KEY2',
  'KEY',
  '1',
];

/** Limits of one message: a value that is just allowed, and one that is just refused. */
const rules: readonly Rule[] = [
  {
    rule: 'a topic is not blank',
    code: 'ILLEGAL_TOPIC',
    text: /^topic name is blank: "\s*"$/,
    taken: [message('t')],
    refused: [message(''), message(' '), { ...message('t'), topic: null }],
  },
  {
    rule: 'a topic has at most 127 characters',
    code: 'ILLEGAL_TOPIC',
    text: `topic name is longer than 127 characters: "${'t'.repeat(40)}..."`,
    taken: [message('t'.repeat(127))],
    refused: [message('t'.repeat(128))],
  },
  {
    rule: 'a topic has letters, digits, %, |, _ and - only',
    code: 'ILLEGAL_TOPIC',
    text: /^topic name has characters other than letters, digits, %, \|, _ and -(: "or[^.]*"| \(write \| for each dot in a JMS name\): "or\.ders")$/,
    taken: [message('aZ09%|_-')],
    refused: ['or ders', 'or.ders', 'or/ders', 'ordérs', 'orders\n', 'or\u0000'].map((topic) =>
      message(topic),
    ),
  },
  {
    rule: 'a topic is not a system topic',
    code: 'ILLEGAL_TOPIC',
    text: /^topic name is reserved for the system: "/,
    taken: [message('tbw102'), message('xrmq_sys_')],
    refused: systemTopics.map((topic) => message(topic)),
  },
  {
    rule: 'a topic exists',
    code: 'TOPIC_NOT_FOUND',
    text: 'topic Orders does not exist',
    taken: [message('orders')],
    refused: [message('Orders')],
  },
  {
    rule: 'a topic has a writable queue',
    code: 'FORBIDDEN',
    text: 'no writable queue: clients are not allowed to write to this topic',
    taken: [message('writeonly')],
    refused: [message('readonly'), message('closed')],
  },
  {
    rule: 'a message id is not blank',
    code: 'ILLEGAL_MESSAGE_ID',
    text: 'the message id is blank',
    taken: [system({ messageId: 'x' }), system({ messageId: ' any % id 中' })],
    refused: [system({ messageId: '' }), system({ messageId: '  ' }), { ...body(1), systemProperties: null }],
  },
  {
    rule: 'a body is not empty',
    code: 'MESSAGE_BODY_EMPTY',
    text: 'the body is empty',
    taken: [body(1)],
    refused: [body(0)],
  },
  {
    rule: 'a body has at most 4,194,304 bytes',
    code: 'MESSAGE_BODY_TOO_LARGE',
    text: 'the body has 4194305 bytes; the limit is 4194304',
    taken: [body(4_194_304)],
    refused: [body(4_194_305)],
  },
  {
    rule: 'a tag is not blank, and has no | and no control character',
    code: 'ILLEGAL_MESSAGE_TAG',
    text: 'the tag is blank, or has | or a control character',
    taken: ['', ...notControls.map((text) => `a${text}b`)].map((tag) => system({ tag })),
    refused: [' ', 'a|b', '|', ...controls.map((text) => `a${text}b`)].map((tag) => system({ tag })),
  },
  {
    rule: 'a key is not blank and has no control character',
    code: 'ILLEGAL_MESSAGE_KEY',
    text: 'a key is blank or has a control character',
    taken: ['', '|', ...notControls.map((text) => `a${text}b`)].map((key) => system({ keys: ['ok', key] })),
    refused: [' ', ...controls.map((text) => `a${text}b`)].map((key) => system({ keys: ['ok', key] })),
  },
  {
    rule: 'a message has at most 128 user properties',
    code: 'MESSAGE_PROPERTIES_TOO_LARGE',
    text: 'more than 128 user properties',
    taken: [properties(128)],
    refused: [properties(129)],
  },
  {
    rule: 'user properties, tag and keys have at most 16,384 bytes of UTF-8 together',
    code: 'MESSAGE_PROPERTIES_TOO_LARGE',
    text: 'user properties, tag and keys have 16385 bytes; the limit is 16384',
    taken: [
      property('k', kib(16, -1)),
      property('kk', 'é'.repeat(8 * 1024 - 1)),
      system({ tag: kib(16) }),
      system({ keys: [kib(8), kib(8)] }),
      together(0),
    ],
    refused: [
      property('k', kib(16)),
      property('k', 'é'.repeat(8 * 1024)),
      system({ tag: kib(16, 1) }),
      system({ keys: [kib(8), kib(8, 1)] }),
      together(1),
    ],
  },
  {
    rule: 'a property key is not reserved',
    code: 'ILLEGAL_MESSAGE_PROPERTY_KEY',
    text: /^user property key [A-Z0-9_#]+ is reserved$/,
    taken: notReserved.map((key) => property(key, 'v')),
    refused: reservedKeys.map((key) => property(key, 'v')),
  },
  {
    rule: 'a property key or value has no control character',
    code: 'ILLEGAL_MESSAGE_PROPERTY_KEY',
    text: 'a user property has a control character',
    taken: [...notControls, '|'].flatMap((text) => [property(`a${text}`, ''), property('k', `${text}v`)]),
    refused: controls.flatMap((text) => [property(`a${text}`, 'v'), property('k', `${text}v`)]),
  },
  {
    rule: 'a message group is not blank, shorter than 64 bytes, and has no control character',
    code: 'ILLEGAL_MESSAGE_GROUP',
    text: 'the message group is blank, has a control character, or is not shorter than 64 bytes',
    taken: [
      ...['g', 'g'.repeat(63), `${'é'.repeat(31)}g`, ...notControls.map((text) => `g${text}`)].map(ordered),
      system({ messageGroup: '' }),
    ],
    refused: [' ', 'g'.repeat(64), 'é'.repeat(32), ...controls.map((text) => `g${text}`)].map(ordered),
  },
  {
    rule: 'an orphaned transaction is recovered within 3,600 s',
    code: 'BAD_REQUEST',
    text: 'orphaned_transaction_recovery_duration is above 3600 s',
    taken: [recovery(0), recovery(3600)],
    refused: [recovery(3600, 1_000_000), recovery(3601)],
  },
  {
    rule: 'the system properties have at most 65,534 bytes',
    code: 'MESSAGE_PROPERTIES_TOO_LARGE',
    text: 'system properties exceed 65534 bytes',
    taken: [sized(65_534)],
    refused: [sized(65_535)],
  },
];

/** A message whose system properties have this many bytes: the trace context fills them up. */
function sized(bytes: number): Message {
  // The message id takes four bytes, and the trace context's tag and length take five.
  return { ...body(1), systemProperties: { messageId: 'id', traceContext: 'x'.repeat(bytes - 9) } };
}

async function startWithTopics(): Promise<TestGateway> {
  const gateway = await startGateway();
  const { backend } = gateway;
  for (const name of ['orders', 'tbw102', 'xrmq_sys_', 'aZ09%|_-', 't', 't'.repeat(127)])
    backend.addTopic(name);
  backend.addTopic('fifo', { type: 'FIFO' });
  backend.addTopic('readonly', { permission: 'READ' });
  backend.addTopic('writeonly', { permission: 'WRITE' });
  backend.addTopic('closed', { permission: 'NONE' });
  return gateway;
}

async function checkRefusal(
  t: ExecutionContext,
  gateway: TestGateway,
  { code, text }: Rule,
  bad: Message,
): Promise<void> {
  const { status, entries } = await call(gateway, 'SendMessage', { messages: [bad] });
  t.is(status?.code, code, status?.message);
  t.regex(status?.message ?? '', typeof text === 'string' ? exactly(text) : text);
  t.deepEqual(
    entries.map((entry) => entry.status),
    [status],
  );
  // Nothing of a request is stored when one of its messages is bad.
  const good = { ...message('orders'), topic: bad.topic ?? null };
  const both = await call(gateway, 'SendMessage', { messages: [good, bad] });
  t.not(both.status?.code, 'OK');
  t.is(both.entries.length, 2);
}

function exactly(text: string): RegExp {
  return new RegExp(`^${text.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)}$`);
}

for (const rule of rules)
  test(`SendMessage: ${rule.rule}`, async (t) => {
    await using gateway = await startWithTopics();
    for (const bad of rule.refused) await checkRefusal(t, gateway, rule, bad);
    t.is(gateway.backend.stored.size, 0);
    for (const [at, good] of rule.taken.entries()) {
      const { status } = await call(gateway, 'SendMessage', { messages: [good] });
      t.is(status?.code, 'OK', `taken ${at}: ${status?.message}`);
    }
    t.deepEqual(gateway.errors, []);
  });

const service = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');

test('SendMessage: a delivery time lies at most 40 days ahead, to the millisecond', (t) => {
  const nowMs = 1_700_000_000_000;
  const delivered = (aheadMs: number): ReturnType<typeof prepareRequest> => {
    const at = nowMs + aheadMs;
    const deliveryTimestamp = { seconds: Math.floor(at / 1000), nanos: (at % 1000) * 1_000_000 };
    const request = { messages: [system({ messageType: 'DELAY', deliveryTimestamp }, 'delay')] };
    return prepareRequest(service['SendMessage']?.requestSerialize(request) ?? Buffer.alloc(0), {
      namespace: '',
      nowMs,
    });
  };
  const limitMs = 40 * 24 * 3_600_000;
  for (const aheadMs of [-nowMs, -20_000, 0, limitMs]) t.true(delivered(aheadMs).ok, `${aheadMs} ms`);
  t.like(delivered(limitMs + 1), {
    ok: false,
    rejected: {
      reason: 'deliveryTime',
      message: 'the delivery time is more than 40d in the future; raise messages.maxDelay on the brokers',
    },
  });
});

test('SendMessage: a request has 1 to 1,024 messages', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const many = (count: number): Message[] => Array.from({ length: count }, () => message('orders'));
  const none = await call(gateway, 'SendMessage', { messages: [] });
  t.deepEqual(none.status as unknown, { code: 'MESSAGE_CORRUPTED', message: 'no message to send' });
  t.is((await call(gateway, 'SendMessage', { messages: many(1024) })).status?.code, 'OK');
  const over = await call(gateway, 'SendMessage', { messages: many(1025) });
  // No single message is at fault, and none is named.
  t.deepEqual(over.status as unknown, {
    code: 'PAYLOAD_TOO_LARGE',
    message: 'more than 1024 messages in one request',
  });
  t.is(over.entries.length, 1025);
});

test('SendMessage: the messages of a request name one topic', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.backend.addTopic('bills');
  const mixed = await call(gateway, 'SendMessage', { messages: [message('orders'), message('bills')] });
  t.deepEqual(mixed.status as unknown, {
    code: 'MESSAGE_CORRUPTED',
    message: 'message 1: the messages of a request must have the same topic',
  });
  t.is(mixed.entries.length, 2);
  t.is(gateway.backend.stored.size, 0);
});
