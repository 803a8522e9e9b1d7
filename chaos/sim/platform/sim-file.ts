import type { Stream } from '../choices.ts';

export const pageBytes = 4096;
const sectorBytes = 512;
const versionsMax = 4;
const zeroPage = Buffer.alloc(pageBytes);
/** Page versions that a sync has made obsolete, for reuse. */
const spareBuffers: Buffer[] = [];

interface Page {
  /** The content that reads see. Each write replaces the buffer instead of modifying it. */
  cached: Buffer;
  durable: Buffer;
  /** Intermediate versions that the kernel may have written back since the last sync. */
  between: Buffer[];
}

/** The content of one file, both in the page cache and on the disk. */
export class SimFile {
  #pages: (Page | undefined)[] = [];
  readonly #dirty = new Set<number>();
  /** The pages that use disk space. Extending a file with `truncate` creates a hole, which uses none. */
  #allocated = new Set<number>();
  #size = 0;
  #durableSize = 0;

  get size(): number {
    return this.#size;
  }
  get durableSize(): number {
    return this.#durableSize;
  }
  get dirty(): boolean {
    return this.#dirty.size > 0 || this.#size !== this.#durableSize;
  }
  get allocatedPages(): number {
    return this.#allocated.size;
  }

  /** Returns how many bytes of a write fit on a disk that has `freePages` left. */
  fit(position: number, length: number, freePages: number): number {
    let left = freePages;
    for (let number = Math.floor(position / pageBytes); number * pageBytes < position + length; number++)
      if (!this.#allocated.has(number) && --left < 0) return Math.max(0, number * pageBytes - position);
    return length;
  }

  read(position: number, length: number, durable = false): Buffer {
    const size = durable ? this.#durableSize : this.#size;
    const end = Math.min(position + length, size);
    const bytes = Buffer.allocUnsafe(Math.max(0, end - position));
    for (let at = position; at < end;) {
      const number = Math.floor(at / pageBytes);
      const inPage = at - number * pageBytes;
      const count = Math.min(pageBytes - inPage, end - at);
      const page = this.#pages[number];
      const content = (durable ? page?.durable : page?.cached) ?? zeroPage;
      content.copy(bytes, at - position, inPage, inPage + count);
      at += count;
    }
    return bytes;
  }

  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    for (let done = 0; done < bytes.length;) {
      const at = position + done;
      const number = Math.floor(at / pageBytes);
      const inPage = at - number * pageBytes;
      const count = Math.min(pageBytes - inPage, bytes.length - done);
      const page = this.#page(number);
      const next = copyOf(page.cached);
      next.set(bytes.subarray(done, done + count), inPage);
      this.#replace(number, page, next);
      this.#allocated.add(number);
      done += count;
    }
    this.#size = Math.max(this.#size, position + bytes.length);
  }

  truncate(size: number): void {
    if (size < this.#size) this.#zero(size, this.#size);
    this.#size = size;
  }

  sync(): void {
    for (const number of this.#dirty) {
      const page = this.#pages[number];
      if (page === undefined) continue;
      for (const old of [page.durable, ...page.between])
        if (old !== page.cached && old !== zeroPage) spareBuffers.push(old);
      page.durable = page.cached;
      page.between = [];
    }
    this.#dirty.clear();
    this.#durableSize = this.#size;
  }

  /** Simulates a failed sync. The kernel marks the pages clean, so the next sync does not write them (fsyncgate). */
  syncFailed(): void {
    this.#dirty.clear();
  }

  /**
   * Each unsynced page keeps its old, its newest or an intermediate version, or is occasionally torn. The file size is chosen in
   * the same way.
   */
  losePower(random: Stream): void {
    for (const [number, page] of this.#pages.entries()) {
      if (page === undefined) continue;
      // Pages that a failed sync marked clean are never written back.
      if (page.cached !== page.durable && this.#dirty.has(number))
        page.durable = this.#survivor(page, random);
    }
    const [least, most] = [Math.min(this.#size, this.#durableSize), Math.max(this.#size, this.#durableSize)];
    if (least !== most)
      this.#size = random.chance(0.4) ? least : random.chance(0.5) ? most : random.between(least, most);
    this.#restart();
  }

  /** Flips stored bits. The damage remains until the data is overwritten. */
  rot(position: number, mask: number): void {
    const number = Math.floor(position / pageBytes);
    const page = this.#page(number);
    const damaged = copyOf(page.cached);
    const at = position - number * pageBytes;
    damaged[at] = (damaged[at] ?? 0) ^ mask;
    page.cached = damaged;
    page.durable = damaged;
  }

  /** Returns a fully durable copy of the file's current content. */
  image(): SimFile {
    const file = new SimFile();
    file.#pages = this.#pages.map((page) => {
      if (page === undefined) return undefined;
      const content = page.cached === zeroPage ? zeroPage : copyOf(page.cached);
      return { cached: content, durable: content, between: [] };
    });
    file.#allocated = new Set(this.#allocated);
    file.#size = this.#size;
    file.#durableSize = this.#size;
    return file;
  }

  #page(number: number): Page {
    return (this.#pages[number] ??= { cached: zeroPage, durable: zeroPage, between: [] });
  }

  #replace(number: number, page: Page, next: Buffer): void {
    if (page.cached !== page.durable && page.between.length < versionsMax) page.between.push(page.cached);
    page.cached = next;
    this.#dirty.add(number);
  }

  #survivor(page: Page, random: Stream): Buffer {
    const choices = [page.durable, ...page.between, page.cached];
    const chosen = random.pick(choices);
    if (!random.chance(0.05)) return chosen;
    const torn = copyOf(chosen);
    const other = random.pick(choices);
    const from = sectorBytes * random.below(pageBytes / sectorBytes);
    other.copy(torn, from, from);
    return torn;
  }

  /** Resets the cache to the durable content. Bytes past the end read as zeros, even if the file grows again. */
  #restart(): void {
    this.#durableSize = this.#size;
    for (const page of this.#pages) if (page !== undefined) page.cached = page.durable;
    this.#zero(this.#size, this.#pages.length * pageBytes);
    for (const [number, page] of this.#pages.entries()) {
      if (page === undefined) continue;
      page.durable = page.cached;
      page.between = [];
      if (page.durable === zeroPage) this.#allocated.delete(number);
      else this.#allocated.add(number);
    }
    this.#dirty.clear();
  }

  #zero(from: number, to: number): void {
    for (let number = Math.floor(from / pageBytes); number * pageBytes < to; number++) {
      const page = this.#pages[number];
      if (page === undefined) continue;
      const inPage = Math.max(0, from - number * pageBytes);
      if (inPage === 0) {
        this.#allocated.delete(number);
        this.#replace(number, page, zeroPage);
        continue;
      }
      const next = copyOf(page.cached);
      next.fill(0, inPage);
      this.#replace(number, page, next);
    }
  }
}

/** Pages stay out of Node.js's buffer pool, where each would keep a whole chunk of short-lived buffers from being collected. */
function copyOf(content: Buffer): Buffer {
  const copy = spareBuffers.pop() ?? Buffer.allocUnsafeSlow(pageBytes);
  copy.set(content);
  return copy;
}
