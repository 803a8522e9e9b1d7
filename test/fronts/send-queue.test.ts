import test from 'ava';
import { SendQueue } from '../../src/fronts/send-queue.ts';
import { systemClock } from '../../src/runtime/clock.ts';

/** A queue whose clock advances only when the test says so, and by the cost of each send that it starts. */
class Scripted {
  nowMs = 0;
  counted = 0;
  readonly started: string[] = [];
  readonly dropped: string[] = [];
  readonly finishers: (() => void)[] = [];
  readonly #added: string[] = [];
  readonly #tasks: (() => void)[] = [];
  readonly queue = new SendQueue({
    clock: {
      ...systemClock,
      monotonicMs: () => this.nowMs,
      soon: (run) => void this.#tasks.push(run),
      after: (_ms, run) => {
        this.#tasks.push(run);
        return { [Symbol.dispose]: () => undefined };
      },
    },
    countLateSend: () => void this.counted++,
  });

  add(topic: string, count: number, { costMs = 0, waitedMs = 0 } = {}): void {
    this.#added.push(...Array.from({ length: count }, () => topic));
    for (let n = 0; n < count; n++)
      this.queue.add(topic, {
        arrivedMs: this.nowMs - waitedMs,
        start: (_waitedMs, finished) => {
          this.started.push(`${topic}${n}`);
          this.finishers.push(finished);
          this.nowMs += costMs;
        },
        drop: () => this.dropped.push(`${topic}${n}`),
      });
  }

  waiting(topic: string): number {
    const ended = [...this.started, ...this.dropped].filter((name) => name.startsWith(topic));
    return this.#added.filter((name) => name === topic).length - ended.length;
  }

  /** Adds sends until the queue refuses one, and returns their number. */
  fill(topic: string, most: number): number {
    let count = 0;
    for (; count < most && !this.queue.refuses(topic); count++) this.add(topic, 1);
    return count;
  }

  /** Makes the broker short of CPU. */
  stall(): void {
    this.add('stall', 1, { costMs: 500 });
    this.turns(1);
    this.finish();
    this.started.length = 0;
  }

  turns(count: number): void {
    for (let n = 0; n < count; n++) for (const run of this.#tasks.splice(0)) run();
  }

  finish(): void {
    for (const finished of this.finishers.splice(0)) finished();
  }
}

test('with enough CPU, sends start at once however slowly they finish', (t) => {
  const scripted = new Scripted();
  for (let n = 0; n < 4; n++) {
    scripted.add('a', 500);
    scripted.turns(1);
    scripted.nowMs += 2000;
    scripted.finish();
  }
  t.deepEqual([scripted.started.length, scripted.dropped], [2000, []]);
});

test('a turn starts sends for a limited time, in order, and the topics take turns', (t) => {
  const scripted = new Scripted();
  scripted.add('a', 6, { costMs: 6 });
  scripted.add('b', 1, { costMs: 6 });
  t.deepEqual(scripted.started, ['a0', 'a1']);
  scripted.turns(1);
  t.deepEqual(scripted.started.slice(2), ['a2', 'b0']);
  scripted.turns(2);
  t.deepEqual(scripted.started.slice(4), ['a3', 'a4', 'a5']);
});

test('a broker that is short of CPU limits the sends in flight of each topic by their latency', (t) => {
  const scripted = new Scripted();
  scripted.stall();
  scripted.add('a', 1000);
  scripted.add('b', 1);
  scripted.turns(1);
  t.deepEqual([scripted.finishers.length, scripted.started.at(-1)], [65, 'b0']);
  const inFlightAfter = (latencyMs: number): number => {
    scripted.nowMs += latencyMs;
    scripted.finish();
    scripted.turns(2);
    return scripted.finishers.length;
  };
  t.deepEqual([inFlightAfter(100), inFlightAfter(600)], [192, 96]);
});

test('the limit ends when the broker has enough CPU again', (t) => {
  const scripted = new Scripted();
  scripted.stall();
  scripted.nowMs += 3500;
  scripted.add('a', 1000);
  t.is(scripted.started.length, 1000);
});

test('a send is dropped after 1.5 s, and then others after 0.4 s for a while', (t) => {
  const scripted = new Scripted();
  const droppedAfter = (ms: number): number => {
    for (let left = ms; left > 0; left -= 100) {
      scripted.add('slow', 1, { costMs: 100 });
      scripted.turns(1);
      scripted.finishers.pop()?.();
    }
    return scripted.dropped.length;
  };
  scripted.stall();
  scripted.add('a', 1, { waitedMs: 1501 });
  scripted.add('a', 65);
  t.deepEqual([droppedAfter(1300), droppedAfter(400)], [1, 2]);
  scripted.add('a', 1);
  t.deepEqual([droppedAfter(200), droppedAfter(2000)], [2, 3]);
  scripted.add('a', 1);
  t.deepEqual([droppedAfter(1000), scripted.counted], [3, 3]);
});

test('only after a send was late, a line refuses what it cannot start soon, and a deep pipeline fits again later', (t) => {
  const scripted = new Scripted();
  /** Passes 300 ms, in which the broker is short of CPU and finishes the sends in flight. */
  const serve = (): void => {
    scripted.add('slow', 1, { costMs: 100 });
    scripted.turns(1);
    scripted.nowMs += 200;
    scripted.finish();
    scripted.turns(1);
  };
  scripted.stall();
  t.is(scripted.fill('a', 1000), 1000);
  t.false(scripted.queue.mayRefuse);
  while (scripted.dropped.length === 0) serve();
  const accepted = scripted.fill('a', 1000);
  t.true(accepted > 32 && accepted < 200, String(accepted));
  t.deepEqual([scripted.counted, scripted.fill('b', 100)], [scripted.dropped.length + 1, 100]);
  const refusals = Array.from({ length: 45 }, () => {
    serve();
    const wanted = 256 - scripted.waiting('a');
    return wanted - scripted.fill('a', wanted);
  });
  t.true((refusals[0] ?? 0) > 0);
  t.deepEqual([Math.max(...refusals.slice(25)), scripted.queue.mayRefuse], [0, false]);
});
