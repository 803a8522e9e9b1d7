import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { tempDir } from '../support/temp-dir.ts';
import { root } from '../tidy/sources.ts';
import { shareThreads } from './threads.ts';

/** Creates a built project with these test files, and returns its directory and the arguments for ava. */
function project(
  t: ExecutionContext,
  sources: Readonly<Record<string, string>>,
): { dir: string; threads: readonly string[] } {
  const dir = tempDir(t);
  symlinkSync(join(root, 'node_modules'), join(dir, 'node_modules'));
  writeFileSync(join(dir, 'package.json'), '{"type": "module"}');
  for (const [folder, extension] of [
    ['test', 'ts'],
    ['dist/test', 'js'],
  ] as const) {
    mkdirSync(join(dir, folder), { recursive: true });
    for (const [name, source] of Object.entries(sources))
      writeFileSync(join(dir, folder, `${name}.test.${extension}`), `import test from 'ava';\n${source}`);
  }
  const files = Object.keys(sources).map((name) => `test/${name}.test.ts`);
  return { dir, threads: shareThreads(dir, files, 'entries') };
}

function outputOf(t: ExecutionContext, sources: Readonly<Record<string, string>>): string {
  const { dir, threads } = project(t, sources);
  return spawnSync(process.execPath, [join(root, 'scripts/test.mjs'), '--verbose', ...threads], {
    cwd: dir,
    encoding: 'utf8',
  }).stdout;
}

test('files in one thread run in turn, each with its own hooks and its serial tests first', (t) => {
  const output = outputOf(t, {
    first: `globalThis.events = [];
      const step = (name) => async (t) => {
        events.push(name + '(');
        await new Promise(setImmediate);
        events.push(')');
        t.pass();
      };
      test.after.always(step('after'));
      test('same title', step('a'));
      test(' b  b ', step('b'));
      test.serial('serial', (t) => t.teardown(() => step('teardown')({ pass() {} })) ?? step('serial')(t));
      test.before(step('before'));`,
    second: `test('same title', (t) => t.is(events.join(''), 'before()serial()teardown()a(b())after()'));`,
  });
  t.regex(output, /✔ second › same title[^]*\n4 passed, 0 failed, 0 skipped\n$/);
});

test('failed tests and hooks in a shared thread are reported with their file, and later files still run', (t) => {
  const output = outputOf(t, {
    failing: `test('fails', (t) => t.fail()); test('asserts nothing', () => {});`,
    setup: `test.before(() => { throw new Error('no setup'); }); test('a', (t) => t.pass());`,
    cleanup: `test.after.always(() => { throw new Error('no cleanup'); }); test('a', (t) => t.pass());`,
    last: `test('passes', (t) => t.pass()); test.serial.skip('is skipped', () => {});`,
  });
  t.regex(
    output,
    /\nFailed:\n.*failing › fails.*\n.*failing › asserts nothing.*\n.*setup › a.*\n.*cleanup › a/,
  );
  t.regex(output, /✔ last › passes[^]*\n2 passed, 4 failed, 1 skipped\n$/);
});

test('a file gets its own thread if it or a helper could disturb other files', (t) => {
  const { threads } = project(t, {
    plain: '',
    types: "import type { server } from './server.test.ts';",
    hook: 'test.beforeEach(() => {});',
    server: 'const server = await start();',
    importer: "import { server } from './server.test.ts';",
  });
  t.deepEqual(threads, [
    'entries/thread-0.mjs',
    'test/hook.test.ts',
    'test/server.test.ts',
    'test/importer.test.ts',
  ]);
});
