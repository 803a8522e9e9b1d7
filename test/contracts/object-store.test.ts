import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { Choices } from '../../chaos/sim/choices.ts';
import { EventLoop, Incarnation } from '../../chaos/sim/event-loop.ts';
import { calmStore, SimBucket, type StoreConditions } from '../../chaos/sim/platform/sim-bucket.ts';
import { wallMsAt } from '../../chaos/sim/platform/sim-clock.ts';
import { SimObjectStore } from '../../chaos/sim/platform/sim-object-store.ts';
import { objectStores } from '../../src/object-store/open.ts';
import { objectStoreContract } from './object-store.ts';
import { drive } from './support/drive.ts';

objectStoreContract('file', async () => {
  const root = await mkdtemp(join(tmpdir(), 'flotilla-objects-'));
  const store = objectStores({})(`file://${root}`);
  return {
    store,
    now: Date.now,
    settle: async (promise) => promise,
    async [Symbol.asyncDispose]() {
      await store[Symbol.asyncDispose]();
      await rm(root, { recursive: true, force: true });
    },
  };
});

interface SimulatedStore {
  readonly loop: EventLoop;
  readonly bucket: SimBucket;
  readonly incarnation: Incarnation;
  readonly store: SimObjectStore;
}

/** Returns a client of an empty simulated bucket. */
function simulated(conditions: Partial<StoreConditions> = {}): SimulatedStore {
  const loop = new EventLoop();
  const bucket = new SimBucket(loop);
  bucket.conditions = { ...calmStore, ...conditions };
  const incarnation = new Incarnation();
  const random = new Choices(1).stream('store');
  const store = new SimObjectStore(bucket, { name: 'test', incarnation, random });
  return { loop, bucket, incarnation, store };
}

objectStoreContract('simulated', async () => {
  const { loop, store } = simulated();
  return {
    store,
    now: () => wallMsAt(loop.now),
    settle: (promise) => drive(loop, promise),
    [Symbol.asyncDispose]: () => store[Symbol.asyncDispose](),
  };
});

const { signal } = new AbortController();
const failed = { code: 'STORAGE_FAILED', message: /^cannot upload a: / };

for (const [fault, atFailure, later] of [
  ['failure', undefined, undefined],
  ['lostResponse', 'data', 'data'],
  ['late', undefined, 'data'],
] as const)
  test(`simulated: an upload with the fault ${fault} rejects, and ${later === undefined ? 'stores nothing' : 'takes effect'}`, async (t) => {
    const { loop, bucket, store } = simulated({ [fault]: 1, lateMs: 1000 });
    await t.throwsAsync(drive(loop, store.put('a', Buffer.from('data'), signal)), failed);
    t.is(bucket.read('a')?.toString(), atFailure);
    await loop.runUntil(loop.now + 2_000_000, () => true);
    t.is(bucket.read('a')?.toString(), later);
  });

test('simulated: requests fail during an outage, and objects are dated by the clock of the store', async (t) => {
  const { loop, bucket, store } = simulated();
  bucket.downUntilUs = 1_000_000;
  bucket.clockOffsetMs = 60_000;
  await t.throwsAsync(drive(loop, store.put('a', Buffer.from('data'), signal)), failed);
  await loop.runUntil(bucket.downUntilUs, () => true);
  await drive(loop, store.put('b', Buffer.from('data'), signal));
  const listed = bucket.list({ prefix: '', limit: 10 });
  t.deepEqual(
    listed.map(({ key, modifiedMs }) => [key, Math.round((modifiedMs - wallMsAt(loop.now)) / 1000)]),
    [['b', 60]],
  );
});

test('simulated: an upload takes effect although its process has died', async (t) => {
  const { loop, bucket, store, incarnation } = simulated();
  void store.put('a', Buffer.from('data'), signal).finally(() => t.fail('no caller is left to notify'));
  incarnation.alive = false;
  await loop.runUntil(1_000_000, () => true);
  t.is(bucket.read('a')?.toString(), 'data');
});
