import test from 'ava';
import { connect, json, topic } from '../../../src/client/index.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { CallLimits } from '../../../src/gateway/call-limits.ts';
import type { Delivery, ReceiveRequest } from '../../../src/store/api.ts';
import { call, startGateway, type TestGateway } from '../../gateway/harness.ts';
import { eventually } from '../../gateway/wait.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { message } from '../../support/messages.ts';
import { Proxy } from '../../support/proxy.ts';

/** Gives a retried attempt the same messages, as real leaders do. On a slow machine, the move to the leader loses a response. */
class DeduplicatingBackend extends FakeBackend {
  readonly #responses = new Map<string | undefined, Outcome<readonly Delivery[]>>();

  override async receive(request: ReceiveRequest, limits: CallLimits): Promise<Outcome<readonly Delivery[]>> {
    const response = this.#responses.get(request.attemptId) ?? (await super.receive(request, limits));
    if (response.kind === 'done' && response.value.length > 0)
      this.#responses.set(request.attemptId, response);
    return response;
  }
}

/** Starts a consumer at a server that is not the leader. It identifies messages by their number. */
async function consumeAt(server: TestGateway, servers: readonly TestGateway[] = [server]) {
  const connected: string[] = [];
  const flotilla = await connect({
    addresses: servers.map(({ address }) => address),
    hooks: { connected: ({ address }) => connected.push(address) },
  });
  const got: string[] = [];
  let sent = 0;
  const running = flotilla.consumer('orders', { group: 'workers' }).run(({ value, attempt }) => {
    got.push(`${value.toString()} ${attempt}`);
  });
  return {
    connected,
    /** Sends one message and optionally waits until it is handled. */
    async send(isAwaited = true): Promise<void> {
      sent += 1;
      const body = Buffer.from(String(sent));
      await call(server, 'SendMessage', { messages: [message('orders', { body })] });
      if (isAwaited) await eventually(() => got.length >= sent);
    },
    /** What the handler got, if each message came once, at its first attempt. */
    expected: () => Array.from({ length: sent }, (_, at) => `${at + 1} 1`),
    got,
    async [Symbol.asyncDispose]() {
      await flotilla.close();
      await running;
    },
  };
}

test('a consumer moves to the leader without losing messages, and returns if the leader fails', async (t) => {
  const backend = new DeduplicatingBackend([]);
  backend.addTopic('orders', { queues: 1 });
  await using other = await startGateway({}, undefined, { backend, selfName: 'broker-1' });
  await using leader = await startGateway({}, undefined, { backend });
  await using consumer = await consumeAt(other);
  while (!consumer.connected.includes(leader.address)) await consumer.send(false);
  for (let more = 0; more < 20; more += 1) await consumer.send();
  await leader[Symbol.asyncDispose]();
  for (let more = 0; more < 20; more += 1) await consumer.send();
  t.deepEqual(consumer.got, consumer.expected());
  t.is(consumer.connected.filter((address) => address === leader.address).length, 1);
  const epochs = [...new Set(backend.received.map(({ epoch = 0 }) => epoch))];
  t.true(epochs.length >= 2 && !epochs.includes(0), 'each stream must have its own epoch');
});

for (const transport of ['auto', 'grpc'] as const)
  test(`the server reports a consumer's broken connection to the leader, with transport ${transport}`, async (t) => {
    const backend = new FakeBackend([]);
    backend.addTopic('orders', { queues: 1 });
    await using server = await startGateway({}, undefined, { backend });
    await using proxy = await Proxy.listen(server.address);
    await using flotilla = await connect({ addresses: [proxy.address], transport });
    await call(server, 'SendMessage', { messages: [message('orders')] });
    await new Promise((resolve) => void flotilla.consumer('orders', { group: 'workers' }).run(resolve));
    t.deepEqual(backend.disconnected, []);
    proxy.cut();
    await eventually(() => backend.disconnected.length === 1);
  });

test('a consumer stays where it is if the leader does not respond', async (t) => {
  const backend = new FakeBackend([]);
  backend.addTopic('orders', { queues: 1 });
  await using other = await startGateway({}, undefined, { backend, selfName: 'broker-1' });
  const leader = await startGateway({}, undefined, { backend });
  await leader[Symbol.asyncDispose]();
  await using consumer = await consumeAt(other);
  for (let more = 0; more < 20; more += 1) await consumer.send();
  t.deepEqual(consumer.got, consumer.expected());
  t.deepEqual([...new Set(consumer.connected)], [other.address]);
});

test('a waiting receive is not interrupted when its consumer moves to the leader', async (t) => {
  const backend = new FakeBackend([]);
  backend.addTopic('orders', { queues: 1 });
  await using other = await startGateway({}, undefined, { backend, selfName: 'broker-1' });
  await using leader = await startGateway({}, undefined, { backend });
  const [connected, retried]: [string[], string[]] = [[], []];
  await using flotilla = await connect({
    addresses: other.address,
    hooks: {
      connected: ({ address }) => connected.push(address),
      repeated: ({ reason }) => retried.push(reason),
    },
  });
  t.deepEqual(await flotilla.consumer('orders', { group: 'workers' }).receive({ waitMs: 3000 }), []);
  await eventually(() => connected.includes(leader.address));
  t.deepEqual(retried, []);
});

test('a reader with a backlog moves to the leader', async (t) => {
  const backend = new FakeBackend([]);
  backend.addTopic('orders', { queues: 1 });
  await using other = await startGateway({}, undefined, { backend, selfName: 'broker-1' });
  await using leader = await startGateway({}, undefined, { backend });
  await call(other, 'SendMessage', { messages: [message('orders', { body: Buffer.alloc(600_000) })] });
  const connected: string[] = [];
  const hooks = { connected: ({ address }: { address: string }) => connected.push(address) };
  await using flotilla = await connect({ addresses: other.address, hooks });
  const reader = flotilla.reader('orders');
  t.is((await reader.pull({ queueId: 0, offset: 0 })).length, 1);
  await eventually(() => connected.includes(leader.address));
  t.is((await reader.pull({ queueId: 0, offset: 0 })).length, 1);
});

/** Connects to a server that is not the leader. The topic `orders` has a backlog that makes a reader move to the leader. */
async function clientWithBacklog() {
  const backend = new FakeBackend([]);
  backend.addTopic('orders', { queues: 1 });
  backend.addTopic('payments', { queues: 1, type: 'TRANSACTION' });
  const other = await startGateway({}, undefined, { backend, selfName: 'broker-1' });
  const leader = await startGateway({}, undefined, { backend });
  await call(other, 'SendMessage', { messages: [message('orders', { body: Buffer.alloc(600_000) })] });
  const [connected, retried]: [string[], string[]] = [[], []];
  const flotilla = await connect({
    addresses: other.address,
    hooks: {
      connected: ({ address }) => connected.push(address),
      repeated: ({ reason }) => retried.push(reason),
    },
  });
  return {
    flotilla,
    other,
    leader,
    retried,
    async moveToLeader(): Promise<void> {
      await flotilla.reader('orders').pull({ queueId: 0, offset: 0 });
      await eventually(() => connected.includes(leader.address));
    },
    async [Symbol.asyncDispose]() {
      await flotilla.close();
      await Promise.all([other[Symbol.asyncDispose](), leader[Symbol.asyncDispose]()]);
    },
  };
}

test('a long poll is not interrupted when a reader moves the client to the leader', async (t) => {
  await using client = await clientWithBacklog();
  const poll = client.flotilla.reader('orders').pull({ queueId: 0, offset: 1 }, { waitMs: 3000 });
  await client.moveToLeader();
  t.deepEqual(await poll, []);
  t.deepEqual(client.retried, []);
});

test('the stream for transaction checks stays open when a reader moves the client to the leader', async (t) => {
  await using client = await clientWithBacklog();
  await using _transactions = client.flotilla.transactions(topic('payments', json()), () => 'commit');
  await eventually(() => client.other.stats().telemetryStreams === 1);
  await client.moveToLeader();
  // Wait past the next keepalive ping, which fails the streams of a closed connection.
  await client.flotilla.reader('orders').pull({ queueId: 0, offset: 1 }, { waitMs: 3000 });
  t.deepEqual(
    [client.other, client.leader].map((server) => server.stats().telemetryStreams),
    [1, 0],
  );
});
