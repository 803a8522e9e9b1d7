import { once } from 'node:events';
import test from 'ava';
import { Client, credentials, type ServerWritableStream, type ServiceDefinition } from '@grpc/grpc-js';
import { GrpcServer } from '../../src/net/grpc-server.ts';
import { streamBelow, writeMessages } from '../../src/net/joined-messages.ts';

const path = '/test.Numbers/List';
const bytes = (value: Buffer): Buffer => value;
const definition: ServiceDefinition = {
  list: {
    path,
    requestStream: false,
    responseStream: true,
    requestSerialize: bytes,
    requestDeserialize: bytes,
    responseSerialize: bytes,
    responseDeserialize: bytes,
  },
};

interface CallResult {
  readonly whole: Promise<boolean>;
  readonly call: ServerWritableStream<Buffer, Buffer>;
}

/** A server that answers one call with these messages, and a client that has made the call. */
async function respondWith(messages: () => Iterable<Buffer>, { below = true }: { below?: boolean } = {}) {
  let settle: (result: CallResult) => void = () => undefined;
  const completed = new Promise<CallResult>((resolve) => (settle = resolve));
  const list = (call: ServerWritableStream<Buffer, Buffer>): void => {
    if (!below) Object.defineProperty(call, 'call', { value: wrapped(Reflect.get(call, 'call')) });
    const whole = writeMessages(call, messages()).then((left) => {
      if (left) call.end();
      return left;
    });
    settle({ whole, call });
  };
  const server = await GrpcServer.listen('127.0.0.1:0', [{ definition, implementation: { list } }]);
  const client = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
  const stream = client.makeServerStreamRequest(path, bytes, bytes, Buffer.alloc(0));
  return {
    stream,
    completed,
    async [Symbol.asyncDispose](): Promise<void> {
      client.close();
      await server[Symbol.asyncDispose]();
    },
  };
}

/** The same call, but its stream is kept under another name. */
function wrapped(inner: unknown): unknown {
  if (typeof inner !== 'object' || inner === null) throw new Error('a call has no inner one');
  return new Proxy(inner, {
    get(target, name): unknown {
      const value: unknown = name === 'stream' ? undefined : Reflect.get(target, name);
      return typeof value === 'function'
        ? (...args: unknown[]): unknown => Reflect.apply(value, target, args)
        : value;
    },
  });
}

const sizes = [0, 1, 100, 200_000, 100_000, 4 * 1024 * 1024 - 100, 3, 300_000];

for (const below of [true, false])
  test(`messages of all sizes arrive whole and in order${below ? '' : ', also where grpc-js hides the stream'}`, async (t) => {
    const messages = sizes.map((size, index) => Buffer.alloc(size, index));
    await using rig = await respondWith(() => messages, { below });
    const received: Buffer[] = [];
    rig.stream.on('data', (message: Buffer) => received.push(message));
    await once(rig.stream, 'end');
    const { whole, call } = await rig.completed;
    t.true(await whole);
    t.is(
      streamBelow(call) !== undefined,
      below,
      'the installed grpc-js has the stream at the expected property',
    );
    t.deepEqual(
      received.map((message) => message.length),
      sizes,
    );
    t.true(received.every((message, index) => message.equals(messages[index] ?? Buffer.alloc(0))));
  });

test('a client that disconnects between two pieces misses the rest, and the server notices', async (t) => {
  let createdCount = 0;
  await using rig = await respondWith(function* () {
    for (; createdCount < 1000; createdCount += 1) yield Buffer.alloc(200_000);
  });
  rig.stream.on('error', () => undefined);
  rig.stream.once('data', () => rig.stream.cancel());
  const { whole } = await rig.completed;
  t.false(await whole);
  t.true(createdCount < 1000, 'unread messages are not created');
});

test("the installed grpc-js has the HTTP/2 stream of a client's call at the expected property", async (t) => {
  await using rig = await respondWith(() => [Buffer.alloc(1)]);
  await once(rig.stream, 'metadata');
  t.not(streamBelow(rig.stream), undefined);
  await once(rig.stream.resume(), 'end');
});
