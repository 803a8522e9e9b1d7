/** `npm run test:newest-node` runs this file on the newest Node.js, which warns of more and is stricter about TLS. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { flotilla } from '../cli/flotilla.ts';
import { tempDir } from '../support/temp-dir.ts';
import { startTlsCluster } from './tls-cluster.ts';

const warning = /\(node:\d+\)|Node\.js warning/;

function logsIn(dir: string): readonly string[] {
  const names = readdirSync(dir).filter((name) => name.endsWith('.log'));
  return names.map((name) => readFileSync(join(dir, name), 'utf8'));
}

test.serial(`the demo passes without a process warning on Node.js ${process.versions.node}`, async (t) => {
  t.timeout(300_000);
  const temp = tempDir(t);
  const { code, stdout, stderr } = await flotilla(['demo', '--duration', '6s', '--keep-data'], {
    TMPDIR: temp,
  });
  t.is(code, 0, stdout + stderr);
  const logs = readdirSync(temp).flatMap((name) => logsIn(join(temp, name)));
  t.true(logs.length >= 4);
  for (const output of [stderr, ...logs]) t.notRegex(output, warning);
});

test.serial(
  `a TLS cluster on IP addresses fails over without a process warning on Node.js ${process.versions.node}`,
  async (t) => {
    t.timeout(300_000);
    const { cluster, run } = await startTlsCluster(t);
    const succeeds = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await run(...args);
      t.is(code, 0, stdout + stderr);
      t.notRegex(stderr, warning);
      return stdout;
    };
    await succeeds('cluster', 'health', '--wait', '60s');
    await succeeds('topic', 'create', 'orders');
    await succeeds('produce', 'orders', 'first');
    await cluster.kill(/(broker-\d) .* leader /.exec(await succeeds('cluster', 'status'))?.[1] ?? '');
    t.is(await succeeds('consume', 'orders', '-g', 'billing', '-n', '1', '-o', 'body'), 'first\n');
    const logs = logsIn(cluster.dataDir);
    t.is(logs.length, 4);
    for (const log of logs) t.notRegex(log, warning);
  },
);
