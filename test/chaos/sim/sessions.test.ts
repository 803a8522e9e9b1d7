import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { drawPlan } from '../../../chaos/sim/plan.ts';
import { readPlan, writePlan } from '../../../chaos/sim/plan-file.ts';
import { withOnly, withSessions } from '../../../chaos/sim/sessions/workloads.ts';
import { Simulation, type SimResult } from '../../../chaos/sim/simulation.ts';

function run(seed: number): Promise<SimResult> {
  return new Simulation(withSessions(drawPlan(seed)), { keepLines: 0 }).run();
}

test.serial(
  'sessions, wills, retained messages and commits keep their guarantees under faults',
  async (t) => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= 10; seed++) {
      const { failure, effects, digest } = await run(seed);
      t.is(failure, undefined, `npm run sim -- --sessions --seed ${seed}`);
      if (seed === 7) t.is((await run(seed)).digest, digest, 'equal plans give equal traces');
      for (const effect of effects.keys()) seen.add(effect);
    }
    for (const effect of [
      'session resumed',
      'session step stale',
      'holder died',
      'floor advanced',
      'commit retried',
      'waiting retries remedied',
      'redriven message failed again',
      'commit lost its lease',
    ])
      t.true(seen.has(effect), effect);
  },
);

test.serial('a run of selected workloads omits the others, and its plan file replays it', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-plan-'));
  t.teardown(() => rmSync(dir, { recursive: true }));
  const plan = withOnly(drawPlan(98_003), ['growing-topic', 'held-messages']);
  const path = join(dir, 'plan.json');
  writePlan(path, plan, '');
  const { failure, effects, digest } = await new Simulation(plan, { keepLines: 0 }).run();
  t.is(failure, undefined);
  t.true(effects.has('FIFO topic gained queues'));
  t.false(effects.has('session resumed'));
  t.is((await new Simulation(readPlan(path), { keepLines: 0 }).run()).digest, digest);
});

test.serial('the transfers detect a leader that does not check the leases of a commit', async (t) => {
  const simulation = new Simulation(withSessions(drawPlan(1)), {
    keepLines: 0,
    sabotage: ['unchecked-leases'],
  });
  t.is((await simulation.run()).failure?.id, 'C35');
});

test.serial('the redrive workload detects a leader that redrives to every consumer group', async (t) => {
  const simulation = new Simulation(withSessions(drawPlan(6)), {
    keepLines: 0,
    sabotage: ['redrive-to-all'],
  });
  t.is((await simulation.run()).failure?.id, 'C55');
});

test.serial("the limited workers detect a leader that ignores their group's limits", async (t) => {
  const simulation = new Simulation(withSessions(drawPlan(3)), {
    keepLines: 0,
    sabotage: ['ignore-limits'],
  });
  t.is((await simulation.run()).failure?.id, 'S177');
});

test.serial('the waiting retries detect a leader that retries running jobs', async (t) => {
  const simulation = new Simulation(withSessions(drawPlan(3)), {
    keepLines: 0,
    sabotage: ['retry-running-jobs'],
  });
  t.is((await simulation.run()).failure?.id, 'S178');
});

test.serial('the crashing workers detect a leader that charges every message for a crash', async (t) => {
  const simulation = new Simulation(withSessions(drawPlan(1)), {
    keepLines: 0,
    sabotage: ['charge-bystanders'],
  });
  t.is((await simulation.run()).failure?.id, 'S98');
});

test.serial("workers with different filters detect a leader that skips one worker's jobs", async (t) => {
  const simulation = new Simulation(withSessions(drawPlan(8)), {
    keepLines: 0,
    sabotage: ['forget-filters'],
  });
  t.is((await simulation.run()).failure?.id, 'S97');
});
