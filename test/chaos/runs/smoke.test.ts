import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { z } from 'zod';
import { lackingFaults } from '../../../chaos/host/capability.ts';

const program = fileURLToPath(new URL('../../../chaos/main.js', import.meta.url));
const report = z.object({
  verdict: z.string(),
  faults: z.array(z.object({ name: z.string(), effective: z.number() })),
});

test('the profile smoke injects a fault of each family that this host supports, and no acknowledged message is lost', async (t) => {
  t.timeout(480_000);
  const faults = ['bit-rot', 'isolate', 'kill', 'power-cut-all'] as const;
  const lacking = await lackingFaults(faults);
  const expected = [...faults.filter((fault) => !lacking.has(fault)), 'transfer-leader'];
  const out = await mkdtemp(join(tmpdir(), 'flotilla-smoke-'));
  // The number of faults ends the run, so it does not matter how many rounds fit into a fixed time. The rate is low because
  // the load does not slow down with the machine, and an overloaded harness cannot observe the brokers.
  const flags = `--profile smoke --duration 1 --min-faults ${expected.length} --rate 20 --seed 1`.split(' ');
  const run = spawn(process.execPath, ['--enable-source-maps', program, 'run', ...flags, '--out', out], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [output, errors] = await Promise.all([text(run.stdout), text(run.stderr), once(run, 'exit')]);
  t.log(output);
  t.is(run.exitCode, 0, `${errors}\n${out}`);
  const result = report.parse(JSON.parse(await readFile(join(out, 'report.json'), 'utf8')));
  t.is(result.verdict, 'valid');
  const effective = result.faults.filter((fault) => fault.effective > 0).map(({ name }) => name);
  t.deepEqual(effective.toSorted(), expected);
  await rm(out, { recursive: true });
});
