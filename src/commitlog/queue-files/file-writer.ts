import { dirname } from 'node:path';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { inParallel } from '../../lifecycle/in-parallel.ts';
import { isLostSector, isMissingFile, unlessRefusedSync, SyncError } from '../../runtime/disk-error.ts';
import { withAsyncFile, type Disk } from '../../runtime/disk.ts';

/** Returns how many files to write or sync at once. Each takes several turns of the event loop, which are slow on a busy broker. */
export function writesMax({ openFilesMax }: Disk): number {
  return Math.max(1, Math.min(32, Math.floor(openFilesMax / 16)));
}

/** Writes queue files atomically, and tracks the folders that must be synced before the files survive a power failure. */
export class FileWriter {
  readonly #disk: Disk;
  readonly #skipFsync: boolean;
  readonly #unsynced = new Set<string>();
  #syncing: Promise<void> = Promise.resolve();
  #written = 0;

  constructor(disk: Disk, skipFsync: boolean) {
    this.#disk = disk;
    this.#skipFsync = skipFsync;
  }

  /** @param onVisible called in the same turn in which the file gets its name */
  async write(path: string, parts: readonly Buffer[], onVisible: (bytes: number) => void): Promise<void> {
    const disk = this.#disk;
    const temporary = `${path}.${this.#written++}.tmp`;
    let bytes = 0;
    try {
      disk.makeDirectory(dirname(path));
      await withAsyncFile(disk, temporary, 'create', async (file) => {
        // Submit all parts at once, because a busy event loop would delay each of them by a whole turn.
        await inParallel(parts, parts.length, (part) => {
          bytes += part.length;
          return file.write(part, bytes - part.length);
        });
        if (!this.#skipFsync) await file.sync();
      });
      disk.rename(temporary, path);
    } catch (error) {
      unlessRefusedSync(() => disk.remove(temporary), undefined);
      throw error;
    }
    this.markUnsynced(dirname(path));
    onVisible(bytes);
  }

  /** Makes the next `sync` include a queue's folder and its parents, up to the data directory. */
  markUnsynced(queueFolder: string): void {
    for (let level = 0, folder = queueFolder; level < 4; level++, folder = dirname(folder))
      this.#unsynced.add(folder);
  }

  /** After an I/O error, this and all later calls reject with STORAGE_FAILED, because a retry could report success for lost data. */
  sync(): Promise<void> {
    this.#syncing = this.#syncing
      .catch((error: unknown) => {
        if (error instanceof FlotillaError) throw error;
      })
      .then(() =>
        inParallel([...this.#unsynced], writesMax(this.#disk), (folder) => this.#syncFolder(folder)),
      );
    return this.#syncing;
  }

  async #syncFolder(folder: string): Promise<void> {
    this.#unsynced.delete(folder);
    try {
      if (!this.#skipFsync) await this.#disk.syncDirectoryAsync(folder);
    } catch (error) {
      if (isMissingFile(error)) return;
      this.#unsynced.add(folder);
      throw isLostSector(error) ? new SyncError(folder, error) : error;
    }
  }
}
