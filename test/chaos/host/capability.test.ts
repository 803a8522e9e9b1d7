import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import test from 'ava';
import { z } from 'zod';
import { faultNeeds, needs } from '../../../chaos/host/catalog.ts';
import { proofs } from '../../../chaos/host/proofs.ts';
import { root } from '../../tidy/sources.ts';
import { script } from './stub-process.ts';

const reasons = z.record(z.string(), z.string());
const report = z.object({ lacking: reasons, faults: reasons });
const nobody = 65_534;

async function reportWith(options: {
  uid?: number;
  env?: NodeJS.ProcessEnv;
}): Promise<z.infer<typeof report>> {
  const [tool, ...args] = [...script('capability-report'), 'kill', 'pause', 'isolate', 'torn-pages'];
  const { stdout } = await promisify(execFile)(tool, args, options);
  return report.parse(JSON.parse(stdout));
}

test('faults of processes and files work without root, and the others say that they need it', async (t) => {
  const { lacking, faults } = await reportWith(process.getuid?.() === 0 ? { uid: nobody } : {});
  for (const need of needs.filter((each) => proofs[each].root)) t.is(lacking[need], 'not root');
  for (const need of needs.filter((each) => !proofs[each].root)) t.not(lacking[need], 'not root');
  t.deepEqual(faults, {
    isolate: 'namespaces: not root; packet-rules: not root',
    'torn-pages': 'disk-images: not root; power-cut: not root; chosen-pages: not root',
  });
});

test('a missing tool is named', async (t) => {
  const { lacking } = await reportWith({ env: { PATH: '/nonexistent' } });
  t.is(lacking['process-limits'], 'not installed: prlimit');
  t.is(lacking['shifted-clock'], 'not installed: env, perl');
});

test('the documentation lists every fault, and no other', (t) => {
  const page = readFileSync(join(root, 'docs', 'reference', 'faults.md'), 'utf8');
  const [, section = ''] = /^## Faults$(.*?)^## /msu.exec(page) ?? [];
  const named = [...section.matchAll(/^\| `([^|]+)` +\|/gmu)].flatMap(([, cell = '']) => cell.split('`, `'));
  t.deepEqual(named.sort(), Object.keys(faultNeeds).sort());
});
