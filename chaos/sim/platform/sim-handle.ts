import type { DiskFile } from '../../../src/runtime/disk.ts';
import type { Stream } from '../choices.ts';
import type { Incarnation } from '../event-loop.ts';
import { CrashedError, DiskError, type Platter } from './platter.ts';
import { pageBytes, type SimFile } from './sim-file.ts';

const segmentPattern = /\/commitlog\/\d+$/;

interface HandleOptions {
  readonly path: string;
  readonly platter: Platter;
  readonly incarnation: Incarnation;
  readonly writable: boolean;
}

/** A file that one process incarnation has opened. The handle stays valid if the file is renamed or removed. */
export class SimHandle implements DiskFile {
  readonly #file: SimFile;
  readonly #options: HandleOptions;
  #closed = false;

  constructor(file: SimFile, options: HandleOptions) {
    this.#file = file;
    this.#options = options;
  }

  get size(): number {
    this.#usable();
    return this.#file.size;
  }

  read(position: number, length: number): Buffer {
    this.#usable();
    const { platter, path } = this.#options;
    if (platter.takeFault('readError')) throw new DiskError('EIO', `read ${path}`);
    const bytes = this.#file.read(position, length);
    if (bytes.length > 0 && platter.takeFault('badRead')) {
      const at = platter.random.below(bytes.length);
      bytes[at] = (bytes[at] ?? 0) ^ (1 << platter.random.below(8));
    }
    return bytes;
  }

  write(bytes: Uint8Array, position: number): void {
    this.#usable();
    const { platter, path, writable } = this.#options;
    if (!writable) throw new DiskError('EBADF', `write ${path}`);
    platter.change(
      () => this.#write(bytes, position),
      () => this.#file.write(bytes.subarray(0, wholePages(bytes, position, platter.random)), position),
    );
  }

  sync(): void {
    this.#usable();
    const { platter, path } = this.#options;
    platter.change(() => {
      if (platter.takeFault('syncError')) {
        this.#file.syncFailed();
        throw new DiskError('EIO', `fdatasync ${path}`);
      }
      this.#file.sync();
    });
  }

  truncate(bytes: number): void {
    this.#usable();
    const { platter, path, writable } = this.#options;
    if (!writable) throw new DiskError('EINVAL', `ftruncate ${path}`);
    platter.change(() => this.#file.truncate(bytes));
  }

  close(): void {
    this.#usable();
    this.#closed = true;
  }

  #write(bytes: Uint8Array, position: number): void {
    const { platter, path } = this.#options;
    if (platter.takeFault('writeError')) throw new DiskError('EIO', `write ${path}`);
    const fitting = this.#file.fit(position, bytes.length, platter.freePages);
    this.#file.write(bytes.subarray(0, fitting), position);
    if (fitting === bytes.length) return;
    platter.onEffect(segmentPattern.test(path) ? 'disk full in a segment' : 'disk full');
    throw new DiskError('ENOSPC', `write ${path}`);
  }

  #usable(): void {
    if (!this.#options.incarnation.alive) throw new CrashedError('the process is dead');
    if (this.#closed) throw new DiskError('EBADF', `${this.#options.path} is closed`);
  }
}

/** Returns how many bytes a write stores if it is interrupted at a random page boundary. */
function wholePages(bytes: Uint8Array, position: number, random: Stream): number {
  const first = pageBytes - (position % pageBytes);
  if (bytes.length <= first) return 0;
  return first + pageBytes * random.below(Math.ceil((bytes.length - first) / pageBytes));
}
