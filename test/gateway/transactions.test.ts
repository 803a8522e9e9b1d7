import { status, type ClientDuplexStream } from '@grpc/grpc-js';
import test from 'ava';
import { refused, unknown } from '../../src/errors/outcome.ts';
import { parseMessageHandle } from '../../src/model/message/message-handle.ts';
import { createMessagingService } from '../../src/fronts/rocketmq5/messaging-service.ts';
import { Publishers } from '../../src/gateway/clients/publishers.ts';
import type { ClientStream } from '../../src/gateway/clients/sessions.ts';
import type { EndTransactionRequest } from '../../src/proto/gen/apache/rocketmq/v2/EndTransactionRequest.ts';
import type {
  TelemetryCommand,
  TelemetryCommand__Output,
} from '../../src/proto/gen/apache/rocketmq/v2/TelemetryCommand.ts';
import { recoveryMs } from '../../src/model/message/record-fields.ts';
import { idOf, message } from '../support/messages.ts';
import { call, headers, openTelemetry, startGateway, type TestGateway } from './harness.ts';
import { eventually } from './wait.ts';
import { messageRecord, messageView } from '../../src/model/message/message-record.ts';
import { Gateway } from '../../src/gateway/gateway.ts';
import { serveGrpc } from '../support/serve-grpc.ts';

type Stream = ClientDuplexStream<TelemetryCommand, TelemetryCommand__Output>;

async function transactionGateway(): Promise<TestGateway> {
  const gateway = await startGateway();
  gateway.backend.addTopic('payments', { type: 'TRANSACTION' });
  gateway.backend.addTopic('orders');
  return gateway;
}

function half(system: object = {}): ReturnType<typeof message> {
  return message('payments', { systemProperties: { messageType: 'TRANSACTION', ...system } });
}

/** Sends a transactional message and returns the ids needed to end its transaction. */
async function begin(gateway: TestGateway): Promise<EndTransactionRequest & { transactionId: string }> {
  const sent = half();
  const response = await call(gateway, 'SendMessage', { messages: [sent] });
  const { transactionId = '' } = response.entries[0] ?? {};
  return { topic: { name: 'payments' }, messageId: idOf(sent), transactionId, resolution: 'COMMIT' };
}

const query = { record: Buffer.alloc(0), transactionId: '', storeHost: '' };

test('a transactional send returns a transaction id and no recall handle', async (t) => {
  await using gateway = await transactionGateway();
  const sent = [half({ orphanedTransactionRecoveryDuration: { seconds: 3, nanos: 7_000_000 } }), half()];
  const response = await call(gateway, 'SendMessage', { messages: sent });
  t.deepEqual(
    response.entries.map(({ status: one, messageId, transactionId, recallHandle }) => [
      one?.code,
      messageId,
      transactionId,
      recallHandle,
    ]),
    sent.map((one) => [
      'OK',
      idOf(one),
      `1.${Buffer.from(`payments\0${idOf(one)}`).toString('base64url')}`,
      '',
    ]),
  );
  const records = gateway.backend.storedIn('payments');
  t.deepEqual(
    records.map((record) => recoveryMs(record, 0)),
    [3007, undefined],
  );
  gateway.backend.failures.set('send', unknown('lost'));
  t.is((await begin(gateway)).transactionId, '', 'nor without success');
});

test('EndTransaction names the message by its dedup key', async (t) => {
  await using gateway = await transactionGateway();
  const request = await begin(gateway);
  const idHash = messageView.idHash(gateway.backend.storedIn('payments')[0] ?? Buffer.alloc(0), 0);
  for (const resolution of ['COMMIT', 'ROLLBACK'] as const)
    for (const source of ['SOURCE_CLIENT', 'SOURCE_SERVER_CHECK', undefined] as const) {
      const response = await call(gateway, 'EndTransaction', {
        ...request,
        resolution,
        ...(source === undefined ? {} : { source }),
      });
      t.deepEqual(response as unknown, { status: { code: 'OK', message: 'OK' } });
    }
  t.deepEqual(gateway.backend.ends, [
    ...Array.from({ length: 3 }, () => ({ topic: 'payments', idHash, resolution: 'commit' as const })),
    ...Array.from({ length: 3 }, () => ({ topic: 'payments', idHash, resolution: 'rollback' as const })),
  ]);
});

test('a sender that does not know the outcome changes nothing', async (t) => {
  await using gateway = await transactionGateway();
  const request = await begin(gateway);
  const resolution = 'TRANSACTION_RESOLUTION_UNSPECIFIED';
  t.is((await call(gateway, 'EndTransaction', { ...request, resolution })).status?.code, 'OK');
  t.deepEqual(gateway.backend.ends, []);
  const odd = await call(gateway, 'EndTransaction', Object.assign(request, { resolution: 7 }));
  t.deepEqual(odd.status as unknown, { code: 'BAD_REQUEST', message: 'unknown resolution 7' });
});

const whole = `1.${Buffer.from('payments\0ID').toString('base64url')}`;
const malformed = 'the transaction id is blank or malformed';
const badEnds: Record<string, [EndTransactionRequest, string]> = {
  'a blank id': [{ transactionId: '  ' }, malformed],
  'no id': [{ transactionId: '' }, malformed],
  'an id that is none': [{ transactionId: 'nonsense' }, malformed],
  'an id of another version': [{ transactionId: whole.replace('1.', '2.') }, malformed],
  'an id of another topic': [
    { topic: { name: 'orders' }, transactionId: whole },
    'the transaction does not belong to topic orders',
  ],
  'another message': [
    { transactionId: whole, messageId: 'OTHER' },
    'the transaction belongs to another message',
  ],
};
for (const [title, [request, text]] of Object.entries(badEnds))
  test(`EndTransaction refuses at the edge: ${title}`, async (t) => {
    await using gateway = await transactionGateway();
    const response = await call(gateway, 'EndTransaction', {
      topic: { name: 'payments' },
      resolution: 'COMMIT',
      ...request,
    });
    t.deepEqual(response.status as unknown, { code: 'INVALID_TRANSACTION_ID', message: text });
    t.deepEqual(gateway.backend.ends, []);
    t.deepEqual(gateway.errors, []);
  });

test('a transaction id includes the namespace of its topic', async (t) => {
  await using gateway = await transactionGateway();
  gateway.backend.addTopic('ns%payments', { type: 'TRANSACTION' });
  const metadata = headers({ 'x-mq-namespace': 'ns' });
  const response = await call(gateway, 'SendMessage', { messages: [half()] }, { metadata });
  const transactionId = response.entries[0]?.transactionId ?? '';
  t.is(parseMessageHandle(transactionId)?.topic, 'ns%payments');
  const request = { topic: { name: 'payments' }, transactionId, resolution: 'COMMIT' } as const;
  t.is((await call(gateway, 'EndTransaction', request, { metadata })).status?.code, 'OK');
  t.is((await call(gateway, 'EndTransaction', request)).status?.code, 'INVALID_TRANSACTION_ID');
  const named = { ...request, topic: { resourceNamespace: 'ns', name: 'payments' } };
  t.is((await call(gateway, 'EndTransaction', named)).status?.code, 'OK');
});

test('failed EndTransaction calls return the matching error codes', async (t) => {
  await using gateway = await transactionGateway();
  const request = await begin(gateway);
  const failures = [
    [
      refused('TRANSACTION_INVALID', 'text'),
      { code: 'INVALID_TRANSACTION_ID', message: 'TRANSACTION_INVALID: text' },
    ],
    [refused('TOPIC_NOT_FOUND', 'text'), { code: 'TOPIC_NOT_FOUND', message: 'TOPIC_NOT_FOUND: text' }],
    [
      refused('NO_LEADER', 'text'),
      { code: 'HA_NOT_AVAILABLE', message: 'HA_NOT_AVAILABLE: NO_LEADER: text' },
    ],
    [unknown('text'), { code: 'MASTER_PERSISTENCE_TIMEOUT', message: 'MASTER_PERSISTENCE_TIMEOUT: text' }],
  ] as const;
  for (const [failure, expected] of failures) {
    gateway.backend.failures.set('endTransaction', failure);
    t.deepEqual((await call(gateway, 'EndTransaction', request)).status as unknown, expected);
  }
});

/** A producer of these topics; resolves when its settings are answered. */
async function producer(gateway: TestGateway, clientId: string, ...topics: string[]): Promise<Stream> {
  const stream = openTelemetry(gateway, headers({ 'x-mq-client-id': clientId }));
  stream.on('error', () => undefined);
  stream.write({
    settings: { clientType: 'PRODUCER', publishing: { topics: topics.map((name) => ({ name })) } },
  });
  await new Promise((resolve) => {
    stream.once('data', resolve);
  });
  return stream;
}

/** Collects the commands that arrive on the stream from now on. */
function commandsOf(stream: Stream): TelemetryCommand__Output[] {
  const commands: TelemetryCommand__Output[] = [];
  stream.on('data', (command: TelemetryCommand__Output) => commands.push(command));
  return commands;
}

/** A check of a message that was sent, as a leader would hand it out. */
function checkOf(gateway: TestGateway, checks = 0): { record: Buffer; checks: number } {
  const record = Buffer.from(gateway.backend.storedIn('payments').at(-1) ?? Buffer.alloc(0));
  messageView.assign(record, 0, { queueId: 0, queueOffset: 0, storeTimestampMs: 1_700_000_000_123 });
  return { record, checks };
}

test('a check reaches a producer as a message with its transaction id, and is reported as sent', async (t) => {
  await using gateway = await transactionGateway();
  const { messageId, transactionId } = await begin(gateway);
  const stream = await producer(gateway, 'p1', 'orders', 'payments');
  const commands = commandsOf(stream);
  await eventually(() => gateway.backend.checkPolls.length > 0);
  t.deepEqual(gateway.backend.checkPolls[0], { group: 'g0', topics: ['payments'] });
  const check = checkOf(gateway, 4);
  gateway.backend.checks.push(check);
  await eventually(() => gateway.backend.noted.length > 0);
  await eventually(() => commands.length > 0);
  const [command, ...others] = commands;
  t.deepEqual(others, []);
  t.is(command?.command, 'recoverOrphanedTransactionCommand');
  const checkCommand = command?.recoverOrphanedTransactionCommand;
  t.is(checkCommand?.transactionId, transactionId);
  t.like(checkCommand?.message, { topic: { name: 'payments' }, body: Buffer.from('hello') });
  t.like(checkCommand?.message?.systemProperties, {
    messageId,
    messageType: 'TRANSACTION',
    storeTimestamp: { seconds: 1_700_000_000, nanos: 123_000_000 },
    storeHost: gateway.address,
    queueId: 0,
    queueOffset: 0,
    deliveryAttempt: 1,
    receiptHandle: '',
    bodyEncoding: 'IDENTITY',
    bornHost: 'test-host',
  });
  t.is(checkCommand?.message?.systemProperties?.bodyDigest?.type, 'MD5');
  const { idHash } = messageRecord;
  t.deepEqual(gateway.backend.noted, [{ idHash: check.record.subarray(idHash, idHash + 16), checks: 4 }]);
  t.deepEqual(gateway.errors, []);
});

test('producers of a topic take turns at checks, and a terminated one gets none', async (t) => {
  await using gateway = await transactionGateway();
  await begin(gateway);
  const streams = [
    await producer(gateway, 'p1', 'payments'),
    await producer(gateway, 'p2', 'payments'),
    await producer(gateway, 'p3', 'orders'),
  ];
  const commands = streams.map(commandsOf);
  const counts = (): number[] => commands.map(({ length }) => length);
  for (let i = 1; i <= 4; i++) {
    gateway.backend.checks.push(checkOf(gateway));
    await eventually(() => counts().reduce((sum, count) => sum + count, 0) === i);
  }
  t.deepEqual(counts(), [2, 2, 0]);
  await call(gateway, 'NotifyClientTermination', {}, { metadata: headers({ 'x-mq-client-id': 'p1' }) });
  gateway.backend.checks.push(checkOf(gateway), checkOf(gateway));
  await eventually(() => counts()[1] === 4);
  t.deepEqual(counts(), [2, 4, 0]);
});

test('there is no poll without a producer, and an undelivered check is not reported as sent', async (t) => {
  await using gateway = await transactionGateway();
  await begin(gateway);
  const stream = await producer(gateway, 'p1', 'payments');
  await eventually(() => gateway.backend.parked > 0);
  // The poll is parked on behalf of a stream that is gone when the check comes.
  stream.cancel();
  const other = await producer(gateway, 'p2', 'orders');
  gateway.backend.checks.push(checkOf(gateway));
  await eventually(() => gateway.backend.parked === 0);
  t.deepEqual(gateway.backend.noted, []);
  t.is(gateway.backend.checkPolls.length, 1);
  other.end();
});

test('a failed poll is retried', async (t) => {
  await using gateway = await transactionGateway();
  await begin(gateway);
  gateway.backend.failures.set('pollChecks', refused('NO_LEADER', 'text'));
  const commands = commandsOf(await producer(gateway, 'p1', 'payments'));
  await eventually(() => gateway.backend.checkPolls.length > 0);
  gateway.backend.failures.delete('pollChecks');
  gateway.backend.checks.push(checkOf(gateway));
  await eventually(() => commands.length === 1);
  t.is(gateway.backend.noted.length, 1);
});

test('checks end with the server', async (t) => {
  await using gateway = await transactionGateway();
  const stream = await producer(gateway, 'p1', 'payments');
  const ended = new Promise<number>((resolve) => {
    stream.once('status', ({ code }) => resolve(code));
  });
  await eventually(() => gateway.backend.parked > 0);
  await gateway.server.close({ graceMs: 200 });
  t.is(await ended, status.UNAVAILABLE);
  t.is(gateway.backend.parked, 0);
});

test('a server that cannot listen leaves nothing behind', async (t) => {
  await using gateway = await transactionGateway();
  let drained = 0;
  const service = createMessagingService(new Gateway({ backend: gateway.backend }));
  const drain = (): void => {
    drained += 1;
    service.drain?.();
  };
  const again = serveGrpc({ address: gateway.address, services: [{ ...service, drain }] });
  await t.throwsAsync(again, { code: 'PORT_IN_USE' });
  t.is(drained, 1);
});

function fakeStream(takes: boolean): ClientStream & { given: number } {
  const stream = {
    authority: '',
    given: 0,
    check: (): boolean => {
      stream.given += 1;
      return takes;
    },
    end: () => undefined,
    close: () => undefined,
  };
  return stream;
}

test('a stream that cannot accept a check is skipped, and new settings replace the old ones', (t) => {
  const publishers = new Publishers();
  const [slow, fast] = [fakeStream(false), fakeStream(true)];
  publishers.set(slow, ['a', 'a']);
  publishers.set(fast, ['a', 'b']);
  t.deepEqual(publishers.topics, ['a', 'b']);
  for (let i = 0; i < 3; i++) t.true(publishers.check('a', query));
  t.is(fast.given, 3);
  publishers.set(fast, ['c']);
  t.false(publishers.check('a', query));
  t.false(publishers.check('b', query));
  publishers.remove(slow);
  t.deepEqual(publishers.topics, ['c']);
  publishers.set(
    fast,
    Array.from({ length: 1500 }, (_, i) => `t${i}`),
  );
  t.is(publishers.topics.length, 1000);
});
