import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import test from 'ava';
import type {
  TelemetryCommand,
  TelemetryCommand__Output,
} from '../../src/proto/gen/apache/rocketmq/v2/TelemetryCommand.ts';
import { languageOf, type ClientLanguage } from '../../src/fronts/rocketmq5/quirks.ts';
import { SessionTable, type ClientStream } from '../../src/gateway/clients/sessions.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { message } from '../support/messages.ts';
import { ScaledClock } from '../support/scaled-clock.ts';
import { call, headers, messagesOf, openTelemetry, receive, startGateway } from './harness.ts';
import { RawConnection, grpcFrame } from './edge/raw-call.ts';
import { eventually } from './wait.ts';

// One test for each client quirk that the server must accommodate. src/fronts/rocketmq5/clients/README.md lists them.

const group = { name: 'billing' };
const topic = { name: 'orders' };

test('languages are recognised by header and user agent, and none is refused', async (t) => {
  const rows: readonly (readonly [string, string | number | undefined, ClientLanguage])[] = [
    ['JAVA', undefined, 'java'],
    ['GO', 'GOLANG', 'go'],
    ['', 'GOLANG', 'go'],
    ['HTTP', 'NODE_JS', 'node'],
    ['', 'NODE_JS', 'node'],
    ['PYTHON', undefined, 'python'],
    ['RUST', undefined, 'rust'],
    ['CPP', undefined, 'cpp'],
    ['DOTNET', 'DOT_NET', 'dotnet'],
    ['', 'LANGUAGE_UNSPECIFIED', 'other'],
    ['COBOL', 99, 'other'],
    ['constructor', undefined, 'other'],
  ];
  for (const [header, userAgent, language] of rows) t.is(languageOf(header, userAgent), language, header);
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  for (const language of ['', 'COBOL', 'DOTNET', '7']) {
    const metadata = headers({ 'x-mq-language': language, 'x-mq-protocol-version': '2.0.0' });
    t.is((await call(gateway, 'QueryRoute', { topic }, { metadata })).status?.code, 'OK');
  }
});

test('Go: a bare heartbeat, without settings, stream, group or type, is OK', async (t) => {
  await using gateway = await startGateway();
  t.is((await call(gateway, 'Heartbeat', {})).status?.code, 'OK');
  t.is((await call(gateway, 'Heartbeat', { clientType: 0 })).status?.code, 'OK');
});

test('Go, Python, C#: a client stays known for 120 s after its last request, even without a stream', (t) => {
  const clock = new FakeClock();
  const table = new SessionTable(clock);
  const stream: ClientStream = {
    authority: 'a:1',
    check: () => true,
    end: () => undefined,
    close: () => undefined,
  };
  table.attach('client', stream);
  table.detach('client', stream);
  clock.advance(120_000);
  table.touch('other');
  t.is(table.size, 2);
  table.attach('other', stream);
  clock.advance(130_000);
  table.touch('third');
  t.is(table.size, 2, 'the first is forgotten, the one with an open stream is not');
  t.is(table.streams, 1);
});

test('Go: a retried call has every header twice', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('ns%orders');
  using connection = await RawConnection.open(gateway.address);
  const twice = {
    'x-mq-client-id': ['go-1', 'go-1'],
    'x-mq-namespace': ['ns', 'ns'],
    'x-mq-language': ['GO', 'GO'],
  };
  const path = '/apache.rocketmq.v2.MessagingService/Heartbeat';
  const response = await connection.call({ path, headers: twice, data: [grpcFrame(Buffer.alloc(0))] });
  t.is(response.grpc, 0);
  t.deepEqual(gateway.backend.alive, ['go-1']);
});

test('Node: each broker of a route has queue id 0; Java, Python, C++, C#: and broker id 0', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders', { queues: 3 });
  gateway.backend.brokers = ['a', 'b', 'c'].map((name, at) => ({
    name,
    address: `10.0.0.${at}:8081`,
    live: true,
  }));
  const { messageQueues } = await call(gateway, 'QueryRoute', { topic });
  for (const name of ['a', 'b', 'c']) {
    const own = messageQueues.filter(({ broker }) => broker?.name === name);
    t.deepEqual(
      own.map(({ id }) => id),
      [0, 1, 2],
    );
  }
  t.true(messageQueues.every(({ broker }) => broker?.id === 0));
});

test('Java: no queue has an unspecified permission or message type; C#: each broker has one address', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.brokers = [
    { name: 'a', address: '10.0.0.1:8081', live: true },
    { name: 'b', address: '[::1]:8081', live: true },
    { name: 'c', address: 'host.example:8081', live: true },
  ];
  for (const type of ['NORMAL', 'FIFO', 'DELAY', 'PRIORITY'] as const) {
    gateway.backend.addTopic('orders', { type, queues: 1 });
    const { messageQueues } = await call(gateway, 'QueryRoute', { topic });
    for (const queue of messageQueues) {
      t.is(queue.permission, 'READ_WRITE');
      t.deepEqual(queue.acceptMessageTypes, type === 'PRIORITY' ? [type, 'NORMAL', 'DELAY'] : [type]);
      t.is(queue.broker?.endpoints?.addresses.length, 1);
      t.true((queue.broker?.endpoints?.addresses[0]?.port ?? 0) > 0);
    }
    t.deepEqual(
      messageQueues.map(({ broker }) => broker?.endpoints?.scheme),
      ['IPv4', 'IPv6', 'DOMAIN_NAME'],
    );
  }
});

test('Go, Python: routes and assignments are the same bytes every time', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.backend.brokers = ['a', 'b', 'c'].map((name) => ({ name, address: `${name}:8081`, live: true }));
  for (const rpc of ['QueryRoute', 'QueryAssignment'] as const) {
    const first = await call(gateway, rpc, { topic, group });
    for (let again = 0; again < 5; again += 1) t.deepEqual(await call(gateway, rpc, { topic, group }), first);
  }
});

test('Go, Python: a dead broker is in no route', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  gateway.backend.brokers = ['a', 'b'].map((name) => ({ name, address: `${name}:8081`, live: name === 'a' }));
  const { messageQueues } = await call(gateway, 'QueryRoute', { topic });
  t.deepEqual([...new Set(messageQueues.map(({ broker }) => broker?.name))], ['a']);
});

test('a drained broker is in no route, unless no other is live', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const routed = async (...live: readonly string[]): Promise<string> => {
    gateway.backend.brokers = ['a', 'b', 'c'].map((name) => ({
      name,
      address: `${name}:8081`,
      live: live.includes(name),
      drained: name !== 'a',
    }));
    const { messageQueues } = await call(gateway, 'QueryRoute', { topic });
    return [...new Set(messageQueues.map(({ broker }) => broker?.name))].join();
  };
  t.is(await routed('a', 'b', 'c'), 'a');
  t.is(await routed('b', 'c'), 'b,c');
});

test('C++: consumer fields in a sent message are ignored, and the first delivery is attempt 1', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const sent = message('orders', {
    systemProperties: { deliveryAttempt: 9, receiptHandle: 'lie', queueId: 77 },
  });
  t.is((await call(gateway, 'SendMessage', { messages: [sent] })).status?.code, 'OK');
  const [got] = messagesOf(await receive(gateway, receiving));
  t.is(got?.systemProperties?.deliveryAttempt, 1);
  t.not(got?.systemProperties?.receiptHandle, 'lie');
  t.true((got?.systemProperties?.queueId ?? 77) < 4);
});

const receiving = {
  group,
  messageQueue: { topic, id: -1 },
  batchSize: 32,
  autoRenew: true,
  longPollingTimeout: { seconds: 0, nanos: 1 },
};

test('Node, C#, Python: digest, encoding and born timestamp are there, whatever the sender set', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const body = Buffer.from('bare');
  await call(gateway, 'SendMessage', {
    messages: [{ topic, body, systemProperties: { messageId: 'm', messageType: 'NORMAL' } }],
  });
  const [got] = messagesOf(await receive(gateway, receiving));
  const checksum = createHash('md5').update(body).digest('hex').toUpperCase();
  t.like(got?.systemProperties, { bodyDigest: { type: 'MD5', checksum }, bodyEncoding: 'IDENTITY' });
  t.truthy(got?.systemProperties?.bornTimestamp);
});

test('C++: nothing found is MESSAGE_NOT_FOUND, never OK without messages', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const frames = await receive(gateway, receiving);
  t.deepEqual(
    frames.map((frame) => frame.status?.code),
    ['MESSAGE_NOT_FOUND', undefined],
  );
});

test('Rust: a receive whose deadline is its polling time waits for less than that', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await call(gateway, 'SendMessage', { messages: [message('orders')] });
  await receive(gateway, { ...receiving, longPollingTimeout: { seconds: 10 } }, { deadlineMs: 10_000 });
  const [request] = gateway.backend.received;
  t.true(request !== undefined && request.pollMs > 0 && request.pollMs <= 9500);
});

test('Go: a receive without a polling time waits, and returns before its deadline', async (t) => {
  const clock = new ScaledClock(0);
  await using gateway = await startGateway({ clock });
  gateway.backend.addTopic('orders');
  const { longPollingTimeout: _, ...request } = receiving;
  const frames = receive(gateway, request, { deadlineMs: 20_000 });
  await eventually(() => gateway.backend.parked === 1);
  t.true((gateway.backend.received[0]?.pollMs ?? 0) > 800);
  clock.advance(19_000);
  t.is((await frames)[0]?.status?.code, 'MESSAGE_NOT_FOUND');
});

test('Java, Rust: a send and an ack have one entry per entry of the request, also when refused', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  for (const name of ['orders', 'nowhere']) {
    const messages = [message(name), message(name)];
    const { entries } = await call(gateway, 'SendMessage', { messages });
    t.is(entries.length, 2);
    t.true(entries.every(({ status }) => status !== null));
    const handles = ['a', ''].map((receiptHandle) => ({ messageId: 'm', receiptHandle }));
    const acked = await call(gateway, 'AckMessage', { group, topic: { name }, entries: handles });
    t.is(acked.entries.length, 2);
    t.true(acked.entries.every(({ status }) => status?.code === 'INVALID_RECEIPT_HANDLE'));
  }
});

test('Node: parked polls end when their client terminates', async (t) => {
  await using gateway = await startGateway({ clock: new ScaledClock(0) });
  gateway.backend.addTopic('orders');
  const parked = receive(
    gateway,
    { ...receiving, longPollingTimeout: { seconds: 20 } },
    { deadlineMs: 30_000 },
  );
  await eventually(() => gateway.stats().waitingPolls === 1);
  await call(gateway, 'NotifyClientTermination', { group });
  t.is((await parked)[0]?.status?.code, 'MESSAGE_NOT_FOUND');
  t.is(gateway.stats().clients, 0);
});

type Stream = ClientDuplexStream<TelemetryCommand, TelemetryCommand__Output>;

async function ended(stream: Stream): Promise<void> {
  stream.end();
  stream.resume();
  await once(stream, 'end');
}

function next(stream: Stream): Promise<TelemetryCommand__Output> {
  return new Promise((resolve) => {
    stream.once('data', resolve);
  });
}

test('Node: its unusual verification response and unknown commands do not affect the stream', async (t) => {
  await using gateway = await startGateway();
  const stream = openTelemetry(gateway);
  stream.write({ status: { code: 'NOT_IMPLEMENTED' }, verifyMessageCommand: { nonce: 'n' } });
  stream.write({});
  stream.write({ threadStackTrace: { nonce: 'n' } });
  const response = next(stream);
  stream.write({ settings: { clientType: 'PRODUCER', publishing: { topics: [] } } });
  // Python needs a status along with the settings, and Java needs the right case.
  t.like(await response, { status: { code: 'OK' }, settings: { pubSub: 'publishing' } });
  await ended(stream);
});

test('the settings, heartbeats and subscriptions of lite consumers are refused', async (t) => {
  await using gateway = await startGateway();
  const text =
    'Flotilla does not support lite topics; use a PushConsumer or SimpleConsumer with a tag or SQL filter';
  const refusal = { status: { code: 'BAD_REQUEST', message: text } };
  for (const clientType of ['LITE_PUSH_CONSUMER', 'LITE_SIMPLE_CONSUMER'] as const) {
    const stream = openTelemetry(gateway);
    const [response, failure] = [next(stream), once(stream, 'error')];
    stream.write({ settings: { clientType, subscription: { group } } });
    t.like(await response, refusal);
    t.like(await failure, [{ details: text }]);
    t.like(await call(gateway, 'Heartbeat', { group, clientType }), refusal);
  }
  t.like(await call(gateway, 'SyncLiteSubscription', { group, topic }), refusal);
});

test('Java: a LitePushConsumer gets settings with which its receives are refused', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const stream = openTelemetry(gateway);
  const response = next(stream);
  stream.write({
    settings: { clientType: 'LITE_PUSH_CONSUMER', userAgent: { language: 'JAVA' }, subscription: { group } },
  });
  const batchSize = (await response).settings?.subscription?.receiveBatchSize ?? 0;
  const [first] = await receive(gateway, { group, messageQueue: { topic }, batchSize, autoRenew: true });
  t.regex(first?.status?.message ?? '', /does not support lite topics/);
  await ended(stream);
});

test('Python: settings of a push consumer have a polling time in whole seconds and a batch', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const stream = openTelemetry(gateway, headers({ 'x-mq-language': 'PYTHON' }));
  const response = next(stream);
  const subscriptions = [{ topic, expression: { type: 'TAG' as const, expression: '*' } }];
  stream.write({ settings: { clientType: 'PUSH_CONSUMER', subscription: { group, subscriptions } } });
  t.like((await response).settings?.subscription, {
    longPollingTimeout: { seconds: 20, nanos: 0 },
    receiveBatchSize: 128,
  });
  await ended(stream);
});

test('Python: an authorization header with empty keys is ignored if authentication is off', async (t) => {
  await using gateway = await startGateway();
  const metadata = headers({
    authorization: 'MQv2-HMAC-SHA1 Credential=, SignedHeaders=x-mq-date-time, Signature=',
  });
  t.is((await call(gateway, 'Heartbeat', {}, { metadata })).status?.code, 'OK');
});

/** The addresses of brokers in routes and assignments for a client, broker by broker. */
async function reachedBy(language: string, hosts: readonly string[], hasTls = false): Promise<string[]> {
  await using gateway = await startGateway({ hasTls });
  gateway.backend.addTopic('orders', { queues: 2 });
  gateway.backend.brokers = hosts.map((host) => ({ name: host, address: `${host}:8081`, live: true }));
  const metadata = headers({ 'x-mq-language': language });
  const { messageQueues } = await call(gateway, 'QueryRoute', { topic }, { metadata });
  const { assignments } = await call(gateway, 'QueryAssignment', { topic, group }, { metadata });
  const seen = [...messageQueues, ...assignments.map((each) => each.messageQueue)].map((queue) => {
    const { scheme = '', addresses = [] } = queue?.broker?.endpoints ?? {};
    return `${queue?.broker?.name}: ${scheme} ${addresses.map(({ host }) => host).join(' ')}`;
  });
  return [...new Set(seen)];
}

test('Java, Go, Python: each broker lists other addresses too, so a minority may be down', async (t) => {
  const own = ['1.1.1.1: IPv4 1.1.1.1', '1.1.1.2: IPv4 1.1.1.2', '1.1.1.3: IPv4 1.1.1.3'];
  const spare = [
    '1.1.1.1: IPv4 1.1.1.1 1.1.1.2',
    '1.1.1.2: IPv4 1.1.1.2 1.1.1.3',
    '1.1.1.3: IPv4 1.1.1.3 1.1.1.1',
  ];
  const three = ['1.1.1.1', '1.1.1.2', '1.1.1.3'];
  t.deepEqual(await reachedBy('DOTNET', three), own);
  t.deepEqual(await reachedBy('JAVA', three, true), spare);
  t.deepEqual(await reachedBy('JAVA', ['a', 'b']), ['a: DOMAIN_NAME a', 'b: DOMAIN_NAME b']);
  t.deepEqual(await reachedBy('PYTHON', three), spare);
  t.deepEqual(await reachedBy('PYTHON', three, true), own, 'it would check the certificate for the list');
  t.deepEqual(await reachedBy('GO', three, true), spare);
  t.deepEqual(await reachedBy('GO', ['[::1]', '[::2]']), ['[::1]: IPv6 ::1 ::2', '[::2]: IPv6 ::2 ::1']);
  const five = await reachedBy('GO', [...three, '1.1.1.4', '1.1.1.5']);
  t.is(five[3], '1.1.1.4: IPv4 1.1.1.4 1.1.1.5 1.1.1.1');
});

test('Node: each broker is a gRPC target with fallbacks, because a failed one is never retried', async (t) => {
  t.deepEqual(await reachedBy('HTTP', ['1.1.1.1', '1.1.1.2', '1.1.1.3']), [
    '1.1.1.1: IPv4 ipv4:1.1.1.1 1.1.1.2 1.1.1.3',
    '1.1.1.2: IPv4 ipv4:1.1.1.2 1.1.1.3 1.1.1.1',
    '1.1.1.3: IPv4 ipv4:1.1.1.3 1.1.1.1 1.1.1.2',
  ]);
  t.deepEqual(await reachedBy('HTTP', ['1.1.1.1', '1.1.1.2']), [
    '1.1.1.1: IPv4 ipv4:1.1.1.1 1.1.1.2',
    '1.1.1.2: IPv4 ipv4:1.1.1.2 1.1.1.1',
  ]);
  t.deepEqual(await reachedBy('HTTP', ['1.1.1.1', '1.1.1.2'], true), [
    '1.1.1.1: IPv4 1.1.1.1',
    '1.1.1.2: IPv4 1.1.1.2',
  ]);
  t.deepEqual(await reachedBy('HTTP', ['a', 'b']), ['a: DOMAIN_NAME a', 'b: DOMAIN_NAME b']);
  t.deepEqual(await reachedBy('HTTP', ['1.1.1.1']), ['1.1.1.1: IPv4 1.1.1.1']);
});

test('Go: host names are fallback addresses too if they fit a TLS server name; Python gets one', async (t) => {
  t.deepEqual(await reachedBy('GO', ['a', 'b']), ['a: IPv4 a b', 'b: IPv4 b a']);
  t.deepEqual(await reachedBy('GO', ['a', '1.1.1.2']), ['a: IPv4 a 1.1.1.2', '1.1.1.2: IPv4 1.1.1.2 a']);
  t.deepEqual(await reachedBy('PYTHON', ['a', 'b']), ['a: DOMAIN_NAME a', 'b: DOMAIN_NAME b']);
  const long = ['a', 'b'].map((name) => name.padEnd(130, '.example'));
  t.deepEqual(
    await reachedBy('GO', long),
    long.map((name) => `${name}: IPv4 ${name}`),
  );
});
