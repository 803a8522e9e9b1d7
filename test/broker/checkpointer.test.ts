import test, { type ExecutionContext } from 'ava';
import { Checkpointer } from '../../src/broker/replica/checkpointer.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { toIndex, type Index } from '../../src/raft/core/types.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { failOnFatal } from '../support/tasks.ts';

/** Records when checkpoints start and when they are written. */
class FakeStore {
  appliedIndex = toIndex(0);
  persistedIndex = toIndex(0);
  unsavedBytes = 0;
  readonly begun: Index[] = [];
  readonly queues = { abandon: (): void => undefined };
  #next: Index | undefined;

  get hasCheckpoint(): boolean {
    return this.#next !== undefined;
  }

  apply(index: number, bytes: number): void {
    this.appliedIndex = toIndex(index);
    this.unsavedBytes += bytes;
  }

  checkpoint(durable: Index): Promise<void> {
    if (this.#next === undefined) {
      this.#next = this.appliedIndex;
      this.begun.push(this.#next);
      this.unsavedBytes = 0;
    }
    if (this.#next <= durable) {
      this.persistedIndex = this.#next;
      this.#next = undefined;
    }
    return Promise.resolve();
  }
}

function setUp(t: ExecutionContext) {
  const clock = new FakeClock();
  const store = new FakeStore();
  const disk = { durable: 1000 };
  const checkpointer = new Checkpointer(5000, {
    clock,
    store,
    durable: () => toIndex(disk.durable),
    ...failOnFatal,
  });
  t.teardown(async () => checkpointer[Symbol.asyncDispose]());
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      clock.advance(100);
      await Promise.resolve();
      await Promise.resolve();
    }
  };
  return { store, disk, pass };
}

test('a stop abandons a checkpoint that takes more than five seconds', async (t) => {
  const clock = new FakeClock();
  const store = new FakeStore();
  const flush = new Promise<void>((_, reject) => {
    store.queues.abandon = () => reject(new FlotillaError('CLOSED', 'abandoned'));
  });
  store.checkpoint = () => flush;
  store.apply(7, 100);
  const checkpointer = new Checkpointer(500, { clock, store, durable: () => toIndex(7), ...failOnFatal });
  clock.advance(1000);
  const stopped = checkpointer[Symbol.asyncDispose]();
  clock.advance(5000);
  await t.notThrowsAsync(stopped);
});

test('the state is saved every five seconds if it has changed', async (t) => {
  const { store, pass } = setUp(t);
  await pass(20_000);
  t.deepEqual(store.begun, [], 'nothing has changed');
  store.apply(7, 100);
  await pass(600);
  t.is(store.persistedIndex, toIndex(7), 'the last one was long ago');
  store.apply(8, 100);
  await pass(4000);
  t.is(store.persistedIndex, toIndex(7));
  await pass(1500);
  t.is(store.persistedIndex, toIndex(8));
});

test('under heavy load the state is saved earlier, so that a restart replays little', async (t) => {
  const { store, pass } = setUp(t);
  store.apply(7, 256 << 20);
  await pass(500);
  t.deepEqual(store.begun, [toIndex(7)]);
  store.apply(8, 255 << 20);
  await pass(4000);
  t.deepEqual(store.begun, [toIndex(7)]);
});

test('a checkpoint that waits for the disk is written as soon as its entries are durable', async (t) => {
  const { store, disk, pass } = setUp(t);
  disk.durable = 6;
  store.apply(7, 100);
  await pass(5500);
  store.apply(9, 100);
  await pass(1000);
  t.is(store.persistedIndex, toIndex(0));
  disk.durable = 8;
  await pass(500);
  t.is(store.persistedIndex, toIndex(7));
  t.deepEqual(store.begun, [toIndex(7)], 'no other checkpoint was started in the meantime');
});
