import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { levelFailure } from '../../runtime/level-error.ts';

/**
 * A kernel file lock. It works across containers, and across hosts on file systems that share locks. Node.js has no API for file
 * locks, so this class opens an empty LevelDB database, and LevelDB holds an fcntl lock on the database's LOCK file.
 *
 * A process that holds the lock must not try to take it again. The failed attempt would close a descriptor of the LOCK file, and
 * closing any descriptor releases an fcntl lock.
 */
export class KernelLock implements AsyncDisposable {
  readonly #db: Level;

  private constructor(db: Level) {
    this.#db = db;
  }

  /** Takes the lock, or returns undefined if another process holds it. @throws FlotillaError STORAGE_FAILED */
  static async take(dir: string): Promise<KernelLock | undefined> {
    try {
      mkdirSync(dir, { recursive: true });
      try {
        return await KernelLock.#open(dir);
      } catch (error) {
        if (levelFailure(error).kind !== 'damaged') throw error;
        // The database is damaged but holds no data, so recreate it. Keep the LOCK file, which another process may have locked by
        // now.
        for (const name of readdirSync(dir)) if (name !== 'LOCK') rmSync(join(dir, name));
        return await KernelLock.#open(dir);
      }
    } catch (error) {
      const { kind, reason } = levelFailure(error);
      if (kind === 'held') return undefined;
      const needs = /no space left/i.test(reason)
        ? 'free some space on its disk'
        : 'the directory must be writable, and its file system must support locks';
      throw new FlotillaError('STORAGE_FAILED', `${dir} cannot be locked; ${needs}: ${reason}`, {
        cause: error,
      });
    }
  }

  static async #open(dir: string): Promise<KernelLock> {
    const db = new Level(dir);
    await db.open();
    return new KernelLock(db);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#db.close();
  }
}
