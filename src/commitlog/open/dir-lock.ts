import {
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { hostname } from 'node:os';
import { z } from 'zod';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { KernelLock } from './kernel-lock.ts';
import { paths } from '../format/paths.ts';

const holderFile = z.object({
  pid: z.number(),
  /** The start time of the process, which distinguishes it from a later process with the same pid. */
  started: z.string(),
  boot: z.string(),
  /** `host` and `since` are missing if a broker of version 0.1.0 wrote the file. That version also takes no kernel lock. */
  host: z.string().optional(),
  since: z.string().optional(),
});
type Holder = z.infer<typeof holderFile>;

/** The directories that this process has locked. */
const taken = new Set<string>();

/**
 * Gives one process exclusive use of a data directory, across all machines that share the directory. The lock has two parts. A
 * kernel file lock keeps other processes out, and is released when the process exits, even after kill -9. A separate file, the
 * holder file, names the owning process. That file also keeps out brokers of version 0.1.0, which do not use the kernel lock.
 */
export class DirLock implements AsyncDisposable {
  readonly #dir: string;
  readonly #content: string;
  readonly #kernel: KernelLock;

  private constructor(dir: string, content: string, kernel: KernelLock) {
    this.#dir = dir;
    this.#content = content;
    this.#kernel = kernel;
  }

  /** @throws FlotillaError DATA_DIR_IN_USE, or STORAGE_FAILED if the directory cannot be locked */
  static async take(path: string): Promise<DirLock> {
    mkdirSync(path, { recursive: true });
    const dir = realpathSync(path);
    // Fail early, because a second attempt to take the kernel lock in the same process would release that lock.
    if (taken.has(dir)) throw inUse(dir, 'this process has it open');
    taken.add(dir);
    try {
      const kernel = await KernelLock.take(paths.kernelLock(dir));
      if (kernel === undefined) throw inUse(dir, holderText(parse(readOrEmpty(paths.lock(dir)))));
      try {
        return new DirLock(dir, writeHolder(dir), kernel);
      } catch (error) {
        await kernel[Symbol.asyncDispose]();
        throw error;
      }
    } catch (error) {
      taken.delete(dir);
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const path = paths.lock(this.#dir);
    try {
      if (readOrEmpty(path) === this.#content) unlinkSync(path);
    } finally {
      await this.#kernel[Symbol.asyncDispose]();
      taken.delete(this.#dir);
    }
  }
}

/**
 * Describes the process that has locked the directory, or returns undefined if there is none. This function takes no lock, so
 * read-only tools can use it. If the lock file names a process on another host, that process is assumed to be alive, because
 * there is no way to check.
 */
export function holderOf(dir: string): string | undefined {
  const holder = parse(readOrEmpty(paths.lock(dir)));
  if (holder === undefined) return undefined;
  const isHere = holder.host === undefined || holder.host === hostname();
  return isHere && !isAlive(holder) ? undefined : holderText(holder);
}

/**
 * Writes the file that names this process as the owner of the directory, and returns the file's content. A file left by a dead
 * process is replaced.
 */
function writeHolder(dir: string): string {
  const path = paths.lock(dir);
  const me: Holder = { ...describe(process.pid), host: hostname(), since: new Date().toISOString() };
  const content = JSON.stringify(me);
  const mine = `${path}.${process.pid}`;
  writeFileSync(mine, content);
  try {
    for (let attempt = 0; attempt < 10; attempt++) {
      if (tryLink(mine, path)) return content;
      removeDeadLock(path, dir);
    }
  } finally {
    unlinkSync(mine);
  }
  throw inUse(dir, 'other processes are trying to lock it');
}

/** Creates `to` as a hard link to `from`, so that the file appears atomically with its content. Returns false if `to` exists. */
function tryLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false;
    throw error;
  }
}

function removeDeadLock(path: string, dir: string): void {
  const found = readOrEmpty(path);
  if (!existsSync(path)) return;
  const holder = parse(found);
  // Only a broker of version 0.1.0, which writes no `host`, can still own the directory. Any newer owner would also hold the
  // kernel lock, and this process has just acquired that lock.
  if (holder !== undefined && holder.host === undefined && isAlive(holder))
    throw inUse(dir, holderText(holder));
  const aside = `${path}.dead.${process.pid}`;
  renameSync(path, aside);
  // Another process may have replaced the stale lock file just before the rename. If so, restore that process's lock file.
  if (readOrEmpty(aside) !== found) tryLink(aside, path);
  unlinkSync(aside);
}

function inUse(dir: string, why: string): FlotillaError {
  return new FlotillaError('DATA_DIR_IN_USE', `data directory ${dir} is in use: ${why}`);
}

function holderText(holder: Holder | undefined): string {
  if (holder === undefined) return 'another process holds it';
  const { pid, host, since } = holder;
  return host === undefined
    ? `process ${pid} on this host holds it`
    : `process ${pid} on host ${host} has held it since ${since ?? 'an unknown time'}`;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function parse(text: string): Holder | undefined {
  try {
    return holderFile.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function describe(pid: number): Holder {
  return { pid, started: startTime(pid), boot: readOrEmpty('/proc/sys/kernel/random/boot_id').trim() };
}

/** Returns a process's start time (field 22 of /proc/PID/stat), or '' if there is no procfs or the process is missing or a zombie. */
function startTime(pid: number): string {
  const stat = readOrEmpty(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields[0] === 'Z' || fields[0] === 'X' ? '' : (fields[19] ?? '');
}

function isAlive(holder: Holder): boolean {
  const now = describe(holder.pid);
  if (now.boot !== holder.boot) return false;
  if (now.started !== '' || holder.started !== '') return now.started === holder.started;
  try {
    process.kill(holder.pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
