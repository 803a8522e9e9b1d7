import { join } from 'node:path';
import { withFile, type Disk, type DiskFile } from '../../runtime/disk.ts';
import { positionName } from '../format/bytes.ts';
import { consumeQueueUnit as U } from '../format/layout.ts';
import { topicFolder } from '../format/paths.ts';
import type { OffsetRange, QueueName } from '../queue-files/queue-file.ts';

/** What all ConsumeQueues of a broker share. */
export interface IndexHome {
  readonly disk: Disk;
  readonly root: string;
  readonly unitsPerFile: number;
}

export interface FilePart {
  readonly path: string;
  readonly position: number;
  readonly bytes: number;
}

/** The files of one ConsumeQueue. The methods block, and pass disk errors on to the caller. */
export class UnitFolder {
  readonly #dir: string;
  readonly #disk: Disk;
  readonly #unitsPerFile: number;

  constructor({ disk, root, unitsPerFile }: IndexHome, { topic, queueId }: QueueName) {
    this.#dir = join(root, topicFolder(topic), String(queueId));
    this.#disk = disk;
    this.#unitsPerFile = unitsPerFile;
  }

  /** Returns the place of the units [from, to). It stops at the end of the first unit's file. */
  part(from: number, to: number): FilePart {
    const inFile = from % this.#unitsPerFile;
    const count = Math.min(to - from, this.#unitsPerFile - inFile);
    return { path: this.#path(from), position: inFile * U.bytes, bytes: count * U.bytes };
  }

  /** Derives the queue's offsets from its files. The queue may start anywhere in the first file. */
  inspect(): (OffsetRange & { readonly isDistrusted: boolean }) | undefined {
    const names = this.#names();
    const files = names.filter(isUnitFile);
    const [first] = files;
    const last = files.at(-1);
    if (first === undefined || last === undefined) return undefined;
    const units = withFile(this.#disk, join(this.#dir, last), 'read', countUnits);
    // A crash can leave the queue's only file empty. The next append then decides where the queue starts.
    if (units === 0 && first === last) return undefined;
    const isDistrusted = names.includes('damaged');
    return { from: Number(first) / U.bytes, to: Number(last) / U.bytes + units, isDistrusted };
  }

  /** Whether a file for the units [from, to) is missing or ends too early. */
  lacks(from: number, to: number): boolean {
    return this.withPositions((positionOf) => {
      for (let end = from; end < to;) {
        end = Math.min(to, this.#fileStart(end) + this.#unitsPerFile);
        if (positionOf(end - 1) === -1) return true;
      }
      return false;
    });
  }

  /** Lets `use` read the CommitLog positions of units. A missing unit yields -1, and a damaged one an arbitrary number. */
  withPositions<T>(use: (positionOf: (unit: number) => number) => T): T {
    const open: { start?: number; file?: DiskFile | undefined } = {};
    try {
      return use((unit) => {
        const start = this.#fileStart(unit);
        if (start !== open.start) {
          const path = this.#path(unit);
          open.file?.close();
          [open.start, open.file] = [start, undefined];
          if (this.#disk.exists(path)) open.file = this.#disk.open(path, 'read');
        }
        const stored = open.file?.read((unit - start) * U.bytes, U.bytes);
        const isStored = stored?.length === U.bytes && stored.readUInt32LE(U.size) > 0;
        return isStored ? Number(stored.readBigUInt64LE(U.offset)) : -1;
      });
    } finally {
      open.file?.close();
    }
  }

  /** Lists the files that end at or below a unit. The newest file is never listed, because its size shows where the queue ends. */
  filesBelow(unit: number): string[] {
    const kept = this.#path(unit);
    return this.#names()
      .filter(isUnitFile)
      .slice(0, -1)
      .map((name) => join(this.#dir, name))
      .filter((path) => path < kept);
  }

  markDistrusted(): void {
    if (!this.#disk.exists(this.#dir)) return;
    this.#disk.open(join(this.#dir, 'damaged'), 'create').close();
    this.#disk.syncDirectory(this.#dir);
  }

  /** Needs no sync, because a mark that survives a crash only causes a rebuild. */
  clearDistrusted(): void {
    const path = join(this.#dir, 'damaged');
    if (this.#disk.exists(path)) this.#disk.remove(path);
  }

  #names(): string[] {
    return this.#disk.exists(this.#dir) ? this.#disk.list(this.#dir) : [];
  }

  #fileStart(unit: number): number {
    return unit - (unit % this.#unitsPerFile);
  }

  #path(unit: number): string {
    return join(this.#dir, positionName(this.#fileStart(unit) * U.bytes));
  }
}

function isUnitFile(name: string): boolean {
  return /^\d{20}$/.test(name);
}

/** Excludes zero-filled units at the file's end. A crash can leave them, because a file's size can reach the disk before its data. */
function countUnits(file: DiskFile): number {
  for (let count = Math.floor(file.size / U.bytes); count > 0;) {
    const some = Math.min(count, 1024);
    const bytes = file.read((count - some) * U.bytes, some * U.bytes);
    for (let i = some - 1; i >= 0; i--)
      if (bytes.readUInt32LE(i * U.bytes + U.size) > 0) return count - some + i + 1;
    count -= some;
  }
  return 0;
}
