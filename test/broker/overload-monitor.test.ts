import test from 'ava';
import { OverloadMonitor } from '../../src/broker/overload-monitor.ts';
import { Refusals } from '../../src/metrics/refusals.ts';

function monitored() {
  const refusals = new Refusals();
  const lines: [fields: object, text: string][] = [];
  const log = (fields: object, text: string): void => void lines.push([fields, text]);
  let nowMs = 0;
  let check = (): void => undefined;
  const every = (_ms: number, run: () => void): Disposable => {
    check = run;
    return { [Symbol.dispose]: () => undefined };
  };
  const clock = { monotonicMs: () => nowMs, every };
  const monitor = new OverloadMonitor({ clock, refusals, logger: { info: log, warn: log } });
  /** Fires the timer `count` times, each `delayMs` late. */
  const run = (count: number, delayMs = 0): void => {
    for (let n = 0; n < count; n++) {
      nowMs += 100 + delayMs;
      check();
    }
  };
  return { refusals, lines, monitor, run };
}

test('an overload is logged at its start and its end, and is a notice in between', (t) => {
  const { refusals, lines, monitor, run } = monitored();
  refusals.count('send-rate');
  run(10);
  t.deepEqual(monitor.notices, []);
  for (const reason of ['overload', 'expired', 'gateway-late'] as const) {
    refusals.count(reason);
    run(200);
  }
  t.regex(monitor.notices.join(), /overloaded and is shedding sends; set a quota/);
  t.deepEqual(lines, [[{ refusals: 1 }, monitor.notices.join()]]);
  run(200);
  t.deepEqual(lines.slice(1), [
    [{ refusals: 3, durationMs: 40_000 }, 'the broker has stopped shedding sends'],
  ]);
  t.deepEqual(monitor.notices, []);
});

test('a long stall and frequent short ones are logged, but a single pause is not', (t) => {
  const { lines, monitor, run } = monitored();
  run(1, 900);
  run(1000, 10);
  t.deepEqual(lines, []);
  run(100, 170);
  t.regex(monitor.notices.join(), /event loop is stalling.*check the CPU limit/);
  run(301);
  run(1, 60_000);
  run(301);
  t.deepEqual(
    lines.map(([, text]) => /is stalling|stopped/.exec(text)?.[0]),
    ['is stalling', 'stopped', 'is stalling', 'stopped'],
  );
});
