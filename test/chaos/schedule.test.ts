import test from 'ava';
import { judgeHistory } from '../../chaos/checks/run-checks.ts';
import { RunRandom } from '../../chaos/history/random.ts';
import { faultRound } from '../../chaos/live/rounds/fault-round.ts';
import { FaultLog, overtimeMissesMax, Schedule } from '../../chaos/live/rounds/schedule.ts';
import { nodes, type HistoryBuilder } from './support/builder.ts';
import { limits, start } from './support/cases.ts';

const inject = (history: HistoryBuilder, name: string, effective: boolean): HistoryBuilder =>
  history
    .add({ p: 'n', ph: 'inv', f: 'nemesis', v: [name] })
    .add({ p: 'n', ph: 'ok', f: 'nemesis', r: { effective, evidence: 'as measured' } });

/**
 * Runs one round of each fault within the duration, and then the overtime.
 * @param misses how many attempts of each fault have no effect before it works
 * @returns the rounds of the overtime
 */
async function overtimeOf(misses: Readonly<Record<string, number>>, minFaults: number): Promise<string[]> {
  const faults = new FaultLog();
  const rounds = Object.keys(misses).map((name) => faultRound(name));
  const schedule = new Schedule(rounds, { random: new RunRandom(1), faults, minFaults });
  const names: string[] = [];
  const run = async ({ name }: { readonly name: string }): Promise<void> => {
    const effective = names.filter((earlier) => earlier === name).length >= (misses[name] ?? 0);
    for (const event of inject(start(), name, effective).build()) faults.see(event);
    names.push(name);
  };
  while (names.length < rounds.length) await schedule.runNext(false, run);
  while (schedule.overtimeReason !== undefined) await schedule.runNext(true, run);
  return names.slice(rounds.length);
}

test('a run continues after its duration until enough faults took effect', async (t) => {
  t.deepEqual(await overtimeOf({ kill: 0 }, 1), []);
  t.is((await overtimeOf({ kill: 0 }, 20)).length, 19);
});

test('overtime repeats the round that has had no effect', async (t) => {
  t.deepEqual(await overtimeOf({ kill: 0, pause: 0, loss: 2 }, 1), ['loss', 'loss']);
});

test('overtime ends if a fault never takes effect, and there is none with --min-faults 0', async (t) => {
  t.is((await overtimeOf({ kill: 0, loss: Infinity }, 1)).length, overtimeMissesMax);
  t.deepEqual(await overtimeOf({ kill: 0, loss: Infinity }, 0), []);
});

test('a round that records no fault is a failure of the harness', async (t) => {
  const parts = { random: new RunRandom(1), faults: new FaultLog(), minFaults: 1 };
  const silent = new Schedule([faultRound('kill')], parts).runNext(false, async () => undefined);
  await t.throwsAsync(silent, { message: /kill recorded no fault/ });
});

test('a run is invalid if one kind of fault never took effect, even if enough others did', (t) => {
  const history = start().sent('p1', 'a', [0, 0]).kill('n1').drain(nodes, 0, ['a']);
  const missed = inject(history, 'join-and-leave', false).build();
  const strict = { ...limits, minFaults: 1 };
  t.like(judgeHistory(missed, strict), {
    verdict: 'invalid run',
    reasons: ['join-and-leave never took effect: as measured'],
  });
  t.is(judgeHistory(missed, { ...strict, unmeasuredFaults: ['join-and-leave'] }).verdict, 'valid');
  t.is(judgeHistory(inject(history, 'join-and-leave', true).build(), strict).verdict, 'valid');
});
