import type { DataDir } from '../format/paths.ts';
import { parseQueueFile, queueFolder, type QueueFile, type QueueName } from './queue-file.ts';

/** The list of one queue's files, which is read from the queue's folder once. */
export class QueueCatalog {
  /** The unfinished files that an earlier process left behind. */
  readonly leftovers: string[];
  /** The sizes of the files that have been measured, by name. */
  readonly sizes = new Map<string, number>();
  #intact: readonly QueueFile[];
  #damaged: readonly QueueFile[] = [];

  constructor({ disk, dir }: DataDir, queue: QueueName) {
    const folder = queueFolder(dir, queue);
    const names = disk.exists(folder) ? disk.list(folder) : [];
    this.#intact = names.flatMap((name) => parseQueueFile(queue, name) ?? []);
    this.leftovers = names.filter((name) => name.endsWith('.tmp'));
  }

  /** The files without known damage, ordered by name. A change replaces the array. */
  get intact(): readonly QueueFile[] {
    return this.#intact;
  }
  get damaged(): readonly QueueFile[] {
    return this.#damaged;
  }

  has(file: QueueFile): boolean {
    return this.#indexOf(file) >= 0 || this.isDamaged(file);
  }

  isDamaged(file: QueueFile): boolean {
    return this.#damaged.some(({ name }) => name === file.name);
  }

  /** Returns a file that holds the offset. A damaged file is the last resort, because its other blocks may be readable. */
  find(offset: number): QueueFile | undefined {
    for (let i = this.#firstThat(({ end }) => end > offset); i < this.#intact.length; i++) {
      const file = this.#intact[i];
      if (file !== undefined && file.start <= offset) return file;
    }
    return this.#damaged.find(({ start, end }) => start <= offset && offset < end);
  }

  add(file: QueueFile): void {
    this.remove(file);
    this.#intact = this.#intact.toSpliced(
      this.#firstThat(({ name }) => name > file.name),
      0,
      file,
    );
  }

  remove(file: QueueFile): void {
    const at = this.#indexOf(file);
    if (at >= 0) this.#intact = this.#intact.toSpliced(at, 1);
    else this.#damaged = this.#damaged.filter(({ name }) => name !== file.name);
  }

  /** Returns false if the file was already marked, or has been removed. */
  markDamaged(file: QueueFile): boolean {
    if (this.#indexOf(file) < 0) return false;
    this.remove(file);
    this.#damaged = [...this.#damaged, file];
    return true;
  }

  #indexOf(file: QueueFile): number {
    const at = this.#firstThat(({ name }) => name >= file.name);
    return this.#intact[at]?.name === file.name ? at : -1;
  }

  #firstThat(matches: (file: QueueFile) => boolean): number {
    let [low, high] = [0, this.#intact.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const file = this.#intact[middle];
      if (file === undefined || matches(file)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
