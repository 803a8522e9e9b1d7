import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { hasEnded } from '../../../chaos/host/process/process-table.ts';
import { TcpRelays } from '../../../chaos/host/tcp/relays.ts';
import { waitFor } from '../../../chaos/host/wait.ts';
import { Application, type ApplicationSpec } from '../../../chaos/live/app/application.ts';

/** Prints the ids of three processes that ignore SIGTERM: itself, an orphan in another session, and one without its environment. */
const family = `trap '' TERM; echo pids $$ $(setsid sleep 90 >&2 & echo $!) $(env -i sleep 90 >&2 & echo $!)`;
const hanging = ['sh', '-c', `${family}; exec sleep 90`];

function pidsIn(line = ''): readonly number[] {
  return line.split(' ').slice(1).map(Number);
}

async function start(
  t: ExecutionContext,
  spec: ApplicationSpec,
  { durationMs = 60_000, interruptsOnOutput = false } = {},
): Promise<Application> {
  const outDir = await mkdtemp(join(tmpdir(), 'flotilla-app-'));
  const relays = new TcpRelays();
  t.teardown(async () => {
    relays[Symbol.dispose]();
    await rm(outDir, { recursive: true });
  });
  const interrupt = new AbortController();
  const log = (): void => (interruptsOnOutput ? interrupt.abort() : undefined);
  const deployment = { brokers: [], relays, operate: async () => '' };
  return Application.start(spec, deployment, {
    profile: { rounds: [] },
    outDir,
    durationMs,
    log,
    signal: interrupt.signal,
  });
}

for (const { title, command, options, outcome, summary } of [
  {
    title: 'exits',
    command: ['sh', '-c', `${family}; exit 3`],
    options: {},
    outcome: 'failed',
    summary: /exited with code 3/u,
  },
  {
    title: 'hangs',
    command: hanging,
    options: { durationMs: 3_000 },
    outcome: 'failed',
    summary: /did not end within 3 s.*--duration/u,
  },
  {
    title: 'is interrupted',
    command: hanging,
    options: { interruptsOnOutput: true },
    outcome: 'stopped',
    summary: /was interrupted/u,
  },
])
  test(`a test command that ${title} leaves no process behind`, async (t) => {
    await using application = await start(t, { command }, options);
    await application.test(async (signal) => void (await once(signal, 'abort')));
    const report = application.report([], []);
    t.like(report, { outcome });
    t.regex(report.summary, summary);
    t.deepEqual(pidsIn(report.output[0]).map(hasEnded), [true, true, true]);
  });

test('a killed harness leaves no process behind', async (t) => {
  const module = new URL('../../../chaos/live/app/user-process.js', import.meta.url);
  const script = `import { UserProcess } from '${module.href}';
    new UserProcess(${JSON.stringify(hanging)}, { env: {}, logFile: '/dev/null', log: console.log });`;
  const harness = spawn(process.execPath, ['--input-type=module', '--eval', script]);
  const pids = pidsIn(String(await once(harness.stdout, 'data')));
  t.deepEqual(pids.map(hasEnded), [false, false, false]);
  harness.kill('SIGKILL');
  await waitFor('the end of the processes', async () => pids.every(hasEnded), { timeoutMs: 30_000 });
});

test('a missing application is a usage error', async (t) => {
  await t.throwsAsync(start(t, { command: ['true'], app: 'no-such-worker' }), {
    code: 'USAGE',
    message: /"no-such-worker" exited with code 127 before the test started/u,
  });
});

test.serial('a missing test command is a usage error', (t) => {
  const main = fileURLToPath(new URL('../../../chaos/main.js', import.meta.url));
  const { status, stderr } = spawnSync(
    process.execPath,
    [main, 'run', '--profile', 'ci', '--', 'no-such-test'],
    { timeout: 60_000 },
  );
  t.is(status, 2);
  t.regex(String(stderr), /the test command "no-such-test" was not found/u);
});
