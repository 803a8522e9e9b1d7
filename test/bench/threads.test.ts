import test from 'ava';
import { threadCosts, usedBetween, type Threads } from '../../bench/support/threads.ts';

function threadsOf(...rows: (readonly [id: number, cpuMicros: number, writtenBytes: number])[]): Threads {
  return new Map(rows.map(([id, cpuMicros, writtenBytes]) => [id, { cpuMicros, writtenBytes }]));
}

const interval = { pid: 7, messages: 100 };

test('an interval counts a new thread from zero and omits a thread that exited', (t) => {
  const used = usedBetween(threadsOf([7, 10, 1], [8, 5, 5]), threadsOf([7, 30, 4], [9, 2, 6]));
  t.deepEqual(used, threadsOf([7, 20, 3], [9, 2, 6]));
});

test('the log writer is the thread other than the main thread that wrote the most', (t) => {
  const used = threadsOf([7, 500, 9000], [8, 100, 50], [9, 200, 2040], [10, 300, 0]);
  t.deepEqual(threadCosts(used, interval), {
    'main us/msg': 5,
    'writer us/msg': 2,
    'others us/msg': 4,
    'busiest other us/msg': 3,
    'limit msg/s': 200_000,
  });
});

test('the busiest single thread sets the limit, even if it is not the main thread', (t) => {
  const used = threadsOf([7, 100, 0], [8, 400, 1000], [9, 300, 0], [10, 300, 0]);
  t.like(threadCosts(used, interval), { 'others us/msg': 6, 'limit msg/s': 250_000 });
});
