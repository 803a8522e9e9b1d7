import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { waitFor } from '../../../chaos/host/wait.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { field, oneRun, startScript, type Started } from '../soak/script.ts';

const testTimeoutMs = 900_000;
/** This profile restarts no broker and sends no bursts, so it takes little CPU time. */
const cheapChaos = '--only chaos --profiles pause-leader --groups 1 --rate 30';

function start(t: ExecutionContext, command: string, env = process.env): Started {
  t.timeout(testTimeoutMs);
  return startScript(command, env);
}

test.serial('a sabotaged chaos run fails the soak, and the printed command repeats that run', async (t) => {
  const soak = start(t, `${oneRun} ${cheapChaos} --duration 1 --sabotage no-dedup --out ${tempDir(t)}`);
  t.is(await soak.exitCode, 4, soak.output());
  t.regex(soak.output(), /^ {2}C6, /mu);
  for (const name of ['history.ndjson', 'report.html', 'data'])
    t.true(existsSync(join(field(soak, 'evidence'), name)), name);
  const out = tempDir(t);
  const replay = start(t, `${field(soak, 'replay')} --out ${out}`);
  t.is(await replay.exitCode, 4, replay.output());
  const settingsIn = (runDir: string): unknown =>
    z.object({ run: z.unknown() }).parse(JSON.parse(readFileSync(join(runDir, 'report.json'), 'utf8')));
  t.deepEqual(settingsIn(out), settingsIn(field(soak, 'evidence')));
});

for (const [name, flags, progress] of [
  ['simulation', '--only sim --first-seed 1 --batch 100000 --threads 1', /^/u],
  ['chaos run', `${cheapChaos} --duration 3600`, /brokers are running/u],
] as const)
  test.serial(
    `Ctrl-C stops the ${name}, which does not count as passed, and prints the summary`,
    async (t) => {
      const out = tempDir(t);
      const soak = start(t, `npm run soak -- --minutes 60 ${flags} --out ${out}`);
      const hasStarted = async (): Promise<boolean> =>
        readdirSync(out, { recursive: true, encoding: 'utf8' })
          .filter((file) => /(?:output|sim-.*)\.log$/u.test(file))
          .some((file) => progress.test(readFileSync(join(out, file), 'utf8')));
      await waitFor(`the start of the ${name}`, hasStarted, { timeoutMs: testTimeoutMs, everyMs: 200 });
      soak.child.kill('SIGINT');
      t.is(await soak.exitCode, 130, soak.output());
      t.regex(soak.output(), /: 0 passed, 0 failed, 0 inconclusive, [\d,]+ interrupted$/mu);
      t.is(field(soak, 'verdict'), 'interrupted');
    },
  );

test.serial(
  'a soak does not start with wrong options, or if a package for its faults is missing',
  async (t) => {
    const out = tempDir(t);
    for (const flags of ['--minutes 0', '--minutes 1 --profiles nothing', '--minutes 1 --sabotage nothing'])
      t.is(await start(t, `npm run soak -- ${flags} --out ${out}`).exitCode, 2, flags);
    const soak = start(t, `${oneRun} --out ${out}`, { ...process.env, PATH: out });
    t.is(await soak.exitCode, 1, soak.output());
    t.regex(soak.output(), /apt-get install .*fiu-utils/u);
    t.deepEqual(readdirSync(out), []);
  },
);
