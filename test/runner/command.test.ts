import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { root } from '../tidy/sources.ts';

function runTests(
  args: readonly string[],
  cwd = root,
  settings: NodeJS.ProcessEnv = {},
): { status: number | null; lastLine: string | undefined; stdout: string } {
  const env = { ...process.env, NODE_OPTIONS: '', ...settings };
  const script = join(root, 'scripts', 'test.mjs');
  const { status, stdout } = spawnSync(process.execPath, [script, ...args], {
    encoding: 'utf8',
    env,
    cwd,
  });
  return { status, lastLine: stdout.trimEnd().split('\n').at(-1), stdout };
}

test('the test command ends with its counts', (t) => {
  t.like(runBodies(t, ['t.pass()', 't.pass()']), { status: 0, lastLine: '2 passed, 0 failed, 0 skipped' });
});

test('the test command lists the files with the most CPU time', (t) => {
  const files = ['test/config/units.test.ts', 'test/raft/driver/pending-reads.test.ts'];
  const { stdout } = spawnSync(process.execPath, [join(root, 'scripts', 'test.mjs'), ...files], {
    encoding: 'utf8',
    cwd: root,
  });
  const [, list = ''] = stdout.split('Most expensive test files:\n');
  const listed = [...list.matchAll(/^ +(\d+\.\d) +\d+\.\d +0 {2}(.*)$/gm)];
  t.deepEqual(listed.map(([, , file = '']) => file).sort(), files);
  const seconds = listed.map(([, time]) => Number(time));
  t.deepEqual(
    seconds,
    seconds.toSorted((one, other) => other - one),
  );
});

test('no tests at all is a failure', (t) => {
  t.like(runTests(['test/config/no-such.test.ts']), { status: 1, lastLine: '0 passed, 1 failed, 0 skipped' });
});

test('skipped tests are counted and named', (t) => {
  const { stdout, ...result } = runTests(['test/testing/recipes.long.test.ts'], root, {
    FLOTILLA_RECIPES: undefined,
  });
  t.deepEqual(result, { status: 0, lastLine: '0 passed, 0 failed, 1 skipped' });
  t.regex(stdout, /^skipped: the recipes .*\(opt-in: /m);
});

test('failures on the newest Node.js are counted', (t) => {
  t.like(runTests(['--suites=newest-node'], root, { NEWEST_NODE: 'false' }), {
    status: 1,
    lastLine: '0 passed, 1 failed, 0 skipped',
  });
});

/** Runs a separate project with these test bodies, named 0, 1, ... */
function runBodies(
  t: ExecutionContext,
  bodies: readonly string[],
  args: readonly string[] = [],
  settings: NodeJS.ProcessEnv = {},
): ReturnType<typeof runTests> {
  const project = mkdtempSync(join(tmpdir(), 'flotilla-runner-'));
  t.teardown(() => rmSync(project, { recursive: true, force: true }));
  symlinkSync(join(root, 'node_modules'), join(project, 'node_modules'));
  writeFileSync(join(project, 'package.json'), '{"type": "module"}');
  const tests = bodies.map((body, i) => `test('${i}', (t) => ${body});`);
  writeFileSync(join(project, 'some.test.js'), ["import test from 'ava';", ...tests].join('\n'));
  return runTests([...args, 'some.test.js'], project, settings);
}

test('passed tests are counted alongside a failed one, which is reported again at the end', (t) => {
  const { stdout, ...result } = runBodies(t, ['t.pass()', 't.pass()', 't.fail()']);
  t.deepEqual(result, { status: 1, lastLine: '2 passed, 1 failed, 0 skipped' });
  t.regex(stdout.split('\nFailed:\n')[1] ?? '', /some\.test\.js:4[^]*1 test failed/);
});

test('the names of all failed tests come first, and a long explanation hides no other', (t) => {
  const long = 't.deepEqual(Array.from({ length: 500 }, (_, at) => at), [])';
  const { stdout } = runBodies(t, [long, 't.pass()', long, "t.fail('the last')"]);
  const [, told = ''] = stdout.split('\nFailed:\n');
  t.regex(told, /^✘ \[fail\]: 0\n✘ \[fail\]: 2\n✘ \[fail\]: 3 the last\n/);
  t.regex(told, /some\.test\.js:2[^]*more lines[^]*some\.test\.js:4[^]*more lines[^]*some\.test\.js:5/);
  t.true(told.split('\n').length < 100);
});

test('passed tests and their logs are listed only with --verbose', (t) => {
  const bodies = ["(t.log('a detail'), t.pass())"];
  t.notRegex(runBodies(t, bodies).stdout, /✔|a detail/);
  t.regex(runBodies(t, bodies, ['--verbose']).stdout, /✔[^]*a detail/);
});

test('a run prints its seed, and TEST_SEED replays it', (t) => {
  const bodies = ['t.fail(`drew ${process.env.TEST_SEED}.`)'];
  const { stdout } = runBodies(t, bodies, [], { TEST_SEED: undefined });
  const seed = /^To replay .* TEST_SEED=(\d+) /m.exec(stdout)?.[1];
  for (const output of [stdout, runBodies(t, bodies, [], { TEST_SEED: seed }).stdout])
    t.true(output.includes(`drew ${seed}.`));
});
