// The test runner preloads this file into every Node.js process, mainly to reduce the CPU time of short-lived processes.
const { existsSync, promises, readFileSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');
const { fileURLToPath, pathToFileURL } = require('node:url');
const { setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');

// Node.js 20 has no mid-tier compiler, and spends a sixth of a test's CPU time on optimizing code that stops running soon afterwards.
if (process.versions.node.startsWith('20.')) setFlagsFromString('--interrupt-budget=1000000');

// Node.js can deadlock when a thread exits while V8 optimizes its code in the background (nodejs/node#54918). ava runs each test
// file in a new thread, and would then wait forever.
if (process.argv[1] === path.join(__dirname, '../node_modules/ava/entrypoints/cli.mjs'))
  setFlagsFromString('--no-concurrent-recompilation');

const bundles = process.env.FLOTILLA_TEST_BUNDLES;
if (bundles !== undefined) {
  usePackageBundles();
  useProgramBundle();
}

/** Loads the bundle of a package in place of its entry point (see test-bundles.mjs). */
function usePackageBundles() {
  const bundleOf = JSON.parse(readFileSync(path.join(bundles, 'packages.json'), 'utf8'));

  const loadCommonJs = Module._extensions['.js'];
  Module._extensions['.js'] = (module, file) =>
    file in bundleOf
      ? module._compile(readFileSync(bundleOf[file], 'utf8'), file)
      : loadCommonJs(module, file);

  // Node.js 20 reads ES modules with this function. A synchronous read also saves four round trips to the thread pool per module.
  const { readFile } = promises;
  promises.readFile = async (file, options) => {
    if (!(file instanceof URL && file.pathname.endsWith('.js') && options === undefined))
      return readFile(file, options);
    return readFileSync(bundleOf[fileURLToPath(file)] ?? file);
  };
}

/** Runs the bundle of the `flotilla` program in place of the program, if the test runner has built one. */
function useProgramBundle() {
  const program = path.join(__dirname, '../dist/src/cli/main.js');
  const filename = path.join(bundles, 'flotilla.js');
  if (process.argv[1] !== program || !existsSync(filename)) return;
  Module.runMain = () => {
    const cachedData = readFileSync(`${filename}.cache`);
    const main = new Script(readFileSync(filename, 'latin1'), { filename, cachedData }).runInThisContext();
    // Node.js exits with 13 if the top-level await of a module never settles.
    const unsettled = () => (process.exitCode ??= 13);
    process.once('beforeExit', unsettled);
    const root = path.join(__dirname, '../');
    void main(Module.createRequire(program), root, pathToFileURL(root).href).then(() =>
      process.off('beforeExit', unsettled),
    );
  };
}
