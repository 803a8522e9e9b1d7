// The test runner preloads this file into every Node.js process, mainly to reduce the CPU time of short-lived processes.
const { appendFileSync, existsSync, promises, readFileSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');
const { fileURLToPath, pathToFileURL } = require('node:url');
const { setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');
const { isMainThread } = require('node:worker_threads');

const script = process.argv[1] ?? '';
const isAva = script.includes(path.join('node_modules', 'ava', path.sep));
const bundles = process.env.FLOTILLA_TEST_BUNDLES;

if (bundles !== undefined) usePackageBundles();
if (isMainThread) {
  countProcess();
  withDefaultFlags(() => {
    const isBundled = bundles !== undefined && useProgramBundle();
    if (isAva || isBundled) loadBuiltins();
  });
  tuneEngine();
}

function tuneEngine() {
  // Node.js 20 has no mid-tier compiler, and spends a sixth of a test's CPU time on optimizing code that stops running soon afterwards.
  if (process.versions.node.startsWith('20.')) setFlagsFromString('--interrupt-budget=1000000');
  // The helper threads of a small garbage collection mostly spin when the cores are busy.
  setFlagsFromString('--no-parallel-scavenge');
  // Node.js can deadlock when it exits while V8 optimizes code in the background (nodejs/node#54918). ava would then wait forever.
  if (isAva) setFlagsFromString('--no-concurrent-recompilation');
}

function countProcess() {
  if (process.env.FLOTILLA_TEST_STARTS === undefined) return;
  try {
    appendFileSync(process.env.FLOTILLA_TEST_STARTS, '.');
  } catch {
    // A process that runs as another user or in a container is not counted.
  }
}

/** V8 rejects a code cache, including the one for Node.js's own modules, while any of its flags differs from the default. */
function withDefaultFlags(load) {
  // The heap is already configured, so resetting this flag does not change it.
  const [heapFlag] =
    /--max-semi-space-size=\d+/.exec(`${process.execArgv.join(' ')} ${process.env.NODE_OPTIONS}`) ?? [];
  if (heapFlag !== undefined) setFlagsFromString('--max-semi-space-size=0');
  load();
  if (heapFlag !== undefined) setFlagsFromString(heapFlag);
}

/** Loads the large built-in modules that almost every test and server needs. */
function loadBuiltins() {
  for (const name of ['assert', 'child_process', 'crypto', 'dns', 'http2', 'https', 'os', 'tty', 'zlib'])
    require(`node:${name}`);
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

/** Runs the bundled copy of this process's program in place of its modules. Returns false if the test runner has not built one. */
function useProgramBundle() {
  const root = path.join(__dirname, '../');
  const program = path.relative(root, script);
  const filename = path.join(bundles, 'programs.js');
  // A bundle would skip the modules of --import, and has its own copies of the classes that they patch.
  if (!existsSync(`${filename}.json`) || process.env.NODE_OPTIONS?.includes('--import')) return false;
  if (!JSON.parse(readFileSync(`${filename}.json`, 'utf8')).includes(program)) return false;
  const cachedData = readFileSync(`${filename}.cache`);
  const bundle = new Script(readFileSync(filename, 'latin1'), { filename, cachedData });
  Module.runMain = () => {
    // Node.js exits with 13 if the top-level await of a module never settles.
    const unsettled = () => (process.exitCode ??= 13);
    process.once('beforeExit', unsettled);
    const run = bundle.runInThisContext();
    void run(program, Module.createRequire(script), root, pathToFileURL(root).href).then(() =>
      process.off('beforeExit', unsettled),
    );
  };
  return true;
}
