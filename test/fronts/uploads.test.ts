import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { gzipSync } from 'node:zlib';
import test, { type ExecutionContext } from 'ava';
import { connectAsync } from 'mqtt';
import { ClassicConnection } from '../../src/classic-client/connection.ts';
import { sendMessage } from '../../src/classic-client/requests/produce.ts';
import { connect } from '../../src/client/index.ts';
import { join, prefixBytes } from '../../src/net/joined-messages.ts';
import { memoryBudget, type MemoryUse } from '../../src/net/memory/budget.ts';
import { encodeRequestCall, requestMethod } from '../../src/proto/request-wire.ts';
import { message } from '../support/messages.ts';
import { methodOf, RawClient } from '../support/raw/client.ts';
import { soon, within } from '../support/wait.ts';
import { open } from './amqp/rhea-client.ts';
import { sharedBroker, type TestBroker } from './broker.ts';
import { StompClient } from './stomp/client.ts';

const broker = sharedBroker({ mqtt: true, amqp: true, stomp: true, sets: ['memory.budgetBytes=32MiB'] });
const timeoutMs = 60_000;
const large = randomBytes(600_000).toString('hex');
const { used, waits, refusals } = memoryBudget;

/** Fills a use of the budget, and returns a function that frees it. */
function fill(t: ExecutionContext, use: MemoryUse): () => void {
  let bytes = 16 << 20;
  const free = (): void => {
    memoryBudget.add(use, -bytes);
    bytes = 0;
  };
  memoryBudget.add(use, bytes);
  t.teardown(free);
  return free;
}

const released = (): Promise<void> =>
  within(
    timeoutMs,
    () => used.uploads + used.sends + used.transactions === 0,
    () => JSON.stringify(used),
  );

/** Sends a message on a new connection, and resolves to a description of the outcome. */
type Send = (t: ExecutionContext, to: TestBroker, body: string) => Promise<unknown>;

const mqttOver =
  (scheme: string): Send =>
  async (t, { mqttAddress }, body) => {
    const client = await connectAsync(`${scheme}://${mqttAddress}`, {
      protocolVersion: 5,
      reconnectPeriod: 0,
    });
    t.teardown(() => void client.end(true));
    return new Promise((resolve) => {
      client.on('disconnect', ({ reasonCode }) => resolve(reasonCode)).on('close', () => resolve('closed'));
      client.on('error', () => resolve('closed')).publish('logs', body, { qos: 1 }, () => resolve('stored'));
    });
  };

const protocols: Record<string, { send: Send; refusal: RegExp }> = {
  SDK: {
    refusal: /^stored$/, // The SDK retries.
    async send(_t, { clientAddress }, body) {
      await using flotilla = await connect({ addresses: clientAddress });
      await flotilla.send('ready', body, { timeoutMs });
      return 'stored';
    },
  },
  gRPC: {
    refusal: /^TOO_MANY_REQUESTS .*OVERLOADED/,
    async send(_t, { clientAddress }, body) {
      using client = new RawClient(clientAddress);
      const { status } = await client.call('SendMessage', {
        messages: [message('ready', { body: Buffer.from(body) })],
      });
      return status?.code === 'OK' ? 'stored' : `${status?.code} ${status?.message}`;
    },
  },
  classic: {
    refusal: /ECONNRESET|EPIPE|closed/,
    async send(_t, { clientAddress }, body) {
      using client = new ClassicConnection(clientAddress);
      const target = { topic: 'ready', queueId: 0, producerGroup: 'p' };
      await client.call(sendMessage(target, { body: Buffer.from(body) }), { timeoutMs });
      return 'stored';
    },
  },
  MQTT: { send: mqttOver('mqtt'), refusal: /^137$/ },
  WebSocket: { send: mqttOver('ws'), refusal: /^137$|closed/ },
  AMQP: {
    refusal: /OVERLOADED/,
    send: (t, { amqpAddress }, body) =>
      new Promise((resolve) => {
        const connection = open(t, amqpAddress);
        const sender = connection.open_sender('ready');
        sender.once('sendable', () => sender.send({ body })).on('accepted', () => resolve('stored'));
        connection.on('connection_close', () => resolve(JSON.stringify(connection.error)));
      }),
  },
  STOMP: {
    refusal: /OVERLOADED/,
    async send(t, to, body) {
      await (await stompClient(t, to)).request('SEND', { destination: '/topic/ready' }, body);
      return 'stored';
    },
  },
};

async function stompClient(t: ExecutionContext, { stompAddress }: TestBroker): Promise<StompClient> {
  const client = new StompClient(t, stompAddress);
  await client.send('CONNECT', { 'accept-version': '1.2' }).next('CONNECTED');
  return client;
}

for (const [name, { send, refusal }] of Object.entries(protocols)) {
  const outcomeOf = async (t: ExecutionContext, body: string): Promise<string> =>
    soon(send(t, await broker(), body).then(String, String), timeoutMs, 'the send has an outcome');

  test.serial(`${name}: a large message waits for memory, and a small one does not`, async (t) => {
    const [free, before] = [fill(t, 'sends'), waits.uploads];
    const outcome = outcomeOf(t, large);
    await within(timeoutMs, () => waits.uploads > before, 'the upload waits');
    t.is(await outcomeOf(t, 'small'), 'stored');
    t.true(used.uploads > 0);
    free();
    t.is(await outcome, 'stored');
    await released();
  });

  test.serial(`${name}: a large message is refused if too many are waiting`, async (t) => {
    const [frees, before] = [[fill(t, 'sends'), fill(t, 'uploads')], refusals.uploads];
    const outcome = outcomeOf(t, large);
    await within(timeoutMs, () => refusals.uploads > before, 'the upload is refused');
    for (const free of frees) free();
    t.regex(await outcome, refusal);
    await released();
  });
}

test.serial(
  'gRPC: a topic that fills the queue is refused before a later send to another topic',
  async (t) => {
    using client = new RawClient((await broker()).clientAddress);
    const [free, before] = [fill(t, 'sends'), waits.uploads];
    const send = async (topic: string): Promise<unknown> =>
      (await client.call('SendMessage', { messages: [message(topic, { body: Buffer.alloc(100_000) })] }))
        .status?.code;
    const flood = Array.from({ length: 20 }, () => send('flood'));
    await within(timeoutMs, () => waits.uploads === before + 20, 'the queue is full');
    const calm = send('ready');
    await within(timeoutMs, () => waits.uploads > before + 20, 'the later send arrives');
    free();
    t.is(await calm, 'OK');
    t.true((await Promise.all(flood)).includes('TOO_MANY_REQUESTS'));
    await released();
  },
);

test.serial('gRPC: a call other than SendMessage is refused with a gRPC status', async (t) => {
  using raw = new RawClient((await broker()).clientAddress);
  fill(t, 'sends');
  fill(t, 'uploads');
  const request = encodeRequestCall({ message: Buffer.from(large), timeoutMs });
  await t.throwsAsync(raw.callPath(requestMethod.path, request), {
    message: /RESOURCE_EXHAUSTED: OVERLOADED: too many large/,
  });
});

test.serial('a gRPC request counts until the client ends it, and while it is decompressed', async (t) => {
  const session = connectHttp2(`http://${(await broker()).clientAddress}`);
  t.teardown(() => session.destroy());
  const { path } = methodOf('SendMessage');
  const headers = {
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    'grpc-encoding': 'gzip',
  };
  const compressed = gzipSync(large);
  const request = join([compressed], prefixBytes + compressed.length).fill(1, 0, 1);
  const added: number[] = [];
  const add = memoryBudget.add.bind(memoryBudget);
  memoryBudget.add = (use, bytes) => {
    if (use === 'sends') added.push(bytes);
    add(use, bytes);
  };
  t.teardown(() => void (memoryBudget.add = add));
  const stream = session.request(headers);
  stream.write(request);
  await within(timeoutMs, () => used.uploads === request.length, 'the whole request counts');
  await soon(once(stream.end().resume(), 'close'), timeoutMs, 'the call ends');
  t.true(added.includes(request.length));
  await released();
});

test.serial('open transactions and requests that await a reply are refused at the limit', async (t) => {
  const client = await stompClient(t, await broker());
  const headers = { destination: '/topic/ready', transaction: 'a' };
  await client.send('BEGIN', { transaction: 'a' }).request('SEND', headers, large);
  t.true(used.transactions >= large.length);
  const free = fill(t, 'transactions');
  t.like(await client.send('SEND', headers, 'more').next('ERROR'), { 'error-code': 'OVERLOADED' });
  using raw = new RawClient((await broker()).clientAddress);
  const request = encodeRequestCall({ message: Buffer.from(large), timeoutMs });
  await t.throwsAsync(raw.callPath(requestMethod.path, request), { message: /memory\.budgetBytes/ });
  free();
  await released();
});
