import { createHash } from 'node:crypto';
import { mkdirSync, rmSync, statSync, utimesSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { codeOf, configHome, readText, write } from '../user-files.ts';

/** A login belongs to a context, or to a list of addresses if no context applies. */
export interface LoginTarget {
  readonly addresses: readonly string[];
  readonly context: string | undefined;
}

const schema = z.object({
  /** The `ClusterAccess.fingerprint` of the only cluster that may receive the token. */
  cluster: z.string(),
  allowsPlaintext: z.boolean(),
  issuer: z.string(),
  clientId: z.string(),
  clientSecret: z.string().optional(),
  parameters: z.string(),
  caFile: z.string().optional(),
  /** Which of the provider's tokens the cluster accepts. */
  kind: z.enum(['access_token', 'id_token']),
  token: z.string(),
  refreshToken: z.string().optional(),
  /** The times are on this machine's clock, which may differ from the provider's. */
  obtainedAtMs: z.number(),
  expiresAtMs: z.number(),
});

export type StoredLogin = Readonly<z.output<typeof schema>>;

/** A lock that its holder has not touched for this long was left by a process that died. */
const staleMs = 15_000;
const touchMs = 1000;
const pollMs = 50;
const lockWaitMs = 45_000;

/** The file that holds the tokens of one `flotilla login`. */
export class LoginFile {
  readonly path: string;

  constructor({ addresses, context }: LoginTarget) {
    const hash = createHash('sha256').update(addresses.toSorted().join()).digest('hex').slice(0, 32);
    const name = context === undefined ? `addresses-${hash}` : `context-${encodeURIComponent(context)}`;
    this.path = join(configHome(), 'logins', `${name}.json`);
  }

  get exists(): boolean {
    return statSync(this.path, { throwIfNoEntry: false }) !== undefined;
  }

  /** @throws FlotillaError CONFIG_INVALID */
  read(): StoredLogin | undefined {
    const text = readText(this.path);
    try {
      return text === undefined ? undefined : schema.parse(JSON.parse(text));
    } catch {
      // The parser's error is omitted, because it may quote a token.
      throw new FlotillaError('CONFIG_INVALID', `${this.path} is not a valid login`, {
        next: 'run `flotilla login` again, or `flotilla logout`',
      });
    }
  }

  /** The caller must hold the lock. */
  write(login: StoredLogin): void {
    write(this.path, `${JSON.stringify(login, undefined, 2)}\n`);
  }

  remove(): void {
    rmSync(this.path, { force: true });
  }

  /**
   * Runs `change` while no other command changes this login. A provider that rotates refresh tokens revokes the whole login if one
   * of them is used twice.
   */
  async locked<T>(change: () => T | Promise<T>): Promise<T> {
    const lock = `${this.path}.lock`;
    const untilMs = performance.now() + lockWaitMs;
    while (!tryLock(lock)) {
      if (performance.now() > untilMs)
        throw new FlotillaError('UNREACHABLE', `timed out waiting for another command to release ${lock}`, {
          next: 'stop the other command, or retry later',
        });
      await sleep(pollMs);
    }
    const timer = setInterval(() => touch(lock), touchMs).unref();
    try {
      return await change();
    } finally {
      clearInterval(timer);
      rmSync(lock, { recursive: true, force: true });
    }
  }
}

function tryLock(lock: string): boolean {
  if (tryCreate(lock)) return true;
  // A second lock keeps two waiting commands from both removing the stale one, and thereby a third command's new one.
  const removal = `${lock}.removal`;
  if (isStale(removal)) rmSync(removal, { recursive: true, force: true });
  if (!isStale(lock) || !tryCreate(removal)) return false;
  if (isStale(lock)) rmSync(lock, { recursive: true, force: true });
  rmSync(removal, { recursive: true, force: true });
  return false;
}

function tryCreate(directory: string): boolean {
  try {
    mkdirSync(dirname(directory), { recursive: true, mode: 0o700 });
    mkdirSync(directory);
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    throw new FlotillaError('CONFIG_INVALID', `cannot create ${directory}`, { cause: error });
  }
}

function isStale(lock: string): boolean {
  const status = statSync(lock, { throwIfNoEntry: false });
  return status !== undefined && Math.abs(Date.now() - status.mtimeMs) > staleMs;
}

function touch(lock: string): void {
  try {
    utimesSync(lock, new Date(), new Date());
  } catch {
    // Another command has removed the lock while this process was suspended.
  }
}
