import test from 'ava';
import { done, heldBack, timedOut } from '../../bench/overload/client.ts';
import { lastAbnormalMs, summary, type Recording } from '../../bench/overload/figures.ts';
import type { Sample } from '../../bench/overload/open-loop.ts';

/** Returns one sample every 10 ms for 3 s. */
function samples(change: (dueMs: number) => Partial<Sample> = () => ({})): Sample[] {
  return Array.from({ length: 300 }, (_, n) => 10 * n).map((dueMs) => ({
    dueMs,
    lagMs: 1,
    endMs: dueMs + 5,
    outcome: done,
    ...change(dueMs),
  }));
}

const step = { factor: 5, startMs: 0, endMs: 3000, generatorCores: 0.2 };
const healthy: Recording = {
  capacity: 100,
  steps: [step],
  load: samples(),
  quiet: samples(),
  recoverySeconds: 1,
  disconnects: 0,
  elections: 0,
  budgetUsedMiB: 20,
  residentMiB: 200,
  workers: 0,
};

test('each fault misses its own target and no other', (t) => {
  const faults: readonly (readonly [string, Partial<Recording>])[] = [
    ['', {}],
    ['goodput', { load: samples((ms) => (ms < 2400 ? {} : { outcome: timedOut })) }],
    ['goodput', { load: samples((ms) => (ms % 20 === 0 ? {} : { outcome: heldBack })) }],
    ['quiet sends', { quiet: samples((ms) => (ms === 100 ? { outcome: heldBack } : {})) }],
    ['quiet latency', { quiet: samples((ms) => (ms < 50 ? { endMs: 2000 } : {})) }],
    ['elections', { elections: 1 }],
    ['memory', { budgetUsedMiB: 129 }],
    ['memory', { budgetUsedMiB: Number.NaN }],
    ['memory', { residentMiB: 513 }],
    ['memory', { residentMiB: 1025, workers: 2 }],
    ['recovery', { recoverySeconds: 5.1 }],
    ['connections', { disconnects: 1 }],
    ['capacity', { capacity: 70 }],
    ['generator', { load: samples(() => ({ lagMs: 150 })) }],
    ['generator', { steps: [{ ...step, generatorCores: 0.9 }] }],
  ];
  for (const [expected, fault] of faults) {
    const missed = summary({ ...healthy, ...fault }).targets.filter(({ met }) => !met);
    t.is(missed.map(({ id }) => id).join(), expected);
  }
});

test('the service is not back to normal while requests fail, are slow or have waited for long', (t) => {
  const lastOf = (change: Partial<Sample>): number =>
    lastAbnormalMs(
      samples((ms) => (ms === 1500 || ms === 200 ? change : {})),
      1000,
      3000,
    );
  t.is(lastOf({}), 1000);
  t.is(lastOf({ outcome: timedOut }), 1500);
  t.is(lastOf({ endMs: 2600 }), 1500);
  t.is(lastOf({ endMs: Infinity, outcome: undefined }), 1500);
  t.is(lastAbnormalMs([{ dueMs: 2500, lagMs: 0, endMs: Infinity, outcome: undefined }], 1000, 3000), 1000);
});
