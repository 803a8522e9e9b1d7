import { Server, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { Reader, Writer } from '../../../src/bytes/bytes.ts';
import { rawMethod } from '../../../src/proto/frame.ts';
import { isPack } from '../../../src/model/message/pack/layout.ts';
import { until } from '../../gateway/forward/harness.ts';
import { clientOf, fakeServer } from './fake-server.ts';
import { listenLocally } from '../../support/listen-locally.ts';
import { freezeTime } from '../../support/frozen-time.ts';

test('a server that takes no packs gets the messages one by one', async (t) => {
  const server = await fakeServer(t, { takesPacks: false });
  const client = await clientOf(t, [server]);
  const receipts = await Promise.all(['a', 'b'].map((text) => client.send('t', text)));
  t.deepEqual(
    receipts.map(({ place }) => place?.offset),
    [100, 101],
  );
  // A frame of single messages has at most 1,024.
  t.is(
    await client.sendAll(
      't',
      Array.from({ length: 3000 }, () => 'x'),
    ),
    3000,
  );
  const { sends } = server.leader;
  t.false(sends.some(({ records }) => isPack(records)));
  t.is(
    sends.reduce((sum, { count }) => sum + count, 0),
    3002,
  );
  const stored = Buffer.concat(sends.map(({ records }) => records)).toString('latin1');
  t.true(receipts.every(({ messageId }) => stored.includes(messageId)));
});

test.serial('a pack with an unknown outcome is never retried as single messages', async (t) => {
  const [packs, singles] = [await fakeServer(t), await fakeServer(t, { takesPacks: false })];
  const client = await clientOf(t, [packs, singles]);
  packs.leader.held = true;
  const resumeTime = freezeTime(t);
  const sent = client.send('t', 'hello', { timeoutMs: 800 });
  await until(() => packs.leader.sends.length === 1, 'the pack arrived');
  packs.stop();
  resumeTime();
  await t.throwsAsync(sent, { code: 'OUTCOME_UNKNOWN' });
  t.is(singles.leader.sends.length, 0);
  t.like(await client.send('t', 'next'), { place: { offset: 100 } });
});

/** A server that implements none of Flotilla's own RPCs. */
async function otherServer(
  respond: (messages: number) => Buffer,
): Promise<{ server: Server; address: string }> {
  const server = new Server();
  const path = '/apache.rocketmq.v2.MessagingService/SendMessage';
  const SendMessage = rawMethod(path, { requestStream: false, responseStream: false });
  const serve = ({ request }: ServerUnaryCall<Buffer, Buffer>, reply: sendUnaryData<Buffer>): void => {
    const reader = new Reader(request);
    let messages = 0;
    for (; reader.remaining > 0; messages += 1) {
      reader.varint();
      reader.bytes();
    }
    reply(null, respond(messages));
  };
  server.addService({ SendMessage }, { SendMessage: serve });
  const port = await listenLocally(server);
  return { server, address: `127.0.0.1:${port}` };
}

function status(code: number, message: string): Buffer {
  return new Writer().varint(0x08).varint(code).varint(0x12).string(message).finish();
}

test('the client falls back to SendMessage if the server has no produce stream', async (t) => {
  const codes = [20000, 50001, 20000, 40402];
  const { server, address } = await otherServer((messages) => {
    const [code = 0] = codes.splice(0, 1);
    const response = new Writer().varint(0x0a).bytes(status(code, 'as told'));
    for (let at = 0; at < messages; at += 1)
      response.varint(0x12).bytes(
        new Writer()
          .varint(0x20)
          .varint(5 + at)
          .finish(),
      );
    return response.finish();
  });
  t.teardown(() => server.forceShutdown());
  const repeated: string[] = [];
  const client = await connect({
    addresses: address,
    hooks: { repeated: ({ code }) => repeated.push(code) },
  });
  t.teardown(() => client.close({ drainMs: 0 }));
  t.like(await client.send('t', 'a'), { place: undefined, topic: 't' });
  await client.send('t', 'b');
  t.deepEqual(repeated, ['OUTCOME_UNKNOWN']);
  await t.throwsAsync(client.send('t', 'c'), { code: 'TOPIC_NOT_FOUND' });
});

test('a server without the produce stream gets FIFO and delayed messages one per request', async (t) => {
  const counts: number[] = [];
  const { server, address } = await otherServer((messages) => {
    counts.push(messages);
    const response = new Writer().varint(0x0a).bytes(status(20000, ''));
    for (let at = 0; at < messages; at += 1) response.varint(0x12).bytes(Buffer.alloc(0));
    return response.finish();
  });
  t.teardown(() => server.forceShutdown());
  await using client = await connect({ addresses: address });
  for (const options of [{ messageGroup: 'a' }, { delayMs: 60_000 }])
    await Promise.all(['1', '2', '3'].map((value) => client.send('t', value, options)));
  t.deepEqual(counts, [1, 1, 1, 1, 1, 1]);
  const batch = ['1', '2'].map((value) => ({ value, messageGroup: 'a' }));
  await t.throwsAsync(client.sendBatch('t', batch), { code: 'LIMIT_EXCEEDED', message: /one at a time/ });
});
