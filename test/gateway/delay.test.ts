import test from 'ava';
import { refused, unknown } from '../../src/errors/outcome.ts';
import { prepareMessages } from '../support/prepare-messages.ts';
import { messageType } from '../../src/model/message/fields.ts';
import { parseMessageHandle } from '../../src/model/message/message-handle.ts';
import { unassigned } from '../../src/gateway/operations/records.ts';
import { Reader, Writer } from '../../src/bytes/bytes.ts';
import { recordKind } from '../../src/commitlog/format/layout.ts';
import { deliveryMs } from '../../src/model/message/record-fields.ts';
import { idOf, message, onlyMessage } from '../support/messages.ts';
import { call, headers, messagesOf, receive, startGateway, type TestGateway } from './harness.ts';
import { recall } from '../../src/gateway/operations/send.ts';
import { messageRecord, messageView } from '../../src/model/message/message-record.ts';

const day = 24 * 3600;

async function delayGateway(options: Parameters<typeof startGateway>[0] = {}): Promise<TestGateway> {
  const gateway = await startGateway(options);
  gateway.backend.addTopic('later', { type: 'DELAY' });
  return gateway;
}

function delayed(seconds: number, nanos = 0): ReturnType<typeof message> {
  const deliveryTimestamp = { seconds: Math.floor(Date.now() / 1000) + seconds, nanos };
  return message('later', { systemProperties: { messageType: 'DELAY', deliveryTimestamp } });
}

test('a delayed send returns a recall handle, and the message keeps its delivery time', async (t) => {
  await using gateway = await delayGateway();
  const sent = [delayed(60, 7_999_999), delayed(60)];
  const response = await call(gateway, 'SendMessage', { messages: sent });
  t.is(response.status?.code, 'OK');
  t.deepEqual(
    response.entries.map(({ status, messageId, recallHandle }) => [status?.code, messageId, recallHandle]),
    sent.map((one) => ['OK', idOf(one), `1.${Buffer.from(`later\0${idOf(one)}`).toString('base64url')}`]),
  );
  const [record] = gateway.backend.storedIn('later');
  t.is(record?.readUInt8(messageRecord.messageType), messageType.DELAY);
  const seconds = Number(sent[0]?.systemProperties?.deliveryTimestamp?.seconds);
  t.is(deliveryMs(record ?? Buffer.alloc(0), 0), seconds * 1000 + 7);
  const request = {
    group: { name: 'g' },
    messageQueue: { topic: { name: 'later' } },
    batchSize: 1,
    autoRenew: true,
  };
  const { system } = onlyMessage({ messages: messagesOf(await receive(gateway, request)) });
  t.is(system.messageType, 'DELAY');
  t.deepEqual(system.deliveryTimestamp as unknown, { seconds, nanos: 7_999_999 });
});

test('delivery times in the past are accepted', async (t) => {
  await using gateway = await delayGateway();
  for (const deliveryTimestamp of [{ seconds: 0 }, { seconds: -5, nanos: 1 }, { nanos: 5_000_000 }, {}]) {
    const sent = message('later', { systemProperties: { messageType: 'DELAY', deliveryTimestamp } });
    t.is((await call(gateway, 'SendMessage', { messages: [sent] })).status?.code, 'OK');
  }
  t.deepEqual(
    gateway.backend.storedIn('later').map((record) => deliveryMs(record, 0)),
    [0, 0, 5, 0],
  );
});

test('if the delivery time occurs twice, the limit check and the leader use the last one', (t) => {
  const text = (field: number, value: string | Buffer): Buffer => {
    const bytes = Buffer.from(value);
    return Buffer.concat([Buffer.from([field * 8 + 2, bytes.length]), bytes]);
  };
  const time = (seconds: number, ...more: number[]): Buffer => text(11, Buffer.from([8, seconds, ...more]));
  const system = (...times: Buffer[]): Buffer => text(3, Buffer.concat([text(3, 'ID'), ...times]));
  const build = (...systems: Buffer[]): Buffer =>
    Buffer.concat([text(1, text(2, 'later')), ...systems, text(4, 'body')]);
  for (const bytes of [
    build(system(time(100), time(7, 16, 0x80, 0x89, 0x7a))),
    build(system(time(100)), system(time(7, 16, 0x80, 0x89, 0x7a, 0x22, 1, 65, 0x25, 1, 2, 3, 4))),
  ]) {
    const prepared = prepareMessages([bytes], { namespace: '', nowMs: 0, delayMsMax: 7002 });
    t.is(prepared.ok && deliveryMs(prepared.records, 0), 7002);
  }
  const late = prepareMessages([build(system(time(1), time(8)))], {
    namespace: '',
    nowMs: 0,
    delayMsMax: 7002,
  });
  t.like(late, {
    ok: false,
    rejected: {
      message: 'the delivery time is more than 7002ms in the future; raise messages.maxDelay on the brokers',
    },
  });
});

test('a delivery time beyond the limit is refused; the limit can be set', async (t) => {
  await using gateway = await delayGateway();
  t.is((await call(gateway, 'SendMessage', { messages: [delayed(40 * day - 10)] })).status?.code, 'OK');
  const refusal = {
    code: 'ILLEGAL_DELIVERY_TIME',
    message: 'the delivery time is more than 40d in the future; raise messages.maxDelay on the brokers',
  };
  const response = await call(gateway, 'SendMessage', { messages: [delayed(40 * day + 10)] });
  t.deepEqual(response.status as unknown, refusal);
  t.deepEqual(response.entries[0]?.status as unknown, refusal);
  t.is(response.entries[0]?.recallHandle, '');

  await using strict = await delayGateway({ delayMsMax: () => 90_000 });
  t.is((await call(strict, 'SendMessage', { messages: [delayed(80)] })).status?.code, 'OK');
  t.deepEqual((await call(strict, 'SendMessage', { messages: [delayed(100)] })).status as unknown, {
    code: 'ILLEGAL_DELIVERY_TIME',
    message: 'the delivery time is more than 90s in the future; raise messages.maxDelay on the brokers',
  });
  t.is(strict.backend.storedIn('later').length, 1);
});

test('a failed send has no recall handle', async (t) => {
  await using gateway = await delayGateway();
  gateway.backend.failures.set('send', unknown('lost'));
  const response = await call(gateway, 'SendMessage', { messages: [delayed(60)] });
  t.is(response.entries[0]?.recallHandle, '');
});

test('RecallMessage identifies the message by its dedup key and returns its id', async (t) => {
  await using gateway = await delayGateway();
  const sent = delayed(60);
  const response = await call(gateway, 'SendMessage', { messages: [sent] });
  const recallHandle = response.entries[0]?.recallHandle ?? '';
  const recalled = await call(gateway, 'RecallMessage', { topic: { name: 'later' }, recallHandle });
  t.deepEqual(recalled as unknown, { status: { code: 'OK', message: 'OK' }, messageId: idOf(sent) });
  const [record] = gateway.backend.storedIn('later');
  const idHash = messageView.idHash(record ?? Buffer.alloc(0), 0);
  t.deepEqual(gateway.backend.recalls, [{ topic: 'later', idHash }]);
});

test('a recall handle includes the namespace of its topic', async (t) => {
  await using gateway = await delayGateway();
  gateway.backend.addTopic('ns%later', { type: 'DELAY' });
  const metadata = headers({ 'x-mq-namespace': 'ns' });
  const response = await call(gateway, 'SendMessage', { messages: [delayed(60)] }, { metadata });
  const recallHandle = response.entries[0]?.recallHandle ?? '';
  t.is(parseMessageHandle(recallHandle)?.topic, 'ns%later');
  const request = { topic: { name: 'later' }, recallHandle };
  t.is((await call(gateway, 'RecallMessage', request, { metadata })).status?.code, 'OK');
  t.deepEqual((await call(gateway, 'RecallMessage', request)).status as unknown, {
    code: 'BAD_REQUEST',
    message: 'the recall handle does not belong to topic later',
  });
});

const whole = `1.${Buffer.from('later\0ID').toString('base64url')}`;
for (const recallHandle of [
  '',
  '1.',
  'nonsense',
  whole.replace('1.', '2.'),
  `${whole}=`,
  `${whole} `,
  whole.slice(0, 4),
  `1.${Buffer.from('\0ID').toString('base64url')}`,
  `1.${Buffer.from('later').toString('base64url')}`,
  `1.${'A'.repeat(100_000)}`,
])
  test(`a malformed handle is refused at the edge: ${recallHandle.slice(0, 20)}`, async (t) => {
    await using gateway = await delayGateway();
    const response = await call(gateway, 'RecallMessage', { topic: { name: 'later' }, recallHandle });
    t.deepEqual(response.status as unknown, {
      code: 'BAD_REQUEST',
      message: 'the recall handle is malformed',
    });
    t.deepEqual(gateway.backend.recalls, []);
    t.deepEqual(gateway.errors, []);
  });

test('failed recalls return the matching error codes', async (t) => {
  await using gateway = await delayGateway();
  const failures = [
    [refused('RECALL_INVALID', 'text'), { code: 'MESSAGE_NOT_FOUND', message: 'RECALL_INVALID: text' }],
    [refused('TOPIC_NOT_FOUND', 'text'), { code: 'TOPIC_NOT_FOUND', message: 'TOPIC_NOT_FOUND: text' }],
    [
      refused('NO_LEADER', 'text'),
      { code: 'HA_NOT_AVAILABLE', message: 'HA_NOT_AVAILABLE: NO_LEADER: text' },
    ],
    [unknown('text'), { code: 'MASTER_PERSISTENCE_TIMEOUT', message: 'MASTER_PERSISTENCE_TIMEOUT: text' }],
  ] as const;
  for (const [failure, status] of failures) {
    gateway.backend.failures.set('recall', failure);
    const response = await call(gateway, 'RecallMessage', { topic: { name: 'later' }, recallHandle: whole });
    t.deepEqual(response as unknown, { status, messageId: '' });
  }
});

test('a recall crosses the forward stream; bytes that name no message are refused', (t) => {
  const request = { topic: 'later', idHash: Buffer.from('0123456789abcdef') };
  const writer = new Writer();
  recall.request.write(writer, request);
  t.deepEqual(recall.request.read(new Reader(writer.finish()), 'g0'), request);
  const short = new Writer();
  recall.request.write(short, { ...request, idHash: Buffer.from('short') });
  t.throws(() => recall.request.read(new Reader(short.finish()), 'g0'), {
    message: 'an id hash must be 16 bytes long',
  });
});

test('a delayed message that a leader marked is a plain one again for the next leader', async (t) => {
  await using gateway = await delayGateway();
  await call(gateway, 'SendMessage', { messages: [delayed(60)] });
  const record = Buffer.from(gateway.backend.storedIn('later')[0] ?? Buffer.alloc(0));
  record.writeUInt8(recordKind.delayed, messageRecord.kind);
  const again = unassigned(record);
  t.is(again.readUInt8(messageRecord.kind), recordKind.message);
  t.is(messageView.queueOffset(again, 0), 0);
  t.is(deliveryMs(again, 0), deliveryMs(record, 0));
});
