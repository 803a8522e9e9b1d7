import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { z } from 'zod';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const lockfile = z.object({
  packages: z.record(z.string(), z.looseObject({ dev: z.boolean().optional() })),
});

function run(cwd: string, command: string, args: readonly string[]): string {
  // GOGC makes the TypeScript compiler collect garbage less often.
  const env = { PATH: process.env['PATH'], HOME: cwd, GOGC: '400' };
  return execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
}

/** Copies the tracked and untracked files, without build output and the code of the tests and benchmarks. */
function copySources(target: string): void {
  const listed = run(root, 'git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard']);
  const files = listed.split('\0').filter((name) => name !== '' && !/^(test|bench)\/.*\.ts$/.test(name));
  for (const file of files.filter((name) => existsSync(join(root, name)))) {
    mkdirSync(dirname(join(target, file)), { recursive: true });
    cpSync(join(root, file), join(target, file));
  }
}

/** The checkout's own build has already type-checked the same sources. */
function skipTypeChecks(sources: string): void {
  const path = join(sources, 'tsconfig.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace('"compilerOptions": {', '$& "noCheck": true,'));
}

/** Links the dependencies that an installation of Flotilla includes. */
function linkPackages(target: string): void {
  const { packages } = lockfile.parse(JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')));
  for (const [path, { dev }] of Object.entries(packages)) {
    const isTop = path !== '' && path.lastIndexOf('node_modules/') === 0;
    if (!isTop || dev === true || !existsSync(join(root, path))) continue;
    mkdirSync(dirname(join(target, path)), { recursive: true });
    symlinkSync(join(root, path), join(target, path));
  }
}

/** A project with Flotilla installed as if from git, where npm prepares a checkout and packs it. */
const home = mkdtempSync(join(tmpdir(), 'flotilla-installed-'));
const folder = join(home, 'empty');
const installed = join(folder, 'node_modules/flotilla');

test.before(() => {
  const sources = join(home, 'sources');
  copySources(sources);
  skipTypeChecks(sources);
  symlinkSync(join(root, 'node_modules'), join(sources, 'node_modules'));
  run(sources, 'npm', ['pack', '--silent', '--pack-destination', home]);
  linkPackages(folder);
  mkdirSync(installed);
  run(home, 'sh', ['-c', `tar xzf flotilla-*.tgz --strip-components=1 -C ${installed}`]);
});
test.after.always(() => rmSync(home, { recursive: true, force: true }));

test.serial('a package made of the bare sources runs the demo in an empty folder', (t) => {
  const { bin } = z
    .object({ bin: z.object({ flotilla: z.string() }) })
    .parse(JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')));
  const command = join(installed, bin.flotilla);
  const verdict: unknown = JSON.parse(
    run(folder, process.execPath, [command, 'demo', '--duration', '6s', '--json']),
  );
  t.like(verdict, { result: 'pass' });
  t.regex(run(folder, process.execPath, [command, 'chaos', 'profiles']), /kill-leader/);
});

const program = `
import { connect, json, topic, FlotillaError, type Receipt } from 'flotilla';
import { fakeFlotilla, type FakeFlotilla } from 'flotilla/testing';
const orders = topic('orders', json<{ id: number }>());
export async function sendOne(): Promise<Receipt> {
  await using flotilla = await connect({ addresses: ['127.0.0.1:9876'], wait: false });
  // @ts-expect-error -- the topic has other messages
  await flotilla.send(orders, { id: 'one' });
  return flotilla.send(orders, { id: 1 }, { tag: 'new' });
}
export const fake: Promise<FakeFlotilla> = fakeFlotilla({ topics: ['orders'] });
export const isLate = (error: unknown): boolean => FlotillaError.is(error, 'OUTCOME_UNKNOWN');
`;

/** The oldest TypeScript version that supports `NoInfer`, and the project's own. */
const compilers = { 'TypeScript 5.4': 'typescript-5.4', 'the newest TypeScript': 'typescript' } as const;
const resolutions = { nodenext: 'nodenext', bundler: 'esnext' } as const;

/** Creates a strict project that contains `program` and the README's example, and returns its folder. */
function createProject(name: string, moduleResolution: string, module: string): string {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(project, 'main.ts'), program);
  const [, example = ''] = /^```ts\n(.*?)^```/ms.exec(readFileSync(join(root, 'README.md'), 'utf8')) ?? [];
  writeFileSync(join(project, 'readme.ts'), example);
  const types = join(folder, 'node_modules/@types');
  if (!existsSync(types)) symlinkSync(join(root, 'node_modules/@types'), types);
  const strictness = { strict: true, skipLibCheck: false, exactOptionalPropertyTypes: true };
  const compilerOptions = {
    target: 'es2022',
    module,
    moduleResolution,
    types: ['node'],
    skipDefaultLibCheck: true,
    ...strictness,
  };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  return project;
}

for (const [title, compiler] of Object.entries(compilers))
  test.serial(
    `a strict project outside the checkout compiles with ${title}, for nodenext and bundler`,
    (t) => {
      const projects = Object.entries(resolutions).map(([moduleResolution, module]) =>
        createProject(`${compiler}-${moduleResolution}`, moduleResolution, module),
      );
      const tsc = join(root, 'node_modules', compiler, 'bin/tsc');
      t.notThrows(() => run(folder, process.execPath, [tsc, '--build', ...projects]));
    },
  );

/** Makes Node.js print the URL of each module that is imported afterwards. */
const hook = `import { writeSync } from 'node:fs';
export const load = (url, context, next) => { writeSync(1, url + '\\n'); return next(url, context); };`;
const listing = `import { register } from 'node:module';
register('data:text/javascript,' + ${JSON.stringify(encodeURIComponent(hook))});`;

test.serial('import loads the SDK and grpc-js, but no schemas and nothing of the server', (t) => {
  const args = ['--import', `data:text/javascript,${encodeURIComponent(listing)}`, '--input-type=module'];
  const printed = run(folder, process.execPath, [...args, '-e', `await import('flotilla')`]);
  const loaded = printed.split('\n').flatMap((url) => /node_modules\/(.*)$/.exec(url)?.slice(1) ?? []);
  t.true(loaded.includes('flotilla/dist/src/client/index.js'), printed);
  const allowed =
    /^flotilla\/dist\/src\/(bytes|client|errors|model|net|proto\/(?!loader|gen))|^@grpc\/grpc-js\//;
  t.deepEqual(
    loaded.filter((path) => !allowed.test(path)),
    [],
  );
});

test.serial('import needs no locale data, which would cost every program megabytes', (t) => {
  const code = `delete globalThis.Intl; console.log(typeof (await import('flotilla')).connect);`;
  t.is(run(folder, process.execPath, ['--input-type=module', '-e', code]), 'function\n');
});

test.serial('require gives the same as import', (t) => {
  const code = `const { connect } = require('flotilla');
import('flotilla').then((imported) => console.log(typeof connect, imported.connect === connect));`;
  t.is(run(folder, process.execPath, ['--no-warnings', '-e', code]), 'function true\n');
});

test.serial('the package has only runtime files: no source maps, and types for the SDK only', (t) => {
  const files = readdirSync(installed, { recursive: true, encoding: 'utf8' });
  t.deepEqual(
    files.filter((file) =>
      /\.map$|^dist\/(?!src\/(bytes|client|errors|model|net|proto|testing)\/).*\.d\.ts$/.test(file),
    ),
    [],
  );
  const pages = ['dist/web/morph.js', 'dist/web/page.js', 'web/icon.svg', 'web/styles/base.css'];
  t.deepEqual(files.filter((file) => pages.includes(file)).toSorted(), pages, 'the dashboard loads them');
});

test.serial('the package contains every page that its messages, alerts and manual refer to', (t) => {
  const files = readdirSync(installed, { recursive: true, encoding: 'utf8' });
  const references = files
    .filter((file) => /\.(js|md|ya?ml|json|tpl|txt|service)$/.test(file))
    .flatMap((file) => {
      const text = readFileSync(join(installed, file), 'utf8');
      const paths = file.endsWith('.md')
        ? [...text.matchAll(/\]\(([\w./-]+)[)#]/g)].map(([, link = '']) => join(dirname(file), link))
        : (text.match(/\bdocs\/[\w/-]+\.md\b/g) ?? []);
      return paths.map((path) => ({ file, path }));
    });
  t.true(references.some(({ file, path }) => file.endsWith('alerts.yml') && path.includes('runbooks')));
  t.deepEqual(
    references.filter(({ path }) => !existsSync(join(installed, path))),
    [],
  );
  const help = run(folder, process.execPath, [join(installed, 'dist/src/cli/main.js'), '--help']);
  t.true(help.includes(join(installed, 'docs')));
});
