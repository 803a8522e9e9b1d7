import { randomBytes } from 'node:crypto';
import { connect as connectHttp2, createServer } from 'node:http2';
import type { Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { connect, type ConnectOptions } from '../../src/client/index.ts';
import { ProduceStream } from '../../src/client/wire/produce/produce-stream.ts';
import { preface } from '../../src/net/lane/frames.ts';
import { sharedLanePath } from '../../src/net/lane/shared-frames.ts';
import { Listener } from '../../src/net/listener.ts';
import { startGateway } from '../gateway/harness.ts';
import { Proxy } from '../support/proxy.ts';

interface World {
  readonly proxy: Proxy;
  /** The number of lanes that clients have tried to open, and the services that they have called on them. */
  readonly seen: { lanes: number; services: Set<string> };
}

const ignore = (): void => undefined;

/** Starts a gateway that clients reach only through a proxy, which observes their lanes. */
async function start(t: ExecutionContext, via?: typeof http2Proxy): Promise<World> {
  const gateway = await startGateway();
  t.teardown(() => gateway[Symbol.asyncDispose]());
  const proxy = await Proxy.listen((await via?.(t, gateway.address)) ?? gateway.address);
  t.teardown(() => proxy[Symbol.asyncDispose]());
  gateway.backend.brokers = [{ name: 'broker-0', address: proxy.address, live: true }];
  gateway.backend.addTopic('orders', { queues: 1 });
  const seen = { lanes: 0, services: new Set<string>() };
  proxy.alter = (chunk, to) => {
    if (to === 'server' && chunk.indexOf(preface) === 0) seen.lanes += 1;
    const service = /"path":"\/flotilla\.v1\.(\w+)/.exec(chunk.toString('latin1', 0, 1000))?.[1];
    if (service !== undefined) seen.services.add(service);
    return chunk;
  };
  return { proxy, seen };
}

/** Starts a proxy that terminates HTTP/2 and forwards each call with its headers, as Envoy and nginx do. */
async function http2Proxy(t: ExecutionContext, target: string): Promise<string> {
  const upstream = connectHttp2(`http://${target}`).on('error', ignore);
  const server = createServer().on('stream', (stream, headers) => {
    const request = upstream.request(headers).on('error', ignore);
    let trailers = {};
    stream
      .on('error', ignore)
      .on('close', () => request.destroy())
      .pipe(request);
    stream.on('wantTrailers', () => stream.sendTrailers(trailers));
    request.on('trailers', (received: object) => (trailers = received));
    request.on('response', (response) => {
      if (stream.closed || stream.destroyed) return;
      const endStream = 'grpc-status' in response;
      stream.respond(response, { endStream, waitForTrailers: !endStream });
      request.pipe(stream);
    });
  });
  const sockets: Socket[] = [];
  const listener = await Listener.listen('127.0.0.1:0', (socket) => {
    sockets.push(socket);
    server.emit('connection', socket);
  });
  t.teardown(() => {
    listener.close();
    for (const open of [upstream, ...sockets]) open.destroy();
  });
  return `127.0.0.1:${listener.port}`;
}

/** Sends, consumes and reads a large message, and checks that no call had to be retried. */
async function exercise(t: ExecutionContext, { proxy }: World, options: ConnectOptions = {}): Promise<void> {
  const hooks = { repeated: () => t.fail('a call was retried') };
  await using client = await connect({ addresses: proxy.address, hooks, ...options });
  const value = randomBytes(100_000);
  await client.send('orders', value);
  for await (const message of client.consumer('orders', { group: 'workers' })) {
    t.true(value.equals(message.body));
    break;
  }
  const reader = client.reader('orders');
  for (let read = 0; read < 10; read++) {
    const [message] = await reader.pull({ queueId: 0, offset: 0 });
    t.true(message !== undefined && value.equals(message.body));
  }
}

test.serial('the SDK sends, consumes and reads on lanes, and reuses the lane for reads', async (t) => {
  const world = await start(t);
  await exercise(t, world, { transport: 'auto' });
  t.deepEqual([...world.seen.services].sort(), ['Consume', 'Produce', 'Read']);
  t.true(world.seen.lanes <= 4);
});

test.serial('the transport option and FLOTILLA_TRANSPORT keep the SDK on gRPC', async (t) => {
  const [byOption, byVariable] = [await start(t), await start(t)];
  await exercise(t, byOption, { transport: 'grpc' });
  t.teardown(() => void delete process.env['FLOTILLA_TRANSPORT']);
  process.env['FLOTILLA_TRANSPORT'] = 'grpc';
  await exercise(t, byVariable);
  t.is(byOption.seen.lanes + byVariable.seen.lanes, 0);
  process.env['FLOTILLA_TRANSPORT'] = 'quic';
  await t.throwsAsync(connect({ addresses: byOption.proxy.address }), {
    code: 'INVALID_ARGUMENT',
    message: /set it to auto or grpc/,
  });
});

test.serial(
  'behind an HTTP/2 proxy, the SDK tries one lane for streams and one for reads, and stays on gRPC',
  async (t) => {
    const world = await start(t, http2Proxy);
    await exercise(t, world);
    t.is(world.seen.lanes, 2);
  },
);

test.serial('a stream falls back to gRPC if the network discards its lane silently', async (t) => {
  const { proxy, seen } = await start(t);
  const observe = proxy.alter;
  proxy.alter = (chunk, to) => (observe(chunk, to).indexOf(preface) === 0 ? Buffer.alloc(0) : chunk);
  for (let count = 0; count < 2; count++) {
    await using stream = await ProduceStream.connect(proxy.address, { connectTimeoutMs: 2000 });
    t.true(stream.takesPacks);
  }
  t.is(seen.lanes, 1);
});

for (const isSupported of [true, false])
  test.serial(
    `many consumers ${isSupported ? 'share a lane' : 'use gRPC if the broker has no shared lanes'}`,
    async (t) => {
      const { proxy } = await start(t);
      let attempts = 0;
      proxy.alter = (chunk, to) => {
        const at = to === 'server' ? chunk.indexOf(sharedLanePath) : -1;
        if (at < 0) return chunk;
        attempts += 1;
        // To an older broker, the path is an unknown method.
        return isSupported ? chunk : Buffer.from(chunk).fill('x', at + 1, at + 2);
      };
      const hooks = { repeated: () => t.fail('a call was retried') };
      await using client = await connect({ addresses: proxy.address, hooks });
      await client.send('orders', 'paid');
      for (let count = 0; count < 10; count++) {
        const consumer = client.consumer('orders', { group: `group-${count}` });
        const body = new Promise(
          (resolve, reject) => void consumer.run(({ value }) => resolve(value.toString())).catch(reject),
        );
        t.is(await body, 'paid');
      }
      t.is(attempts, isSupported ? 1 : 3);
    },
  );
