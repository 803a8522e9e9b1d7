import test from 'ava';
import { HostError } from '../../chaos/host/exec.ts';
import { underKills } from '../../chaos/live/rounds/drain-group.ts';
import { waitFor } from '../../chaos/host/wait.ts';
import { faultRound, overlapping } from '../../chaos/live/rounds/fault-round.ts';
import { replaceLeader, injectAndHeal } from '../../chaos/live/rounds/inject-and-heal.ts';
import { FailoverMeter } from '../../chaos/live/watch/failover.ts';
import { RunLedger } from '../../chaos/live/watch/ledger.ts';
import { fakeRoundContext, notedFault } from './support/fake-round-context.ts';

const noEffect = async (): Promise<{ effective: boolean; evidence: string }> => ({
  effective: false,
  evidence: 'still running',
});

test('a round hits its victim and heals it', async (t) => {
  const notes: string[] = [];
  const context = await fakeRoundContext(t, { kill: notedFault(notes, 'kill') });
  await faultRound('kill', { hits: 'leader', lasts: [0, 1] }).run(context);
  t.deepEqual(notes, ['kill b0', 'heal kill b0']);
  t.regex(context.logged.join(), /^kill of b0 \(leader\) for 0\.00 s: seen; recovered after /);
});

test('a fault is healed even if its effect cannot be measured', async (t) => {
  const notes: string[] = [];
  const inject = async (): Promise<{ effect: () => Promise<never>; heal: () => Promise<void> }> => ({
    effect: () => Promise.reject(new HostError('no tool')),
    async heal() {
      notes.push('healed');
    },
  });
  const context = await fakeRoundContext(t, { loss: notedFault(notes, 'loss', { inject }) });
  const targets = { victim: 'b1', others: ['b0', 'b2'], leader: 'b0', random: context.random };
  await t.throwsAsync(injectAndHeal(context, { fault: 'loss', targets, lasts: [0, 1] }), {
    message: 'no tool',
  });
  t.deepEqual(notes, ['healed']);
});

test('when one of two simultaneous faults fails, the other one is healed first', async (t) => {
  const notes: string[] = [];
  const fail = async (): Promise<never> => {
    throw new HostError('no right');
  };
  const context = await fakeRoundContext(t, {
    wipe: notedFault(notes, 'wipe'),
    isolate: notedFault(notes, 'isolate', { inject: fail }),
  });
  await t.throwsAsync(overlapping('wipe', 'isolate').run(context), { message: 'no right' });
  t.regex(notes.join(), /^wipe (b\d),heal wipe \1$/);
});

test('a kill without effect is not a cluster failure', async (t) => {
  const notes: string[] = [];
  const inject = async (): Promise<{ effect: typeof noEffect; heal: () => Promise<void> }> => ({
    effect: noEffect,
    async heal() {
      notes.push('healed');
    },
  });
  const context = await fakeRoundContext(t, { kill: notedFault(notes, 'kill', { inject }) });
  const { effective, before, after } = await replaceLeader(context);
  t.deepEqual([effective, before.name, after.name], [false, 'b0', 'b0']);
  t.deepEqual(notes, ['healed']);
});

test('leaders are killed until a change is over', async (t) => {
  const notes: string[] = [];
  const inject = async (): Promise<{ effect: typeof noEffect; heal: () => Promise<void> }> => ({
    effect: noEffect,
    async heal() {
      notes.push('healed');
    },
  });
  const context = await fakeRoundContext(t, { kill: notedFault(notes, 'kill', { inject }) });
  // Nobody sends to the group, so no kill is timed.
  using meter = new FailoverMeter(
    new RunLedger(),
    () => true,
    () => false,
  );
  const twice = async (): Promise<boolean> => notes.length === 2;
  const change = waitFor('two kills', twice, { timeoutMs: 60_000 });
  await underKills({ ...context, meter }, change);
  t.deepEqual(notes, ['healed', 'healed']);
});
