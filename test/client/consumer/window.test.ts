import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { Window } from '../../../src/client/consumer/prefetch/window.ts';
import { defaultLimits } from '../../../src/store/limits.ts';
import { within } from '../../support/wait.ts';
import { brokerWith, numbers } from '../support.ts';

const capacity = 16;

interface Load {
  /** How long the server takes to deliver requested messages. */
  readonly roundMs: number;
  /** The round trip that the consumer has measured. @default roundMs */
  readonly knownMs?: number;
  /** How many messages the handlers finish per millisecond. */
  readonly speedAt: (nowMs: number) => number;
}

/** Consumes an endless backlog for 30 simulated seconds, and returns the figures of the last 10. */
function simulate({ roundMs, knownMs = roundMs, speedAt }: Load): { perSecond: number; prefetchMax: number } {
  const window = new Window({ capacity, jobSize: 1, prefetch: undefined, reserve: 0 });
  window.noteAttemptLimit(17);
  const due = new Map<number, number>();
  let [ready, handled, prefetchMax] = [0, 0, 0];
  for (let nowMs = 0; nowMs < 30_000; nowMs += 1) {
    if (nowMs === 20_000) [handled, prefetchMax] = [0, 0];
    const arrived = due.get(nowMs) ?? 0;
    if (arrived > 0) window.arrived(arrived, 0, ready === 0, nowMs);
    const taken = Math.min((ready += arrived), speedAt(nowMs));
    for (let index = 0; index < taken; index += 1) window.taken(0);
    ready -= taken;
    handled += taken;
    due.set(nowMs + roundMs, window.grant(ready === 0 ? capacity : 0, nowMs, knownMs)?.messages ?? 0);
    prefetchMax = Math.max(prefetchMax, ready + window.credit);
  }
  return { perSecond: handled / 10, prefetchMax };
}

test('the prefetch of fast handlers grows to 65,536 messages', (t) => {
  t.is(simulate({ roundMs: 100, speedAt: () => 1000 }).prefetchMax, 65_536);
});

for (const roundMs of [5, 80, 300])
  test(`handlers stay busy if a round of replication takes ${roundMs} ms`, (t) => {
    const { perSecond, prefetchMax } = simulate({ roundMs, speedAt: () => 10 });
    t.true(perSecond > 9500, `${perSecond} messages per second`);
    t.true(prefetchMax < 6000, `${prefetchMax} prefetched messages`);
  });

test('waiting for slow deliveries does not collapse the prefetch, even if acknowledgements are fast', (t) => {
  const { perSecond } = simulate({ roundMs: 300, knownMs: 5, speedAt: () => 10 });
  // A prefetch of 200 ms can keep the handlers busy for at most two thirds of each round.
  t.true(perSecond > 5000, `${perSecond} messages per second`);
});

test('the prefetch shrinks to 200 ms of work when the handlers slow down', (t) => {
  const { prefetchMax } = simulate({ roundMs: 5, speedAt: (nowMs) => (nowMs < 5000 ? 30 : 1) });
  t.true(prefetchMax <= 200 + 2 * capacity, `${prefetchMax} prefetched messages`);
});

test.serial('a prefetch above the lease limit of a queue delivers each message once', async (t) => {
  const { flotilla, failures } = await brokerWith(t, { name: 'jobs', queues: 1 });
  const count = 3 * defaultLimits.maxLeasesPerQueue;
  await flotilla.sendAll('jobs', numbers(count).map(String), { timeoutMs: 120_000 });
  const offsets: number[] = [];
  const consumer = flotilla.consumer('jobs', { group: 'workers' });
  await consumer.run(({ offset }) => void (offsets.push(offset) === count && consumer.close()));
  t.is(new Set(offsets).size, count);
  t.deepEqual(failures, []);
});

test.serial('a handled message is freed although the prefetch buffer never runs empty', async (t) => {
  setFlagsFromString('--expose-gc');
  const { flotilla } = await brokerWith(t, { name: 'videos', queues: 1 });
  for (const _ of numbers(12)) await flotilla.send('videos', Buffer.alloc(1 << 20));
  const bodies: WeakRef<ArrayBufferLike>[] = [];
  const consumer = flotilla.consumer('videos', { group: 'encoders', concurrency: 1, prefetch: 12 });
  let resume = (): void => undefined;
  const running = consumer.run(async ({ body }) => {
    bodies.push(new WeakRef(body.buffer));
    await (bodies.length === 8 ? new Promise<void>((resolve) => (resume = resolve)) : setImmediate());
  });
  const isFreed = (): boolean => {
    runInNewContext('gc()');
    return bodies.length === 8 && bodies.slice(0, 6).every((body) => body.deref() === undefined);
  };
  await t.notThrowsAsync(within(60_000, isFreed, 'the handled bodies are collected'));
  resume();
  await consumer.close();
  await running;
});

test('a consumer requests one handler call at a time, until it knows that messages have several attempts', (t) => {
  const granted = [0, 1, 2].map((maxAttempts) => {
    const window = new Window({ capacity: 64, jobSize: 4, prefetch: 100, reserve: 0 });
    window.noteAttemptLimit(maxAttempts);
    return window.grant(64, 0, 0)?.messages;
  });
  t.deepEqual(granted, [4, 4, 164]);
});
