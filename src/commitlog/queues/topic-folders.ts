import { join } from 'node:path';
import { unlessRefused } from '../../runtime/disk-error.ts';
import type { Disk } from '../../runtime/disk.ts';
import type { Random } from '../../runtime/random.ts';
import { topicFolder } from '../format/paths.ts';

const renamesPerTurn = 64;

/** Tracks which topics have a folder of ConsumeQueue files, and deletes the folders of dropped topics. */
export class TopicFolders {
  readonly topics = new Set<string>();
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #root: string;
  /** The dropped topics whose folders have not been renamed yet. */
  readonly #dropped: string[] = [];
  /** The number of calls of `drop` that have renamed folders, and how many of them `finishDrops` has made durable. */
  #drops = 0;
  #durableDrops = 0;
  #removing: Promise<unknown> = Promise.resolve();

  constructor(disk: Disk, random: Random, root: string) {
    this.#disk = disk;
    this.#random = random;
    this.#root = root;
  }

  /** Resolves when the renamed folders have been removed. */
  get removed(): Promise<unknown> {
    return this.#removing;
  }

  async load(): Promise<void> {
    this.#disk.makeDirectory(this.#root);
    for (const name of this.#disk.list(this.#root)) {
      if (name.startsWith('.')) await this.#disk.removeTree(join(this.#root, name));
      // Dots in topic names are encoded, so a name with a dot belongs to the journal.
      else if (!name.includes('.')) this.topics.add(decodeURIComponent(name));
    }
  }

  /** Starts to delete the topics' folders. The caller must await `finishDrops` before it writes a file of one of these topics. */
  drop(isGone: (topic: string) => boolean): void {
    for (const topic of this.topics)
      if (isGone(topic) && this.topics.delete(topic)) this.#dropped.push(topic);
    if (this.#dropped.length === 0) return;
    const renamed = this.#renameSome();
    this.#drops += 1;
    this.#removing = this.#removing.then(() => unlessRefused(this.#disk.syncDirectoryAsync(this.#root)));
    this.#remove(renamed);
  }

  /** Makes the renames durable, so that a power loss cannot restore a deleted folder over a new folder with the same name. */
  async finishDrops(): Promise<void> {
    while (this.#dropped.length > 0 || this.#durableDrops < this.#drops) {
      const [renamed, drops] = [this.#renameSome(), this.#drops];
      await this.#disk.syncDirectoryAsync(this.#root);
      this.#durableDrops = drops;
      this.#remove(renamed);
    }
  }

  #renameSome(): string[] {
    return this.#dropped
      .splice(0, renamesPerTurn)
      .map((topic) => join(this.#root, topicFolder(topic)))
      .filter((dir) => this.#disk.exists(dir))
      .map((dir) => {
        const aside = join(this.#root, `.dropped-${this.#random.uuid()}`);
        this.#disk.rename(dir, aside);
        return aside;
      });
  }

  /** If a disk error prevents a removal, the next start removes the folder. */
  #remove(dirs: readonly string[]): void {
    for (const dir of dirs)
      this.#removing = this.#removing.then(() => unlessRefused(this.#disk.removeTree(dir)));
  }
}
