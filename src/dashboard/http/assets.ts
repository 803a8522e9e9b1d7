import { readFile } from 'node:fs/promises';
import { asset } from '../../proto/loader.ts';
import type { HttpResponse } from './response.ts';

/** Maps the name of each static asset to its media type and its path in the npm package. */
const files: Readonly<Record<string, readonly [type: string, path: string]>> = {
  'style.css': ['text/css; charset=utf-8', 'web/style.css'],
  'icon.svg': ['image/svg+xml', 'web/icon.svg'],
  'page.js': ['text/javascript; charset=utf-8', 'dist/web/page.js'],
  'morph.js': ['text/javascript; charset=utf-8', 'dist/web/morph.js'],
};

/**
 * Returns the response for a static asset, or undefined if the name is unknown. Browsers cache assets for only 5 minutes, because
 * an upgrade may change them.
 */
export async function readAsset(name: string): Promise<HttpResponse | undefined> {
  const known = Object.hasOwn(files, name) ? files[name] : undefined;
  if (known === undefined) return undefined;
  const [type, path] = known;
  return {
    status: 200,
    type,
    body: await readFile(asset(path)),
    headers: { 'cache-control': 'max-age=300' },
  };
}
