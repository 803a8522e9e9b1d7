import { chmodSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import { isName } from '../../config/keys.ts';
import { decodeText } from '../../config/text-file.ts';
import { nearest } from '../../errors/nearest.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';

/** Saved connection settings for a cluster. Commands use the current context unless another cluster is specified. */
export interface Context {
  readonly namesrv: readonly string[];
  /** The saved value of `--credentials`, which is the path of the credentials file. */
  readonly credentials?: string | undefined;
  readonly ca?: string | undefined;
}

const contextSchema: z.ZodType<Context> = z.strictObject({
  namesrv: z.array(z.string()).min(1),
  credentials: z.string().optional(),
  ca: z.string().optional(),
});

const ending = '.yaml';

/** Returns the home directory. If the user has none, as can happen in a container, returns a path that does not exist. */
function userHome(): string {
  try {
    return homedir();
  } catch {
    return '/nonexistent';
  }
}

function home(): string {
  const base = process.env['XDG_CONFIG_HOME'];
  return join(base === undefined || base === '' ? join(userHome(), '.config') : base, 'flotilla');
}
const folder = (): string => join(home(), 'contexts');
const fileOf = (name: string): string => join(folder(), `${name}${ending}`);
/** Path of the file that stores the name of the current context. */
const chosen = (): string => join(home(), 'context');

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}

/**
 * Calls `take`, which reads the file or directory at `path`. Returns undefined if the path does not exist.
 * @throws FlotillaError CONFIG_INVALID
 */
function read<T>(path: string, take: () => T): T | undefined {
  try {
    return take();
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw new FlotillaError('CONFIG_INVALID', `cannot read ${path}`, { cause: error });
  }
}

function readText(path: string): string | undefined {
  const bytes = read(path, () => readFileSync(path));
  return bytes && decodeText(bytes, path);
}

/** Replaces the file atomically, so readers never see a partial write. */
function write(path: string, text: string): void {
  try {
    mkdirSync(folder(), { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.tmp`, text, { mode: 0o600 });
    chmodSync(`${path}.tmp`, 0o600);
    renameSync(`${path}.tmp`, path);
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `cannot write ${path}`, { cause: error });
  }
}

/** Returns all contexts, sorted by name. */
export function readContexts(): ReadonlyMap<string, Context> {
  const files = read(folder(), () => readdirSync(folder())) ?? [];
  const names = files.filter((file) => file.endsWith(ending)).map((file) => file.slice(0, -ending.length));
  return new Map(names.toSorted().map((name) => [name, readContext(name)]));
}

/** Loads a context. @throws FlotillaError USAGE if the context does not exist, CONFIG_INVALID */
export function readContext(name: string): Context {
  const path = fileOf(name);
  const text = readText(path);
  if (text === undefined) throw unknownContext(name);
  try {
    return contextSchema.parse(parse(text));
  } catch (error) {
    throw new FlotillaError(
      'CONFIG_INVALID',
      `${path} is not a valid context: it must contain a "namesrv" list`,
      {
        cause: error,
      },
    );
  }
}

function unknownContext(name: string): FlotillaError {
  const meant = nearest(name, readContexts().keys());
  const hint = meant === undefined ? 'see `flotilla context ls`' : `did you mean "${meant}"?`;
  return new FlotillaError('USAGE', `there is no context "${name}": ${hint}`);
}

/** Returns the name of the current context. */
export function chosenContext(): string | undefined {
  const name = readText(chosen())?.trim();
  return name === '' ? undefined : name;
}

/** Returns the current context. @throws FlotillaError USAGE if its file no longer exists, CONFIG_INVALID */
export function currentContext(): Context | undefined {
  const name = chosenContext();
  return name === undefined ? undefined : readContext(name);
}

/** Saves a context, replacing any context with the same name. @throws FlotillaError USAGE, CONFIG_INVALID */
export function writeContext(name: string, context: Context): void {
  if (!isName(name))
    throw new FlotillaError('USAGE', `"${name}" is not a valid name: use letters, digits, ".", "_" and "-"`);
  write(fileOf(name), stringify(context));
}

/** Sets the current context. @throws FlotillaError USAGE if the context does not exist, CONFIG_INVALID */
export function chooseContext(name: string): void {
  readContext(name);
  write(chosen(), `${name}\n`);
}

/** Deletes a context. @throws FlotillaError USAGE if the context does not exist, CONFIG_INVALID */
export function removeContext(name: string): void {
  if (read(fileOf(name), () => readFileSync(fileOf(name))) === undefined) throw unknownContext(name);
  if (chosenContext() === name) rmSync(chosen(), { force: true });
  rmSync(fileOf(name), { force: true });
}
