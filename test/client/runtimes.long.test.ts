import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import test from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { repoRoot } from '../../src/proto/loader.ts';
import { tempDir } from '../support/temp-dir.ts';

const runtimes = [
  { name: 'bun', version: '1.5.0', args: [] },
  { name: 'deno', version: '2.9.6', args: ['run', '--allow-all'] },
] as const;

const program = `
import { connect } from 'flotilla-client';
const flotilla = await connect({ addresses: process.argv.slice(2) });
await flotilla.admin.createTopic({ name: 'orders' });
await flotilla.send('orders', 'single');
await flotilla.sendAll('orders', Array.from({ length: 999 }, (_, number) => String(number)));
const [consumed, read] = [new Set(), new Set()];
const consumer = flotilla.consumer('orders', { group: 'billing' });
await consumer.run(({ body }) => {
  if (consumed.add(String(body)).size === 1000) void consumer.close();
});
for await (const { body } of flotilla.reader('orders')) read.add(String(body));
await flotilla.close();
console.log(JSON.stringify({ consumed: consumed.size, read: read.size, versions: process.versions }));
`;

const isEnabled = process.env['FLOTILLA_RUNTIMES'] === '1';

for (const { name, version, args } of runtimes)
  (isEnabled ? test.serial : test.skip)(
    `the SDK sends, consumes and reads under ${name} (opt-in: npm run test:runtimes)`,
    async (t) => {
      const cwd = tempDir(t);
      const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };
      const run = async (command: string, ...words: string[]): Promise<string> =>
        (await promisify(execFile)(command, words, { cwd, env, timeout: 300_000 })).stdout.trim();
      writeFileSync(join(cwd, 'package.json'), JSON.stringify({ allowScripts: { [name]: true } }));
      writeFileSync(join(cwd, 'main.mjs'), program);
      const tarball = await run(process.execPath, join(repoRoot, 'scripts/pack-client.mjs'));
      await run('npm', 'install', '--no-audit', '--no-fund', tarball, `${name}@${version}`);
      const cluster = await LocalCluster.start({ brokers: 3 });
      t.teardown(() => cluster.stop());
      const output = await run(
        join(cwd, 'node_modules/.bin', name),
        ...args,
        'main.mjs',
        ...cluster.namesrvAddresses,
      );
      t.like(JSON.parse(output), { consumed: 1000, read: 1000, versions: { [name]: version } });
    },
  );
