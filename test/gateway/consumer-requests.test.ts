import test from 'ava';
import { limits } from '../../src/gateway/validate/limits.ts';
import type { AckMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/AckMessageRequest.ts';
import type { ChangeInvisibleDurationRequest } from '../../src/proto/gen/apache/rocketmq/v2/ChangeInvisibleDurationRequest.ts';
import type { Code__Output } from '../../src/proto/gen/apache/rocketmq/v2/Code.ts';
import type { ForwardMessageToDeadLetterQueueRequest } from '../../src/proto/gen/apache/rocketmq/v2/ForwardMessageToDeadLetterQueueRequest.ts';
import type { ReceiveMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/ReceiveMessageRequest.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { message } from '../support/messages.ts';
import { ScaledClock } from '../support/scaled-clock.ts';
import { call, headers, messagesOf, receive, startGateway, type TestGateway } from './harness.ts';

/** The gateway's response, followed by the code in the RocketMQ 5 proxy's source if that differs. */
type Row<Request> = readonly [what: string, change: Request, code: Code__Output, reference?: Code__Output];

const group = { name: 'billing' };
const topic = { name: 'orders' };
const queue = { topic, id: -1 };
const billsInShop = { resourceNamespace: 'shop', name: 'bills' };
const nothing = 'MESSAGE_NOT_FOUND';

const receives: readonly Row<ReceiveMessageRequest>[] = [
  ['a good request', {}, nothing],
  ['no queue', { messageQueue: null }, 'ILLEGAL_TOPIC'],
  ['no topic', { messageQueue: { id: 0 } }, 'ILLEGAL_TOPIC'],
  ['no topic and no group', { messageQueue: null, group: null }, 'ILLEGAL_TOPIC'],
  ['a topic that does not exist', { messageQueue: { topic: { name: 'other' } } }, 'TOPIC_NOT_FOUND'],
  ['a topic of another namespace', { messageQueue: { topic: billsInShop } }, nothing, 'TOPIC_NOT_FOUND'],
  [
    'a namespace without it',
    { messageQueue: { topic: { ...topic, resourceNamespace: 'shop' } } },
    'TOPIC_NOT_FOUND',
    nothing,
  ],
  ['a retry topic', { messageQueue: { topic: { name: '%RETRY%billing' } } }, 'TOPIC_NOT_FOUND', nothing],
  ['a dead-letter topic', { messageQueue: { topic: { name: '%DLQ%billing' } } }, nothing],
  ['a topic of the system', { messageQueue: { topic: { name: 'TBW102' } } }, 'ILLEGAL_TOPIC'],
  ['a topic with message groups', { messageQueue: { topic: { name: 'steps' } } }, nothing],
  ['a topic without a readable queue', { messageQueue: { topic: { name: 'writeonly' } } }, 'FORBIDDEN'],
  [
    'a queue that does not exist',
    { messageQueue: { topic, id: 99, broker: { name: 'elsewhere' } } },
    nothing,
  ],
  ['no group', { group: null }, 'ILLEGAL_CONSUMER_GROUP'],
  ['a group of the system', { group: { name: 'CID_RMQ_SYS_X' } }, 'ILLEGAL_CONSUMER_GROUP'],
  ['a group that does not exist', { group: { name: 'unheard-of' } }, nothing],
  ['a batch of none', { batchSize: 0 }, nothing],
  ['a batch of less than none', { batchSize: -1 }, nothing],
  ['a huge batch', { batchSize: 2 ** 31 - 1 }, nothing],
  ['no invisible duration', { invisibleDuration: null }, 'ILLEGAL_INVISIBLE_TIME'],
  [
    'an invisible duration of 9,999 ms',
    { invisibleDuration: { seconds: 9, nanos: 999_000_000 } },
    'ILLEGAL_INVISIBLE_TIME',
  ],
  [
    'one of 43,200,001 ms',
    { invisibleDuration: { seconds: 43_200, nanos: 1_000_000 } },
    'ILLEGAL_INVISIBLE_TIME',
  ],
  ['none that is renewed', { invisibleDuration: null, autoRenew: true }, nothing],
  ['no time to wait', { longPollingTimeout: { seconds: 0 } }, nothing],
  ['less time to wait than none', { longPollingTimeout: { seconds: -1 } }, nothing],
  ['an attempt id', { attemptId: 'a'.repeat(512) }, nothing],
  ['a longer attempt id', { attemptId: 'a'.repeat(513) }, 'BAD_REQUEST', nothing],
  ['no filter', { filterExpression: null }, nothing],
  ['an empty filter', { filterExpression: { type: 'TAG', expression: '' } }, nothing],
  ['a filter of no type', { filterExpression: { expression: 'a || b' } }, nothing],
  [
    'separators alone',
    { filterExpression: { type: 'TAG', expression: '||' } },
    nothing,
    'ILLEGAL_FILTER_EXPRESSION',
  ],
  ['an empty SQL filter', { filterExpression: { type: 'SQL' } }, 'ILLEGAL_FILTER_EXPRESSION'],
  [
    'tags as SQL',
    { filterExpression: { type: 'SQL', expression: 'a || b' } },
    'ILLEGAL_FILTER_EXPRESSION',
    'INTERNAL_SERVER_ERROR',
  ],
];

const dead = 'INVALID_RECEIPT_HANDLE';
const handled = (receiptHandle: string): AckMessageRequest => ({
  entries: [{ messageId: 'm', receiptHandle }],
});
const acks: readonly Row<AckMessageRequest>[] = [
  ['no topic and no group', { topic: null, group: null }, 'ILLEGAL_TOPIC'],
  ['no group', { group: null }, 'ILLEGAL_CONSUMER_GROUP'],
  [
    'a topic that does not exist',
    { topic: { name: 'other' }, ...handled('h') },
    dead,
    'INTERNAL_SERVER_ERROR',
  ],
  ['no entry', { entries: [] }, 'BAD_REQUEST', 'INTERNAL_SERVER_ERROR'],
  ['no handle', handled(''), dead, 'INTERNAL_SERVER_ERROR'],
  ['a handle that is none', handled('h'), dead, 'INTERNAL_SERVER_ERROR'],
  ['the handle of a message', {}, 'OK'],
  ['the same once more', {}, 'OK'],
];

const changes: readonly Row<ChangeInvisibleDurationRequest>[] = [
  ['no topic and no group', { topic: null, group: null }, 'ILLEGAL_TOPIC'],
  ['no group', { group: null }, 'ILLEGAL_CONSUMER_GROUP'],
  ['a duration below 0', { invisibleDuration: { nanos: -1_000_000 } }, 'ILLEGAL_INVISIBLE_TIME'],
  [
    'one of 43,200,001 ms',
    { invisibleDuration: { seconds: 43_200, nanos: 1_000_000 } },
    'ILLEGAL_INVISIBLE_TIME',
  ],
  ['no handle', { receiptHandle: '' }, dead, 'INTERNAL_SERVER_ERROR'],
  ['a handle that is none', { receiptHandle: 'h' }, dead, 'INTERNAL_SERVER_ERROR'],
  ['no message id', { messageId: '' }, 'OK'],
  ['the same handle, which is replaced now', {}, dead, 'OK'],
];

const letters: readonly Row<ForwardMessageToDeadLetterQueueRequest>[] = [
  ['no topic and no group', { topic: null, group: null }, 'ILLEGAL_TOPIC'],
  ['no group', { group: null }, 'ILLEGAL_CONSUMER_GROUP'],
  ['no handle', { receiptHandle: '' }, dead, 'INTERNAL_SERVER_ERROR'],
  ['a handle that is none', { receiptHandle: 'h' }, dead, 'INTERNAL_SERVER_ERROR'],
  [
    'no message id, and impossible attempt counts',
    { messageId: '', deliveryAttempt: -1, maxDeliveryAttempts: -1 },
    'OK',
  ],
  ['the same once more', {}, 'OK'],
];

const good = {
  receive: { group, messageQueue: queue, batchSize: 1, invisibleDuration: { seconds: 10 } },
  noWait: { longPollingTimeout: { seconds: 0 } },
};

async function startWithTopics(clock = systemClock): Promise<TestGateway> {
  const gateway = await startGateway({ clock });
  for (const name of ['orders', 'shop%bills', '%DLQ%billing']) gateway.backend.addTopic(name);
  gateway.backend.addTopic('writeonly', { permission: 'WRITE' });
  gateway.backend.addTopic('steps', { type: 'FIFO' });
  return gateway;
}

/** The handle of a message of `orders` that the group holds. */
async function hold(gateway: TestGateway): Promise<string> {
  await call(gateway, 'SendMessage', { messages: [message('orders')] });
  const [held] = messagesOf(await receive(gateway, { ...good.receive, ...good.noWait }));
  return held?.systemProperties?.receiptHandle ?? '';
}

test.serial(
  'ReceiveMessage: every parameter matches the RocketMQ proxy, or differs for a reason',
  async (t) => {
    await using gateway = await startWithTopics(new ScaledClock(100));
    for (const [what, change, code] of receives) {
      const [response] = await receive(gateway, { ...good.receive, ...good.noWait, ...change });
      t.is(response?.status?.code, code, what);
    }
    // The RocketMQ proxy refuses a deadline within 5 s with ILLEGAL_POLLING_TIME.
    const waits = { longPollingTimeout: { seconds: 20 } };
    const [shortDeadline] = await receive(gateway, { ...good.receive, ...waits }, { deadlineMs: 4900 });
    t.true((gateway.backend.received.at(-1)?.pollMs ?? Infinity) <= 4500);
    t.is(shortDeadline?.status?.code, nothing);
    const [anonymous] = await receive(gateway, good.receive, { metadata: headers({ 'x-mq-client-id': '' }) });
    t.is(anonymous?.status?.code, 'CLIENT_ID_REQUIRED');
    t.deepEqual(gateway.errors, []);
  },
);

test('AckMessage: every parameter matches the RocketMQ proxy, or differs for a reason', async (t) => {
  await using gateway = await startWithTopics();
  const handle = await hold(gateway);
  for (const [what, change, code] of acks) {
    const { status, entries } = await call(gateway, 'AckMessage', {
      group,
      topic,
      ...handled(handle),
      ...change,
    });
    t.is(status?.code, code, what);
    t.true(entries.every((entry) => entry.status?.code === code));
    // The Java client exposes only the numeric code and the text, so programs look for the code's name in the text.
    if (code === dead) t.regex(status?.message ?? '', /^INVALID_RECEIPT_HANDLE: /);
  }
});

test('ChangeInvisibleDuration: every parameter matches the RocketMQ proxy, or differs for a reason', async (t) => {
  await using gateway = await startWithTopics();
  const receiptHandle = await hold(gateway);
  for (const [what, change, code] of changes) {
    const request = { group, topic, receiptHandle, messageId: 'm', ...change };
    const response = await call(gateway, 'ChangeInvisibleDuration', request);
    t.is(response.status?.code, code, what);
    if (code === dead) t.regex(response.status?.message ?? '', /^INVALID_RECEIPT_HANDLE: /);
    // Java and Go continue with the handle from the response, even if the request was refused.
    if (code === 'OK') t.notRegex(response.receiptHandle, new RegExp(`^(${receiptHandle})?$`));
    else t.is(response.receiptHandle, request.receiptHandle, what);
  }
});

test('ForwardMessageToDeadLetterQueue: every parameter matches the RocketMQ proxy, or differs for a reason', async (t) => {
  await using gateway = await startWithTopics();
  const receiptHandle = await hold(gateway);
  for (const [what, change, code] of letters) {
    const request = { group, topic, receiptHandle, messageId: 'm', ...change };
    const { status } = await call(gateway, 'ForwardMessageToDeadLetterQueue', request);
    t.is(status?.code, code, what);
    if (code === dead) t.regex(status?.message ?? '', /^INVALID_RECEIPT_HANDLE: /);
  }
});

test('AckMessage refuses a request with too many entries', async (t) => {
  await using gateway = await startWithTopics();
  const acknowledge = (length: number) =>
    call(gateway, 'AckMessage', { group, topic, entries: Array.from({ length }, () => ({})) });
  t.is((await acknowledge(limits.ackEntries)).entries.length, limits.ackEntries);
  const { status, entries } = await acknowledge(limits.ackEntries + 1);
  t.is(status?.code, 'PAYLOAD_TOO_LARGE');
  t.is(entries.length, 0);
});
