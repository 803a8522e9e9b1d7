// Builds the bundles that fast-start.cjs loads in place of the original modules. The tests start over a thousand
// processes, and loading hundreds of small modules takes much of their CPU time. Releases do not contain the bundles.
import { execFileSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';

/** The packages with the most modules that ava or Flotilla loads, by module format. Only their main entry point may be imported. */
const packages = {
  esm: ['execa', 'globby', 'zod'],
  cjs: ['@grpc/grpc-js', 'cbor', 'concordance', 'rxjs', 'yaml'],
};

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Makes each module see its original location, so that it still finds native addons, worker scripts and `.proto` files.
 * @param rootPath an expression for the path of the checkout, with a trailing separator
 * @param rootUrl an expression for its URL
 */
const keepLocations = (rootPath = JSON.stringify(root), rootUrl = JSON.stringify(pathToFileURL(root))) => ({
  name: 'keep-locations',
  setup(bundler) {
    bundler.onLoad({ filter: /\.c?js$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8'))
        .replace(/^#!.*/, '')
        .replaceAll('import.meta.url', `(${rootUrl} + ${JSON.stringify(relative(root, path))})`)
        .replaceAll('__dirname', `(${rootPath} + ${JSON.stringify(relative(root, dirname(path)))})`),
    }));
  },
});

async function bundlePackage(name, format, outdir) {
  const entry =
    format === 'esm'
      ? fileURLToPath(import.meta.resolve(name))
      : createRequire(import.meta.url).resolve(name);
  const outfile = join(outdir, `${name}.js`);
  const defineRequire =
    "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";
  await build({
    entryPoints: [entry],
    outfile,
    bundle: true,
    platform: 'node',
    format,
    // Flotilla imports this package too, and a process must have only one copy of it.
    external: ['@grpc/proto-loader'],
    plugins: [keepLocations()],
    banner: { js: format === 'esm' ? defineRequire : "'use strict';" },
    // Stack traces must name the bundle, because they have its line numbers.
    footer: { js: `//# sourceURL=${pathToFileURL(outfile).href}` },
  });
  return [entry, outfile];
}

/** Bundles each package into `outdir`, and writes `packages.json`, which maps each entry point to its bundle. */
export async function bundlePackages(outdir) {
  const bundles = Object.entries(packages).flatMap(([format, names]) =>
    names.map((name) => bundlePackage(name, format, outdir)),
  );
  await writeFile(
    join(outdir, 'packages.json'),
    JSON.stringify(Object.fromEntries(await Promise.all(bundles))),
  );
}

/** Replaces the imports of built-in modules, because a script cannot contain import statements. */
const requireBuiltins = {
  name: 'require-builtins',
  setup(bundler) {
    bundler.onResolve({ filter: /^[\w:/]+$/ }, ({ path, kind }) =>
      isBuiltin(path) && kind !== 'require-call' ? { path, namespace: 'builtin' } : undefined,
    );
    bundler.onLoad({ filter: /^/, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

/** The programs that the tests start most often. They share one bundle. */
const programs = ['dist/src/cli/main.js', 'dist/test/cli/command-host.js'];
const warmUp = 'dist/test/runner/warm-up.js';

/**
 * Runs the warm-up in the bundle that its argument names, and saves the functions that V8 has compiled. A cache of all functions
 * would be over twice as large, and loading it would take longer than compiling the rest on demand. V8 must keep the bytecode
 * during the warm-up, and must have its default flags when it writes the cache.
 */
const saveCodeCache = `
  const [, filename, root] = process.argv;
  const bundle = new vm.Script(fs.readFileSync(filename, 'latin1'), { filename });
  const run = bundle.runInThisContext();
  run('${warmUp}', require, root, url.pathToFileURL(root).href).then(() => {
    v8.setFlagsFromString('--flush-bytecode');
    fs.writeFileSync(filename + '.cache', bundle.createCachedData());
  });`;

/** V8 loads an ASCII source faster, and stores it in half the memory. */
const toAscii = (code) =>
  code.replaceAll(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);

/**
 * Bundles the programs into `outdir`, with a V8 code cache. Node.js 20 caches only scripts, so the bundle is a script. It evaluates
 * to an async function that takes a program's path, `require` and the location of the checkout, which differs in a container.
 */
export async function bundlePrograms(outdir) {
  const outfile = join(outdir, 'programs.js');
  const choices = [...programs, warmUp].map(
    (path) => `if (programPath === '${path}') await import('./${path}');`,
  );
  const { outputFiles } = await build({
    stdin: { contents: choices.join('\n'), resolveDir: root },
    write: false,
    bundle: true,
    platform: 'node',
    // Only this format allows top-level await.
    format: 'esm',
    supported: { 'dynamic-import': false },
    minifyWhitespace: true,
    lineLimit: 200,
    plugins: [keepLocations('checkoutPath', 'checkoutUrl'), requireBuiltins],
  });
  await writeFile(
    outfile,
    `(async function (programPath, require, checkoutPath, checkoutUrl) { 'use strict';\n${toAscii(outputFiles[0].text)}})`,
  );
  execFileSync(process.execPath, ['--no-flush-bytecode', '--eval', saveCodeCache, outfile, root], {
    env: { PATH: process.env.PATH, XDG_CONFIG_HOME: outdir },
    stdio: 'pipe',
  });
  await writeFile(`${outfile}.json`, JSON.stringify(programs));
}
