import test from 'ava';
import { OldestTimes } from '../../src/dashboard/read/oldest-times.ts';

const queues = Array.from({ length: 70 }, (_, queueId) => ({ queueId, minOffset: 0, maxOffset: 9 }));

/** Returns how many queues one refresh reads, and how many times are known afterwards. */
async function readOldest(
  oldest: OldestTimes,
  timeOf: (queueId: number) => number | undefined,
  shown = queues,
): Promise<{ readonly reads: number; readonly known: number }> {
  let reads = 0;
  const times = await oldest.of('orders', shown, ({ queueId }) => {
    reads += 1;
    return Promise.resolve(timeOf(queueId));
  });
  return { reads, known: times.filter((time) => time !== undefined).length };
}

test('each refresh reads a few queues, until a single read is enough', async (t) => {
  const oldest = new OldestTimes();
  t.deepEqual(await readOldest(oldest, () => 5), { reads: 32, known: 32 });
  t.deepEqual(await readOldest(oldest, () => 5), { reads: 33, known: 64 });
  t.deepEqual(await readOldest(oldest, () => 5), { reads: 7, known: 70 });
  t.deepEqual(await readOldest(oldest, () => 5), { reads: 1, known: 70 });
  const shortened = queues
    .with(3, { queueId: 3, minOffset: 4, maxOffset: 9 })
    .with(4, { queueId: 4, minOffset: 9, maxOffset: 9 });
  t.deepEqual(await readOldest(oldest, () => 5, shortened), { reads: 2, known: 69 });
});

test('queues that do not respond do not delay the others', async (t) => {
  const oldest = new OldestTimes();
  await readOldest(oldest, () => undefined);
  t.like(await readOldest(oldest, (queueId) => (queueId < 32 ? undefined : 5)), { known: 32 });
});

test('a visitor who has lost read permission sees no time', async (t) => {
  const oldest = new OldestTimes();
  await readOldest(oldest, () => 5);
  t.like(await readOldest(oldest, () => undefined), { known: 0 });
});

test('a recreated topic does not inherit the times of the old one', async (t) => {
  const oldest = new OldestTimes();
  await readOldest(oldest, () => 5);
  t.false((await oldest.of('orders', queues, () => Promise.resolve(6))).includes(5));
});
