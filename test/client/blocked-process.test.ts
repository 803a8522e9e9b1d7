import test from 'ava';
import { ProduceStream } from '../../src/client/wire/produce/produce-stream.ts';
import { startGateway } from '../gateway/harness.ts';

const block = (ms: number): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test.serial('a producer connects although its process is blocked beyond the connect timeout', async (t) => {
  await using gateway = await startGateway();
  const connecting = ProduceStream.connect(gateway.address, { connectTimeoutMs: 3000 });
  block(3100);
  await using stream = await connecting;
  t.true(stream.writable);
});

test.serial('a producer keeps its stream although its process is blocked beyond a timeout', async (t) => {
  await using gateway = await startGateway();
  await using stream = await ProduceStream.connect(gateway.address);
  stream.send([], () => undefined, { timeoutMs: 100 });
  block(700);
  await stream.settled();
  t.is(stream.broken, undefined);
});
