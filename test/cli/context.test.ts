import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { flotilla, type Run } from './flotilla.ts';

function home(t: { teardown(run: () => void): void }): {
  dir: string;
  run: (...args: string[]) => Promise<Run>;
} {
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-context-'));
  t.teardown(() => rmSync(dir, { recursive: true }));
  return { dir, run: (...args) => flotilla(args, { XDG_CONFIG_HOME: dir }) };
}

test('commands use the current context unless another cluster is specified', async (t) => {
  const { dir, run } = home(t);
  t.is((await run('context', 'add', 'prod', '--namesrv', '127.0.0.1:2,127.0.0.1:3')).code, 0);
  t.is((await run('context', 'add', 'test', '--namesrv', '127.0.0.1:4', '--ca', 'ca.pem')).code, 0);
  const stderrOf = async (...args: string[]): Promise<string> =>
    (await run('topic', 'ls', '--timeout', '1s', ...args)).stderr;
  t.regex(await stderrOf(), /127\.0\.0\.1:[23]/);
  t.regex(await stderrOf('--namesrv', '127.0.0.1:5'), /127\.0\.0\.1:5/);
  const env = { XDG_CONFIG_HOME: dir, FLOTILLA_NAMESRV: '127.0.0.1:6' };
  t.regex((await flotilla(['topic', 'ls', '--timeout', '1s'], env)).stderr, /127\.0\.0\.1:6/);

  // This applies to one command. The environment then describes another cluster, with its own addresses and keys.
  const other = { ...env, FLOTILLA_CREDENTIALS_FILE: 'none.key' };
  const once = await flotilla(['topic', 'ls', '--timeout', '1s', '--context', 'prod'], other);
  t.regex(once.stderr, /127\.0\.0\.1:[23]/);
  t.regex(await stderrOf('--context', 'tset'), /no context "tset": did you mean "test"\?/);
  t.regex(
    await stderrOf('--context', 'prod', '--namesrv', '127.0.0.1:5'),
    /no response from 127\.0\.0\.1:5;/,
  );
  t.regex(await stderrOf('--context', 'test', '--namesrv', '127.0.0.1:5'), /cannot read .*ca\.pem/);

  t.is((await run('context', 'use', 'test')).code, 0);
  // A context's certificate authorities apply only to its own cluster.
  t.regex(await stderrOf(), /"ca" in the context: cannot read .*ca\.pem/);
  t.regex(await stderrOf('--namesrv', '127.0.0.1:5'), /127\.0\.0\.1:5/);
  t.is(statSync(join(dir, 'flotilla', 'contexts', 'test.yaml')).mode & 0o777, 0o600);
});

test('the error for a missing file names the flag or variable that selected it', async (t) => {
  const stderrOf = async (variable: string, ...args: string[]): Promise<string> =>
    (await flotilla(['topic', 'ls', ...args], { XDG_CONFIG_HOME: home(t).dir, [variable]: 'gone' })).stderr;
  t.regex(await stderrOf('FLOTILLA_CA_FILE'), /FLOTILLA_CA_FILE: cannot read gone/);
  t.regex(await stderrOf('FLOTILLA_CA_FILE', '--ca', 'other'), /--ca: cannot read other/);
  t.regex(await stderrOf('FLOTILLA_CREDENTIALS_FILE'), /FLOTILLA_CREDENTIALS_FILE: cannot read gone/);
});

test('contexts can be listed and removed', async (t) => {
  const { dir, run } = home(t);
  t.deepEqual(JSON.parse((await run('context', 'ls', '--json')).stdout), []);
  await run('context', 'add', 'prod', '--namesrv', '127.0.0.1:2');
  await run('context', 'add', 'test', '--namesrv', '127.0.0.1:4');
  t.deepEqual(JSON.parse((await run('context', 'ls', '--json')).stdout), [
    { name: 'prod', inUse: true, namesrv: ['127.0.0.1:2'] },
    { name: 'test', inUse: false, namesrv: ['127.0.0.1:4'] },
  ]);
  const wrong = await run('context', 'use', 'tset');
  t.is(wrong.code, 2);
  t.regex(wrong.stderr, /no context "tset": did you mean "test"\?/);
  t.is((await run('context', 'rm', 'prod')).code, 0);
  t.is((await run('context', 'ls', '-o', 'name')).stdout, 'test\n');
  t.is((await run('context', 'rm', 'prod')).code, 2);
  t.is((await run('context', 'add', '../x', '--namesrv', '127.0.0.1:2')).code, 2);
  writeFileSync(join(dir, 'flotilla', 'contexts', 'test.yaml'), 'namesrv: 7\n');
  const damaged = await run('context', 'use', 'test');
  t.is(damaged.code, 2);
  t.regex(damaged.stderr, /test\.yaml is not a valid context/);
});
