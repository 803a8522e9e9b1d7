import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';

const manifest = z.object({ version: z.string() });
let known: string | undefined;

/** Returns the version of the installed package. */
export function readVersion(): string {
  // The path is relative to the compiled file, dist/src/runtime/version.js.
  known ??= manifest.parse(
    JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')),
  ).version;
  return known;
}

/** Returns the folder of the installed manual. */
export function manualFolder(): string {
  return fileURLToPath(new URL('../../../docs', import.meta.url));
}
