import type { Stream } from '../choices.ts';
import { pageBytes } from './sim-file.ts';
import { SimNames } from './sim-names.ts';

/** An error as the operating system reports it. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: string;

  constructor(code: string, what: string) {
    super(`${code}: ${what}`);
    this.code = code;
  }
}

/** Thrown when the process dies during a disk operation. Any code that catches it belongs to the dead process. */
export class CrashedError extends Error {
  override readonly name = 'CrashedError';
}

/** The complete content of a disk. */
export interface DiskContent {
  readonly names: SimNames;
  readonly databases: Map<string, Map<string, Buffer>>;
}

export type DiskFault = 'writeError' | 'syncError' | 'readError' | 'badRead';

/** A machine's disk, which outlives the processes that use it. */
export class Platter {
  names = new SimNames();
  /** The content of the state databases by directory, which is always durable. */
  databases = new Map<string, Map<string, Buffer>>();
  readonly random: Stream;
  quotaBytes = Infinity;
  /** Whether any stored bit has been flipped. */
  rotten = false;
  /** The number of upcoming operations that fail, by fault kind. */
  readonly armed = new Map<DiskFault, number>();
  /** The number of modifying operations until the process crashes in one, or Infinity for no crash. */
  crashIn = Infinity;
  /** Sets `crashIn` when the next file is removed. If `power` is true, that crash is also a power loss. */
  removalTrap: { readonly operations: number; readonly power: boolean } | undefined;
  /** Cuts the power a few operations after the next creation of a file whose path contains `under`. */
  creationTrap: { readonly under: string; readonly operations: number } | undefined;
  /** Whether the pending crash is a power loss. */
  #power = false;
  onCrash: (power: boolean) => void = () => undefined;
  onEffect: (effect: string) => void = () => undefined;
  /** The number of modifying operations so far. */
  operations = 0;

  constructor(random: Stream) {
    this.random = random;
  }

  get usedBytes(): number {
    let pages = 0;
    for (const file of this.names.files().values()) pages += file.allocatedPages;
    return pages * pageBytes;
  }

  get freePages(): number {
    if (this.quotaBytes === Infinity) return Infinity;
    return Math.floor((this.quotaBytes - this.usedBytes) / pageBytes);
  }

  losePower(): void {
    const files = new Set([...this.names.files().values(), ...this.names.durableFiles().values()]);
    const dirty = [...files].filter((file) => file.dirty).length;
    const dropped = this.names.losePower(this.random);
    // Include the files that reappeared because their removal was lost.
    for (const file of this.names.files().values()) files.add(file);
    for (const file of files) file.losePower(this.random);
    if (dirty > 0) this.onEffect('power loss with unsynced bytes');
    if (dropped > 0) this.onEffect('unsynced directory entry lost');
  }

  /** Disarms all faults. Existing damage remains. */
  heal(): void {
    this.quotaBytes = Infinity;
    this.armed.clear();
    this.crashIn = Infinity;
    this.removalTrap = undefined;
    this.creationTrap = undefined;
  }

  /** Returns the content that a new process would see if the current one crashed now, like a snapshot or a backup. */
  image(): DiskContent {
    const databases = [...this.databases].map(([dir, content]) => [dir, new Map(content)] as const);
    return { names: this.names.image(), databases: new Map(databases) };
  }

  /** Replaces the disk's content, by default with an empty disk. Returns the previous content. */
  swap(content: DiskContent = { names: new SimNames(), databases: new Map() }): DiskContent {
    const old = { names: this.names.image(), databases: this.databases };
    this.names = content.names;
    this.databases = content.databases;
    this.armed.clear();
    return old;
  }

  /** Moves databases along with their directory. Unlike file renames, this is durable immediately. */
  renameDatabases(from: string, to: string): void {
    for (const [dir, content] of this.databases) {
      if (dir !== from && !dir.startsWith(`${from}/`)) continue;
      this.databases.delete(dir);
      this.databases.set(`${to}${dir.slice(from.length)}`, content);
    }
  }

  /** Runs an operation that modifies the disk. The process may crash before, during or after it. */
  change(run: () => void, partly: () => void = () => undefined): void {
    this.operations++;
    if (this.crashIn > 1) {
      this.crashIn--;
      run();
      return;
    }
    this.crashIn = Infinity;
    const how = this.random.below(3);
    if (how === 1) partly();
    else if (how === 2) run();
    const power = this.#power;
    this.#power = false;
    this.onCrash(power);
    throw new CrashedError('the process died in a disk operation');
  }

  /** Call this before removing a file. It triggers `removalTrap`. */
  removing(): void {
    if (this.removalTrap === undefined) return;
    this.crashIn = this.removalTrap.operations;
    this.#power = this.removalTrap.power;
    this.removalTrap = undefined;
    this.onEffect('crash at a removal');
  }

  /** Call this before creating a file. It triggers `creationTrap`. */
  creating(path: string): void {
    if (this.creationTrap === undefined || !path.includes(this.creationTrap.under)) return;
    this.onEffect(`power loss while writing to ${this.creationTrap.under}`);
    this.crashIn = this.creationTrap.operations;
    this.#power = true;
    this.creationTrap = undefined;
  }

  takeFault(kind: DiskFault): boolean {
    const left = this.armed.get(kind) ?? 0;
    if (left === 0) return false;
    this.armed.set(kind, left - 1);
    this.onEffect(`disk ${kind}`);
    return true;
  }
}
