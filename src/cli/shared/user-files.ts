import { chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { expandHome } from '../../config/home-path.ts';
import { decodeText } from '../../config/text-file.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';

/** Returns the home directory. If the user has none, as can happen in a container, returns a path that does not exist. */
function userHome(): string {
  try {
    return homedir();
  } catch {
    return '/nonexistent';
  }
}

/** Returns the directory that holds the user's contexts and logins. */
export function configHome(): string {
  const base = process.env['XDG_CONFIG_HOME'];
  return join(base === undefined || base === '' ? join(userHome(), '.config') : base, 'flotilla');
}

export function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}

/**
 * Calls `take`, which reads the file or directory at `path`. Returns undefined if the path does not exist.
 * @throws FlotillaError CONFIG_INVALID
 */
export function read<T>(path: string, take: () => T): T | undefined {
  try {
    return take();
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw new FlotillaError('CONFIG_INVALID', `cannot read ${path}`, { cause: error });
  }
}

export function readText(path: string): string | undefined {
  const bytes = read(path, () => readFileSync(path));
  return bytes && decodeText(bytes, path);
}

/** Replaces the file atomically, so readers never see a partial write. Only the user can read it. */
export function write(path: string, text: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.tmp`, text, { mode: 0o600 });
    chmodSync(`${path}.tmp`, 0o600);
    renameSync(`${path}.tmp`, path);
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `cannot write ${path}`, { cause: error });
  }
}

/** @param source the flag, variable or key that names the file */
export function readFile(path: string, source: string): Buffer {
  try {
    return readFileSync(expandHome(path));
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `${source}: cannot read ${path}`, {
      cause: error,
      next: 'check the path and the permissions of the file',
    });
  }
}
