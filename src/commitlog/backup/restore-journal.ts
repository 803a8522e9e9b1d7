import { basename, join } from 'node:path';
import { z } from 'zod';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { readWhole, writeWholeDurably } from '../../runtime/disk.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { backupNode, readIdentity } from '../open/identity.ts';
import { namesIn } from './backup-dir.ts';

export const journalName = 'unfinished-restore';
const draftName = `${journalName}.tmp`;
const lockNames = [paths.lock, paths.kernelLock].map((path) => basename(path('')));

const downloadPoint = z.object({
  /** The key of the base at which the download began. */
  base: z.string(),
  /** When the last downloaded entry was stored. */
  storedMs: z.number(),
  bytes: z.number(),
  isClockWrong: z.boolean(),
});
export type DownloadPoint = z.infer<typeof downloadPoint>;

/** Marks a folder as an unfinished restore, which the next restore may resume or discard. */
export class RestoreJournal {
  /** Whether an earlier run left the folder. */
  readonly wasInterrupted: boolean;
  readonly #home: DataDir;
  readonly #path: string;

  /** Creates the folder if it does not exist. @throws FlotillaError USAGE if it holds anything but an unfinished restore */
  constructor(home: DataDir) {
    const { disk, dir } = home;
    this.#home = home;
    this.#path = join(dir, journalName);
    disk.makeDirectory(dir);
    // A crash can leave the journal in a finished restore, on which a broker may have run since.
    this.wasInterrupted =
      disk.exists(this.#path) &&
      (!disk.exists(paths.identity(dir)) || readIdentity(home).nodeId === backupNode);
    const isEmpty = this.#content().every(
      (name) => name === 'commitlog' && disk.list(paths.segments(dir)).length === 0,
    );
    if (!this.wasInterrupted && !isEmpty)
      throw new FlotillaError(
        'USAGE',
        `${dir} is not empty, and holds no interrupted restore that can be resumed; restore into a new directory`,
      );
  }

  /** Undefined if there is no download to resume. */
  get point(): DownloadPoint | undefined {
    const { disk } = this.#home;
    if (!disk.exists(this.#path)) return undefined;
    const text = readWhole(disk, this.#path).toString();
    try {
      return downloadPoint.parse(JSON.parse(text));
    } catch {
      return undefined;
    }
  }

  save(point: DownloadPoint | undefined): void {
    const { disk, dir } = this.#home;
    writeWholeDurably(disk, join(dir, draftName), Buffer.from(JSON.stringify(point ?? {})));
    disk.rename(join(dir, draftName), this.#path);
    disk.syncDirectory(dir);
  }

  /** Deletes what has been restored so far. */
  async restart(): Promise<void> {
    this.save(undefined);
    for (const name of this.#content()) await this.#home.disk.removeTree(join(this.#home.dir, name));
  }

  remove(): Promise<void> {
    return this.#home.disk.removeTree(this.#path);
  }

  #content(): string[] {
    return namesIn(this.#home).filter((name) => ![journalName, draftName, ...lockNames].includes(name));
  }
}
