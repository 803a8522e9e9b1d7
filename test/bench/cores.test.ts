import test from 'ava';
import { summary, type Interval, type Recording } from '../../bench/cores/figures.ts';
import { setupsOf } from '../../bench/cores/setup.ts';

const load = { title: 'sends', goal: 5, coreGoal: 0.1 };

/** Returns an interval of one second. */
function second(messages: number, core: number, workers: readonly number[] = []): Interval {
  return { ms: 1000, messages, core, workers, followers: [0, 0], entries: 10, generatorMicros: 0 };
}

const baseline: Recording = {
  workers: 0,
  turns: [second(5000, 520_000)],
  idle: second(0, 20_000),
  limited: { ...second(800, 100_000), quotaPercent: 10 },
  elections: 0,
};

function withWorkers(limited: Interval): Recording {
  return {
    workers: 4,
    turns: [second(10_000, 100_000, [210_000, 210_000, 210_000, 210_000])],
    idle: second(0, 20_000, [10_000, 10_000, 10_000, 10_000]),
    limited: { ...limited, quotaPercent: 10 },
    elections: 0,
  };
}

function missed(recording: Recording): string[] {
  return summary(load, recording, baseline).targets.flatMap(({ id, met }) => (met ? [] : [id]));
}

test('costs exclude the idle time, and ratios refer to the baseline', (t) => {
  const recording = withWorkers(second(4400, 60_000, [95_000, 90_000, 90_000, 80_000]));
  t.like(summary(load, recording, baseline).numbers, {
    'core us/msg': 8,
    'workers us/msg': 80,
    'msg/entry': 1000,
    'x baseline': 2,
    'core time x baseline': 0.08,
    'quota x baseline': 5.5,
    'core % of quota': 60,
    'limiting thread % of quota': 95,
  });
  t.deepEqual(missed(recording), []);
});

test('a low rate, a failed request and an unused quota each miss a target', (t) => {
  const limited = { ...second(3000, 60_000, [70_000, 70_000, 70_000, 70_000]), failed: 1 };
  t.deepEqual(missed(withWorkers(limited)), ['rate', 'valid run', 'quota']);
});

test('without another build, the baseline is this build without workers', (t) => {
  const setups = setupsOf({ workers: [8], baselineDir: undefined });
  t.deepEqual(
    setups.map(({ workers }) => workers),
    [0, 8],
  );
});
