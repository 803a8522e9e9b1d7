import test from 'ava';
import { StepFilteredClock } from '../../src/runtime/step-filtered-clock.ts';
import { FakeClock } from '../support/fake-clock.ts';

const hourMs = 3_600_000;
const tenMinutesMs = 600_000;

function steady(): { machine: FakeClock; clock: StepFilteredClock; steps: number[]; aheadMs: () => number } {
  const machine = new FakeClock();
  const steps: number[] = [];
  const clock = new StepFilteredClock(machine, (stepMs) => steps.push(stepMs));
  const beganMs = machine.wallMs();
  const aheadMs = (): number => clock.wallMs() - beganMs - machine.monotonicMs();
  return { machine, clock, steps, aheadMs };
}

test('a clock that is wrong for a moment changes nothing', (t) => {
  for (const stepMs of [hourMs, 10 * 365 * 24 * hourMs]) {
    const { machine, steps, aheadMs } = steady();
    machine.set(stepMs);
    t.is(aheadMs(), 0);
    machine.advance(tenMinutesMs - 1);
    t.is(aheadMs(), 0);
    machine.set(-stepMs);
    t.is(aheadMs(), 0);
    machine.advance(tenMinutesMs);
    t.is(aheadMs(), 0);
    t.deepEqual(steps, [stepMs, -stepMs]);
  }
});

test('a changed clock is believed after ten minutes', (t) => {
  const { machine, aheadMs } = steady();
  machine.set(hourMs);
  t.is(aheadMs(), 0);
  machine.advance(tenMinutesMs);
  t.is(aheadMs(), hourMs);
  machine.set(hourMs);
  t.is(aheadMs(), hourMs);
});

test('a step back is followed at once, since it may end a wrong time', (t) => {
  const { machine, aheadMs } = steady();
  machine.set(-hourMs);
  t.is(aheadMs(), -hourMs);
  machine.advance(1_000);
  machine.set(hourMs);
  t.is(aheadMs(), 0);
  machine.set(hourMs);
  t.is(aheadMs(), 0, 'a new step forward has to last, too');
  machine.advance(tenMinutesMs);
  t.is(aheadMs(), hourMs);
});

test('the clock reports when it was changed', (t) => {
  const { machine, clock, aheadMs } = steady();
  using _ = clock.watch();
  machine.set(hourMs);
  machine.advance(tenMinutesMs + 1_000);
  t.is(aheadMs(), hourMs);
});

test('small corrections and the sleep of the machine are followed at once', (t) => {
  const { machine, steps, aheadMs } = steady();
  machine.set(10_000);
  t.is(aheadMs(), 10_000);
  machine.suspend(8 * hourMs);
  t.is(aheadMs(), 8 * hourMs + 10_000);
  t.deepEqual(steps, []);
});
