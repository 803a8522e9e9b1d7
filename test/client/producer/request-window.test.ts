import test from 'ava';
import { RequestWindow } from '../../../src/client/wire/produce/request-window.ts';
import { clientOf, fakeServer } from './fake-server.ts';

test('a free slot goes to the oldest request that has not timed out', async (t) => {
  const window = new RequestWindow(1);
  t.deepEqual([window.tryAcquire(), window.tryAcquire()], [true, false]);
  const [late, first, second] = [window.wait(1), window.wait(Infinity), window.wait(Infinity)];
  t.false(await late);
  for (const next of [first, second]) {
    window.release();
    t.deepEqual([window.tryAcquire(), await next], [false, true]);
  }
  window.release();
  t.true(window.tryAcquire());
});

test('sends to more topics than the window holds wait without a refusal', async (t) => {
  const topics = Array.from({ length: 700 }, (_, at) => `t${at}`);
  const codes: string[] = [];
  const client = await clientOf(t, [await fakeServer(t, { topics })], {
    hooks: { repeated: ({ code }) => void codes.push(code) },
  });
  await Promise.all(topics.map((topic) => client.send(topic, 'x', { timeoutMs: 60_000 })));
  t.false(codes.includes('OVERLOADED'));
});
