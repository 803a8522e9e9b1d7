// Bundles the `flotilla` program for the long tests, which start it about 2,000 times. Node.js takes about half as much CPU time to
// load a few bundled chunks as to load the 1,100 modules of a broker. Releases do not contain the bundle.
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';

/** Makes each module see its original location, so that it still finds native addons, worker scripts and `.proto` files. */
const keepLocations = {
  name: 'keep-locations',
  setup(bundler) {
    bundler.onLoad({ filter: /\.c?js$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8'))
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path)))
        .replaceAll('__dirname', JSON.stringify(dirname(path))),
    }));
  },
};

/** Bundles `program` into `outdir`, which must be inside the checkout, and returns the path of the bundle's entry point. */
export async function bundleProgram(program, outdir) {
  await build({
    entryPoints: { main: program },
    outdir,
    bundle: true,
    splitting: true,
    keepNames: true,
    platform: 'node',
    format: 'esm',
    plugins: [keepLocations],
    // The bundled CommonJS packages need `require` for built-in modules and native addons.
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
  });
  return join(outdir, 'main.js');
}
