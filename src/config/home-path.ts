import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { FlotillaError } from '../errors/flotilla-error.ts';

/**
 * Replaces a leading `~` with the home directory. If the path exists as written, in a directory that is really named `~`, returns
 * the path unchanged, because earlier releases did not expand `~`.
 * @throws FlotillaError CONFIG_INVALID for `~user`
 */
export function expandHome(path: string, onWarning?: (warning: string) => void): string {
  if (!path.startsWith('~')) return path;
  if (existsSync(path)) {
    onWarning?.(`${path} refers to ${resolve(path)}, because that path exists; use an absolute path instead`);
    return path;
  }
  if (/^~($|[/\\])/.test(path)) return join(homedir(), path.slice(1));
  throw new FlotillaError('CONFIG_INVALID', `cannot expand "~" in ${path}; use an absolute path instead`);
}
