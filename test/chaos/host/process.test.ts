import { join } from 'node:path';
import type { Victim } from '../../../chaos/host/fault.ts';
import { ShiftableClock, jumpClock } from '../../../chaos/host/process/clock-jump.ts';
import { starveCpu } from '../../../chaos/host/process/cpu-starvation.ts';
import { FailingCalls, failCalls } from '../../../chaos/host/process/failing-calls.ts';
import { killProcess } from '../../../chaos/host/process/kill.ts';
import { lowerLimit } from '../../../chaos/host/process/limits.ts';
import { limitMemory } from '../../../chaos/host/process/memory-limit.ts';
import { changeBuild } from '../../../chaos/host/process/other-build.ts';
import { pauseProcess } from '../../../chaos/host/process/pause.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { StubProcess, script } from './stub-process.ts';
import { hostTest, injected } from './support.ts';
import { tempDir } from '../../support/temp-dir.ts';

function numbers(lines: readonly string[], first: string): readonly number[] {
  return lines.filter((line) => line.startsWith(first)).map((line) => Number(line.slice(first.length)));
}

hostTest('a killed process is gone and starts again', ['kill'], async (t) => {
  const victim = await StubProcess.run(t, 'ticker', { command: script('ticker') });
  const { pid } = victim;
  const kill = await injected(t, killProcess(victim));
  t.is(victim.pid, undefined);
  await t.throwsAsync(killProcess(victim).inject(), { message: 'ticker is not running' });
  await kill.heal();
  t.not(victim.pid, pid);
});

hostTest('a paused process does nothing until it resumes', ['pause'], async (t) => {
  const victim = await StubProcess.run(t, 'ticker', { command: script('ticker') });
  const pause = await injected(t, pauseProcess(victim));
  await pause.heal();
  t.false((await pause.effect()).effective);
  const before = victim.lines.length;
  await victim.line(() => victim.lines.length > before + 2);
});

hostTest('a killed process needs no SIGCONT', ['pause'], async (t) => {
  const victim = await StubProcess.run(t, 'ticker', { command: script('ticker') });
  const pause = await injected(t, pauseProcess(victim));
  await victim.kill();
  await t.notThrowsAsync(pause.heal());
});

hostTest('a starved process is throttled by the kernel', ['cpu-starvation'], async (t) => {
  const victim = await StubProcess.run(t, 'ticker', { command: [...script('ticker'), 'busy'] });
  const options = { groupName: `flotilla-tcpu-${process.pid}`, percent: 5 };
  const starvation = await starveCpu(victim, options).inject();
  const ticks = victim.lines.length;
  await victim.line(() => numbers(victim.lines.slice(ticks), 'late ').some((ms) => ms > 30));
  const works = async (): Promise<boolean> => (await starvation.effect()).effective;
  t.is(await waitFor('a period in which the process is throttled', works, { timeoutMs: 10_000 }), true);
  await starvation.heal();
});

hostTest('a process that takes too much memory is killed', ['memory-limit'], async (t) => {
  const victim = await StubProcess.run(t, 'ticker', { command: [...script('ticker'), 'hungry'] });
  const options = { groupName: `flotilla-tmem-${process.pid}`, bytes: 4 << 20 };
  const limit = await limitMemory(victim, options).inject();
  await waitFor('its end', async () => victim.pid === undefined, { timeoutMs: 20_000 });
  const { effective, evidence } = await limit.effect();
  t.true(effective);
  t.regex(evidence, /reached its memory limit \d+ times, and was killed$/);
  await limit.heal();
});

for (const kind of ['sync-error', 'write-error'] as const) {
  hostTest(`${kind}: a working call starts to fail in a running process`, [kind], async (t) => {
    const folder = tempDir(t);
    await using failing = new FailingCalls(join(folder, 'calls'));
    const appender = async (...more: readonly string[]): Promise<StubProcess> => {
      const command = [...script('appender'), join(folder, 'records'), '1', ...more];
      return StubProcess.run(t, 'appender', { command, env: failing.env });
    };
    const exiting = await appender();
    const met = await failCalls(exiting, failing, kind).inject();
    await exiting.line(() => exiting.lines.includes('EIO') && exiting.pid === undefined);
    t.true((await met.effect()).effective);
    await met.heal();

    const stubborn = await appender('stubborn');
    const ignored = await failCalls(stubborn, failing, kind).inject();
    await stubborn.line(() => stubborn.lines.includes('EIO'));
    t.false((await ignored.effect()).effective, 'a process that ignores the error does not prove an effect');
    await ignored.heal();
    const healed = stubborn.lines.length;
    await stubborn.line(() => stubborn.lines.slice(healed).some((line) => Number(line) > 0));
  });
}

hostTest(
  'a fault takes effect if the process exits before it confirms the command',
  ['write-error'],
  async (t) => {
    const folder = tempDir(t);
    await using failing = new FailingCalls(folder);
    const exits = 'mkfifo "$0/of-$$.in" "$0/of-$$.out"; echo ready; read -r command <"$0/of-$$.in"';
    const victim = await StubProcess.run(t, 'exiting', { command: ['sh', '-c', exits, folder] });
    const met = await failCalls(victim, failing, 'write-error').inject();
    t.true((await met.effect()).effective);
  },
);

hostTest('a process changes to another build and back', ['stop'], async (t) => {
  const own = await StubProcess.run(t, 'own', { command: script('ticker') });
  const [tool = '', program = ''] = script('appender');
  const folder = tempDir(t);
  const builds = { current: own };
  const victim: Victim = {
    name: 'victim',
    get pid() {
      return builds.current.pid;
    },
    kill: async () => builds.current.kill(),
    async start() {
      builds.current = own;
      await own.start();
    },
  };
  const start = async (): Promise<void> => {
    builds.current = await StubProcess.run(t, 'other', { command: [tool, program, join(folder, 'records')] });
  };
  const change = await injected(t, changeBuild(victim, { program, start }));
  t.is(own.pid, undefined);
  await change.heal();
  t.is(victim.pid, own.pid);
  t.false((await change.effect()).effective);
});

hostTest('a process can open no more files until its limit is restored', ['open-files'], async (t) => {
  const victim = await StubProcess.run(t, 'ticker', { command: [...script('ticker'), 'open'] });
  const limit = await injected(t, lowerLimit(victim, 'open-files', 10));
  await victim.line(() => victim.lines.includes('open EMFILE'));
  await limit.heal();
  const before = victim.lines.length;
  await victim.line(() => victim.lines.slice(before).includes('open none'));
});

hostTest("a file can't grow beyond a limit", ['file-size'], async (t) => {
  const folder = tempDir(t);
  // The process must outlive its first error, because the fault reads its limit afterwards.
  const command = [...script('appender'), join(folder, 'records'), '1', 'stubborn'];
  const victim = await StubProcess.run(t, 'appender', { command });
  const limit = await injected(t, lowerLimit(victim, 'file-size', 40_000));
  await victim.line(() => victim.lines.includes('EFBIG'));
  await limit.heal();
});

hostTest(
  'the clock of one process jumps; its timers and the clock of the host do not',
  ['clock-jump'],
  async (t) => {
    const folder = tempDir(t);
    const clock = new ShiftableClock(join(folder, 'clock'));
    await clock.shift(0);
    const victim = await StubProcess.run(t, 'ticker', { command: script('ticker'), env: clock.env });
    const other = await StubProcess.run(t, 'other', { command: script('ticker') });
    for (const seconds of [10 * 365 * 86_400, -3600]) {
      const jump = await injected(t, jumpClock(victim, clock, seconds));
      const expected = Date.now() / 1000 + seconds;
      await victim.line(() =>
        numbers(victim.lines, 'time ').some((at) => Math.abs(at / 1000 - expected) < 10),
      );
      t.false(
        (
          await jumpClock(other, clock, seconds)
            .inject()
            .then(async (each) => each.effect())
        ).effective,
      );
      await jump.heal();
    }
    t.true(Math.max(...numbers(victim.lines, 'late ')) < 3600_000, 'timers did not jump');
  },
);
