import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { FlotillaError } from '../errors/flotilla-error.ts';

/**
 * Replaces a leading `~` with the home directory. As an exception, returns the path unchanged if it exists literally. Earlier
 * releases did not expand `~`, so existing data may be in a directory that is named `~`.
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
