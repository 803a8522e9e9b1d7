import { mock } from 'node:test';
import test from 'ava';
import { TimerGrid } from '../../src/runtime/timer-grid.ts';
import { FakeClock } from '../support/fake-clock.ts';

/** Replaces the thread's time and timeouts until it is disposed, so a test that uses it must be synchronous. */
class GlobalClock extends FakeClock implements Disposable {
  /** The number of timeouts that have fired. */
  wakeups = 0;
  readonly #mocks = [
    mock.method(performance, 'now', () => this.monotonicMs()),
    mock.method(globalThis, 'clearTimeout', (timer?: Disposable) => timer?.[Symbol.dispose]()),
    mock.method(globalThis, 'setTimeout', (run: () => void, ms: number) =>
      this.after(ms, () => {
        this.wakeups += 1;
        run();
      }),
    ),
  ];

  [Symbol.dispose](): void {
    for (const replaced of this.#mocks) replaced.mock.restore();
  }
}

test('timers run on the ticks of the fastest one, whenever they started, until they are disposed', (t) => {
  using clock = new GlobalClock();
  const grid = new TimerGrid(40);
  const quick: number[] = [];
  const slow: number[] = [];
  using _quick = grid.every(40, () => quick.push(clock.wakeups));
  clock.advance(13);
  const timer = grid.every(110, () => slow.push(clock.wakeups));
  clock.advance(360);
  timer[Symbol.dispose]();
  clock.advance(120);
  t.deepEqual(quick, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
  t.deepEqual(slow, [3, 6, 9], 'a period of 110 ms is three steps of 40');
});

test('a timer may dispose of itself and of another that is due with it', (t) => {
  using clock = new GlobalClock();
  const grid = new TimerGrid(10);
  const runs: string[] = [];
  const first = grid.every(10, () => {
    runs.push('first');
    first[Symbol.dispose]();
    second[Symbol.dispose]();
  });
  const second = grid.every(10, () => runs.push('second'));
  clock.advance(100);
  t.deepEqual(runs, ['first']);
});

test('timers with the same period run together, whenever they started', (t) => {
  using clock = new GlobalClock();
  const grid = new TimerGrid(20);
  const runs: string[] = [];
  using _first = grid.every(100, () => runs.push(`first ${clock.wakeups}`));
  clock.advance(50);
  using _second = grid.every(100, () => runs.push(`second ${clock.wakeups}`));
  clock.advance(150);
  t.deepEqual(runs, ['first 1', 'second 1', 'first 2', 'second 2']);
});
