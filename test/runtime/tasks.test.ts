import { getEventListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { silentSink } from '../../src/commitlog/log-sink.ts';
import { FlotillaError, InvariantError } from '../../src/errors/flotilla-error.ts';
import { delay } from '../../src/runtime/clock.ts';
import { anyError, Tasks } from '../../src/runtime/tasks.ts';
import { FakeClock } from '../support/fake-clock.ts';

const name = 'the test task';

function open(): { clock: FakeClock; fatal: Error[]; term: AbortController; tasks: Tasks } {
  const [clock, term] = [new FakeClock(), new AbortController()];
  const fatal: Error[] = [];
  const tasks = new Tasks(
    { clock, logger: silentSink, onFatal: (error) => void fatal.push(error) },
    term.signal,
  );
  return { clock, fatal, term, tasks };
}

async function pass(clock: FakeClock, ms: number): Promise<void> {
  await nextTurn();
  for (let passed = 0; passed < ms; passed += 50) {
    clock.advance(50);
    await nextTurn();
  }
}

test('a periodic task never overlaps itself, and stops with its parent signal', async (t) => {
  const { clock, term, tasks } = open();
  const starts: number[] = [];
  tasks
    .every(100, {
      name,
      run() {
        starts.push(clock.monotonicMs());
        return delay(clock, 150, tasks.signal);
      },
    })
    .hurry();
  await pass(clock, 500);
  term.abort();
  t.deepEqual(starts, [0, 200, 400]);
  t.is(clock.pending + getEventListeners(term.signal, 'abort').length, 0);
});

test('a loop retries with backoff, and can be hurried', async (t) => {
  const { clock, fatal, tasks } = open();
  const starts: number[] = [];
  const task = tasks.loop({
    name,
    retries: anyError,
    async run() {
      if (starts.push(clock.monotonicMs()) < 4) throw new Error('transient');
    },
  });
  await pass(clock, 800);
  task.hurry();
  await task.ended;
  t.deepEqual({ starts, fatal }, { starts: [0, 250, 750, 800], fatal: [] });
});

test('an undeclared error is fatal, unless it reports a shutdown', async (t) => {
  const { clock, fatal, tasks } = open();
  const bug = new TypeError('bug');
  tasks.every(50, { name, run: () => Promise.reject(new FlotillaError('CLOSED', 'stopping')) });
  tasks.every(200, { name, run: () => Promise.reject(bug) });
  await pass(clock, 500);
  t.deepEqual(fatal, [bug]);
  t.is(clock.pending, 0);
});

test('a violated invariant in a part of a run is fatal', (t) => {
  const { fatal, tasks } = open();
  const onFailure = tasks.failureHandler({ name, retries: anyError });
  const error = new InvariantError('broken');
  onFailure(new Error('transient'));
  t.throws(() => onFailure(error), { is: error });
  t.deepEqual(fatal, [error]);
});
