import { readFile } from 'node:fs/promises';
import { asset } from '../../proto/loader.ts';
import type { HttpResponse } from './response.ts';

/** The stylesheets in `web/styles`, in cascade order. */
const styles = [
  'base',
  'frame',
  'content',
  'forms',
  'tables',
  'changes',
  'messages',
  'groups',
  'users',
  'charts',
];

/** Maps the name of each static asset to its media type and the files in the npm package that it concatenates. */
const files: Readonly<Record<string, readonly [type: string, ...paths: string[]]>> = {
  'style.css': ['text/css; charset=utf-8', ...styles.map((name) => `web/styles/${name}.css`)],
  'icon.svg': ['image/svg+xml', 'web/icon.svg'],
  'page.js': ['text/javascript; charset=utf-8', 'dist/web/page.js'],
  'charts.js': ['text/javascript; charset=utf-8', 'dist/web/charts.js'],
  'forms.js': ['text/javascript; charset=utf-8', 'dist/web/forms.js'],
  'morph.js': ['text/javascript; charset=utf-8', 'dist/web/morph.js'],
};

/**
 * Returns the response for a static asset, or undefined if the name is unknown. Browsers cache assets for only 5 minutes, because
 * an upgrade may change them.
 */
export async function readAsset(name: string): Promise<HttpResponse | undefined> {
  const known = Object.hasOwn(files, name) ? files[name] : undefined;
  if (known === undefined) return undefined;
  const [type, ...paths] = known;
  return {
    status: 200,
    type,
    body: Buffer.concat(await Promise.all(paths.map((path) => readFile(asset(path))))),
    headers: { 'cache-control': 'max-age=300' },
  };
}
