import test, { type ExecutionContext } from 'ava';
import { connect, type ConnectOptions } from '../../../src/client/index.ts';
import { preface } from '../../../src/net/lane/frames.ts';
import { openingMax } from '../../../src/net/lane/shared-client-lane.ts';
import { call, startGateway } from '../../gateway/harness.ts';
import { eventually } from '../../gateway/wait.ts';
import { message } from '../../support/messages.ts';
import { Proxy } from '../../support/proxy.ts';

const topics = Array.from({ length: 50 }, (_, at) => `t${at}`);

/** Connects a client through a proxy that counts its connections. */
async function start(t: ExecutionContext, options: ConnectOptions = {}) {
  const gateway = await startGateway();
  t.teardown(() => gateway[Symbol.asyncDispose]());
  const { backend } = gateway;
  const proxy = await Proxy.listen(gateway.address);
  t.teardown(() => proxy[Symbol.asyncDispose]());
  backend.brokers = [{ name: 'broker-0', address: proxy.address, live: true }];
  for (const topic of topics) backend.addTopic(topic, { queues: 1 });
  const client = await connect({ addresses: proxy.address, transport: 'auto', ...options });
  t.teardown(() => client.close({ drainMs: 0 }));
  const opened = { lanes: 0, grpc: 0 };
  proxy.alter = (chunk, to) => {
    if (to === 'server' && chunk.indexOf(preface) === 0) opened.lanes += 1;
    if (to === 'server' && chunk.indexOf('PRI * HTTP/2') === 0) opened.grpc += 1;
    return chunk;
  };
  const got = new Set<string>();
  const send = (topic: string, body: Buffer) =>
    call(gateway, 'SendMessage', { messages: [message(topic, { body })] });
  return {
    backend,
    proxy,
    client,
    opened,
    send,
    consume(): void {
      for (const topic of topics)
        void client
          .consumer(topic, { group: 'workers' })
          .run(({ body }) => void got.add(`${topic} ${body.length}`));
    },
    /** Sends a message of a new size to each topic, and waits until all have been handled. */
    async deliver(bytes: number, to = topics): Promise<void> {
      await Promise.all(to.map((topic) => send(topic, Buffer.alloc(bytes))));
      await eventually(() => to.every((topic) => got.has(`${topic} ${bytes}`)));
    },
  };
}

test.serial('consumers share a connection and a lane, until one of them is busy', async (t) => {
  const world = await start(t);
  world.consume();
  await world.deliver(1);
  t.deepEqual(world.opened, { lanes: 5, grpc: 1 });
  await world.deliver(1 << 20, ['t20']);
  await eventually(() => world.opened.lanes === 6);
  await world.deliver(2);
  t.deepEqual(world.opened, { lanes: 6, grpc: 1 });
});

test.serial('a broken shared lane is reported for each consumer, and all of them reconnect', async (t) => {
  const world = await start(t);
  world.consume();
  await world.deliver(1);
  world.proxy.cut();
  await eventually(() => new Set(world.backend.disconnected).size === topics.length);
  await world.deliver(2);
  t.true(world.opened.lanes + world.opened.grpc <= 16);
});

test.serial(
  'a consumer that holds a message reconnects before the idle ones that wait to open',
  async (t) => {
    const { client, proxy, send } = await start(t);
    const idle = 3 * openingMax;
    for (let at = 0; at < idle; at += 1)
      void client.consumer('t0', { group: `idle-${at}` }).run(() => undefined);
    await send('t1', Buffer.from('held'));
    await new Promise((started) => {
      void client.consumer('t1', { group: 'holder' }).run(() => new Promise(() => started(undefined)));
    });
    let requests = '';
    proxy.cut();
    proxy.alter = (chunk, to) => {
      if (to === 'server') requests += chunk.toString('latin1');
      return chunk;
    };
    const lastIdle = `idle-${idle - 1}`;
    await eventually(() => requests.includes('holder') && requests.includes(lastIdle));
    t.true(requests.indexOf('holder') < requests.indexOf(lastIdle));
  },
);

test.serial('without lanes, consumers share gRPC connections', async (t) => {
  const world = await start(t, { transport: 'grpc' });
  world.consume();
  await world.deliver(1);
  t.deepEqual(world.opened, { lanes: 0, grpc: 4 });
});

test.serial('many waiting reads share one lane', async (t) => {
  const { client, opened, send } = await start(t);
  const pulls = topics.map((topic) =>
    client.reader(topic).pull({ queueId: 0, offset: 0 }, { waitMs: 60_000 }),
  );
  await eventually(() => opened.lanes === 1);
  await Promise.all(topics.map((topic) => send(topic, Buffer.from(topic))));
  t.deepEqual(
    (await Promise.all(pulls)).map(([first]) => first?.body.toString()),
    topics,
  );
  t.is(opened.lanes, 1);
});
