import test from 'ava';
import type { ReceiveMessageRequest } from '../../src/proto/gen/apache/rocketmq/v2/ReceiveMessageRequest.ts';
import { refused } from '../../src/errors/outcome.ts';
import { limitDeliveries } from '../support/delivery-limit.ts';
import { message } from '../support/messages.ts';
import {
  call,
  headers,
  messagesOf,
  openTelemetry,
  receive,
  receiveUnread,
  startGateway,
  stopReading,
  type TestGateway,
} from './harness.ts';
import { eventually } from './wait.ts';

const mebibyte = 1 << 20;

function receiveOf(group: string, change: object = {}): ReceiveMessageRequest {
  return {
    group: { name: group },
    messageQueue: { topic: { name: 'orders' }, id: 0 },
    filterExpression: { type: 'TAG', expression: '*' },
    batchSize: large.batchSize,
    invisibleDuration: { seconds: 60 },
    longPollingTimeout: { seconds: 0 },
    ...change,
  };
}

async function store(gateway: TestGateway, count: number, bytes: number): Promise<void> {
  gateway.backend.addTopic('orders');
  for (let i = 0; i < count; i += 1)
    await call(gateway, 'SendMessage', { messages: [message('orders', { body: Buffer.alloc(bytes, 120) })] });
}

/** Receives until no more messages arrive, and returns their number. */
async function takeAll(gateway: TestGateway, group: string): Promise<number> {
  for (let taken = 0; ;) {
    const messages = messagesOf(await receive(gateway, receiveOf(group)));
    if (messages.length === 0) return taken;
    taken += messages.length;
  }
}

/** Makes a 2 MiB response. The client library reads 16 messages from the connection before it stops. */
const large = { batchSize: 32, messageBytes: 64 * 1024 } as const;

test('the unread data of a client is bounded, and the excess is given back for other clients', async (t) => {
  await using gateway = await startGateway({ unreadBytesPerConnectionMax: 3 * mebibyte });
  await store(gateway, 4 * large.batchSize, large.messageBytes);
  using _lazy = receiveUnread(gateway, receiveOf('workers'), 4);
  await eventually(() => gateway.refusals.of('gateway-unread') === 3);
  t.is(await takeAll(gateway, 'audit'), 4 * large.batchSize, 'another group gets all of it');
  const others = await takeAll(gateway, 'workers');
  t.is(others, 3 * large.batchSize, 'another member of the group gets what was given back');
});

test.serial('the total unread data is bounded and leaves room for one more client', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 4 * large.batchSize, large.messageBytes);
  limitDeliveries(t, 5 * mebibyte);
  using _lazy = receiveUnread(gateway, receiveOf('workers'), 4);
  await eventually(() => gateway.refusals.of('gateway-unread') === 3);
  t.is(messagesOf(await receive(gateway, receiveOf('audit'))).length, large.batchSize);
});

test.serial('a response that is read or abandoned frees its space', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 2 * large.batchSize, large.messageBytes);
  limitDeliveries(t, 3 * mebibyte);
  t.is(await takeAll(gateway, 'readers'), 2 * large.batchSize);
  const lazy = receiveUnread(gateway, receiveOf('workers'), 2);
  await eventually(() => gateway.refusals.of('gateway-unread') === 1);
  lazy[Symbol.dispose]();
  // This would exceed the limit together with what the lazy client held.
  let taken = 0;
  for (const end = performance.now() + 10_000; taken === 0 && performance.now() < end;)
    taken = messagesOf(await receive(gateway, receiveOf('audit'))).length;
  t.is(taken, large.batchSize);
});

test('a connection parks no more polls than remain for others, however many client ids it uses', async (t) => {
  await using gateway = await startGateway({ pollsMax: 6 });
  gateway.backend.addTopic('orders');
  const long = { longPollingTimeout: { seconds: 10 } };
  using _many = receiveUnread(gateway, receiveOf('workers', long), 10);
  await eventually(() => gateway.refusals.of('gateway-polls') === 7);
  const other = receive(gateway, receiveOf('audit', { longPollingTimeout: { seconds: 1 } }));
  t.is((await other)[0]?.status?.code, 'MESSAGE_NOT_FOUND', 'it waited');
});

test('each client has its own limit on parked polls', async (t) => {
  await using gateway = await startGateway({ pollsPerClientMax: 1 });
  gateway.backend.addTopic('orders');
  const parked = receive(gateway, receiveOf('workers', { longPollingTimeout: { seconds: 2 } }));
  await eventually(() => gateway.backend.parked === 1);
  const [status] = await receive(gateway, receiveOf('workers'));
  t.like(status?.status, {
    code: 'TOO_MANY_REQUESTS',
    message:
      'too many concurrent long polls: client client-1 has reached the per-client limit of 1; retry later',
  });
  await parked;
});

test('an exhausted quota is TOO_MANY_REQUESTS with the reason', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const reason = 'topic orders has a max-send-rate of 10 messages per second';
  gateway.backend.failures.set('send', refused('QUOTA_EXCEEDED', reason));
  const response = await call(gateway, 'SendMessage', { messages: [message('orders')] });
  const status = { code: 'TOO_MANY_REQUESTS', message: `QUOTA_EXCEEDED: ${reason}` };
  t.like(response, { status, entries: [{ status }] });
});

test('a telemetry stream that is not read is paused and blocks no other client', async (t) => {
  await using gateway = await startGateway();
  const settings = (body: string): object => ({
    settings: {
      clientType: 'PRODUCER',
      publishing: { topics: [{ name: 'orders' }] },
      accessPoint: { addresses: [{ host: body, port: 1 }] },
    },
  });
  gateway.backend.addTopic('orders');
  const lazy = openTelemetry(gateway, headers({ 'x-mq-client-id': 'lazy' }));
  lazy.on('error', () => undefined);
  stopReading(lazy);
  const commands = 400;
  let taken = 0;
  for (let i = 0; i < commands; i += 1) lazy.write(settings('x'.repeat(65_536)), () => (taken += 1));
  const busy = openTelemetry(gateway, headers({ 'x-mq-client-id': 'busy' }));
  busy.on('error', () => undefined);
  for (let i = 0; i < 300; i += 1) {
    busy.write(settings('y'));
    await new Promise((resolve) => busy.once('data', resolve));
  }
  // This much fits in the HTTP/2 windows and the queues at both ends.
  t.true(taken <= 100, `${taken} of ${commands} were read`);
  lazy.cancel();
  busy.end();
});
