import test from 'ava';
import { IdleCoresMonitor } from '../../src/broker/idle-cores.ts';
import { checkCores } from '../../src/cli/doctor/network.ts';
import { FakeClock } from '../support/fake-clock.ts';

function monitored(workers = { configured: 0, auto: 4 }) {
  const clock = new FakeClock();
  let [busyMs, idleMs] = [0, 0];
  const times = { mainThreadBusyMs: () => busyMs, idleMs: () => idleMs };
  const monitor = new IdleCoresMonitor({ clock, workers, times });
  /** Runs a constant load, and returns the notices afterwards. */
  return (seconds: number, utilization: number, idleCores: number): readonly string[] => {
    for (let n = 0; n < seconds; n++) {
      busyMs += 1000 * utilization;
      idleMs += 1000 * idleCores;
      clock.advance(1000);
    }
    return monitor.notices;
  };
}

test('a main thread that is busy for a minute beside idle cores suggests workers for an hour', (t) => {
  const run = monitored();
  t.deepEqual(run(50, 0.9, 6.5), []);
  t.regex(run(20, 0.9, 6.5).join(), /while 6 cores were idle; .* set gateway.workers to auto/);
  t.is(run(3500, 0, 8).length, 1);
  t.deepEqual(run(100, 0, 8), []);
});

test('short peaks, a moderate load and a busy machine suggest nothing', (t) => {
  const run = monitored();
  for (let peak = 0; peak < 3; peak++) t.deepEqual([...run(50, 1, 6), ...run(10, 0.5, 6)], []);
  t.deepEqual(run(300, 0.75, 6), []);
  t.deepEqual(run(300, 1, 1.5), []);
});

test('nothing is suggested if the broker has workers, or if auto would start none', (t) => {
  t.deepEqual(monitored({ configured: 2, auto: 4 })(300, 1, 6), []);
  t.deepEqual(monitored({ configured: 0, auto: 0 })(300, 1, 6), []);
});

test('doctor shows the suggestion as a check that passes', (t) => {
  const notices = monitored()(70, 1, 6);
  t.deepEqual(checkCores({ name: 'b0', notices: ['another notice', ...notices] }), [
    { check: 'cores', found: `b0: ${notices.join()}` },
  ]);
});
