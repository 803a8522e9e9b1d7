import { Metadata, Server, type ServerDuplexStream } from '@grpc/grpc-js';
import test from 'ava';
import { ProduceStream } from '../../../src/client/wire/produce/produce-stream.ts';
import { done, type Outcome } from '../../../src/errors/outcome.ts';
import {
  encodeProduceResponse,
  produceMethod,
  readProduceHeader,
  type Places,
} from '../../../src/proto/produce-wire.ts';
import { listenLocally } from '../../support/listen-locally.ts';

const stored = done({ queueIds: [0], queueOffsets: [0] });

test('frames that time out behind a congested connection are not transmitted later', async (t) => {
  const server = new Server();
  const opened = new Promise<ServerDuplexStream<Buffer, Buffer>>((resolve) => {
    const serve = (call: ServerDuplexStream<Buffer, Buffer>): void => {
      call.sendMetadata(new Metadata());
      resolve(call);
    };
    server.addService({ serve: produceMethod }, { serve });
  });
  t.teardown(() => server.forceShutdown());
  await using stream = await ProduceStream.connect(`127.0.0.1:${await listenLocally(server)}`, {
    inFlightMax: Infinity,
  });
  const call = await opened;
  const send = (bytes: number, timeoutMs: number): Promise<Outcome<Places>> =>
    new Promise((resolve) => {
      stream.send([Buffer.alloc(bytes)], resolve, { timeoutMs });
    });

  // The server reads nothing, but it answers the first frame, so the client keeps the stream.
  const count = 200;
  const outcomes = Array.from({ length: count }, () => send(256 * 1024, 3000));
  call.write(encodeProduceResponse(1, stored));
  const timedOut = (await Promise.all(outcomes)).filter(({ kind }) => kind === 'unknown');
  t.is(timedOut.length, count - 1);

  let received = 0;
  call.on('data', (frame: Buffer) => {
    received += 1;
    call.write(encodeProduceResponse(readProduceHeader(frame).sequence, stored));
  });
  t.like(await send(1, 60_000), { kind: 'done' });
  t.true(received < count / 2, `${received} frames arrived, but only those in transit may`);
});
