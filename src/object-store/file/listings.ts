import { opendir, rmdir, stat, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { unlessRefused } from '../../runtime/disk-error.ts';
import type { ListRequest, StoredObject } from '../../runtime/object-store.ts';
import type { Deadline } from '../requests.ts';
import { folderOf, isReserved, temporaryPrefix, unlessMissing } from './paths.ts';
import { SortedNames } from './sorted-names.ts';

const namesPerBatch = 2048;
/** A scan is kept for the next page only while it has this many names left. Small folders and last pages are thus always current. */
const keptNamesMin = 2000;
const keptScansMax = 4;
const keptScanMs = 60_000;
/** The age at which a temporary file or an empty folder counts as the remains of a crash. */
const staleMs = 3_600_000;

/** The names of a folder that sort after `after`. The name of a subfolder ends with a slash. */
interface Scan {
  readonly names: SortedNames;
  readonly scannedMs: number;
  after: string;
}

interface Page {
  readonly objects: StoredObject[];
  readonly limit: number;
  readonly deadline: Deadline;
}

/**
 * Lists a directory tree in key order. A file system returns names unsorted, so a page needs a scan of its whole folder. The
 * following pages of a large folder continue that scan, because paging would otherwise take quadratic time.
 */
export class Listings {
  readonly #root: string;
  readonly #kept = new Map<string, Scan>();
  #expiry: NodeJS.Timeout | undefined;

  constructor(root: string) {
    this.#root = root;
  }

  async list({ prefix, after = '', limit }: ListRequest, deadline: Deadline): Promise<StoredObject[]> {
    const page: Page = { objects: [], limit, deadline };
    if (after.startsWith(prefix)) await this.#fill(page, prefix, after.slice(prefix.length));
    else if (after < prefix) await this.#fill(page, prefix, '');
    return page.objects;
  }

  /** Adds a new object to the kept scans, so that a store always lists its own writes. */
  noteWritten(key: string): void {
    for (let path = key; path !== ''; path = folderOf(path)) {
      const folder = folderOf(path);
      this.#kept.get(folder)?.names.add([path.slice(folder.length)]);
    }
  }

  clear(): void {
    clearTimeout(this.#expiry);
    this.#kept.clear();
  }

  /** Adds the folder's objects to the page. `from` is the request's `after`, relative to the folder. */
  async #fill(page: Page, folder: string, from: string): Promise<void> {
    const subfolder = from.slice(0, from.indexOf('/') + 1);
    if (subfolder !== '' && !/^\.{0,2}\/$/.test(subfolder))
      await this.#fill(page, folder + subfolder, from.slice(subfolder.length));
    if (page.objects.length >= page.limit) return;
    const kept = this.#resume(folder, from);
    if (kept !== undefined && (await this.#drain(page, folder, kept))) return;
    await this.#drain(page, folder, await this.#scan(folder, kept?.after ?? from, page.deadline));
  }

  /** Returns whether the page is full. */
  async #drain(page: Page, folder: string, scan: Scan): Promise<boolean> {
    while (page.objects.length < page.limit) {
      page.deadline.signal.throwIfAborted();
      const name = scan.names.take();
      if (name === undefined) return false;
      if (name <= scan.after) continue;
      scan.after = name;
      // A network file system needs a round trip for each name.
      page.deadline.allow(4096);
      if (name.endsWith('/')) await this.#fill(page, folder + name, '');
      else {
        const stats = await unlessMissing(stat(join(this.#root, folder, name)));
        if (stats?.isFile() === true)
          page.objects.push({ key: folder + name, bytes: stats.size, modifiedMs: Math.floor(stats.mtimeMs) });
      }
    }
    this.#keep(folder, scan);
    return true;
  }

  #resume(folder: string, after: string): Scan | undefined {
    const scan = this.#kept.get(folder);
    if (scan === undefined || after < scan.after) return undefined;
    this.#kept.delete(folder);
    if (performance.now() - scan.scannedMs > keptScanMs) return undefined;
    // A request that skips more than a batch of names does not continue the previous page.
    for (let skipped = 0; (scan.names.first ?? after) <= after; skipped += 1)
      if (skipped > namesPerBatch || scan.names.take() === undefined) return undefined;
    scan.after = after;
    return scan.names.remaining < keptNamesMin ? undefined : scan;
  }

  #keep(folder: string, scan: Scan): void {
    if (scan.names.remaining < keptNamesMin) return;
    this.#kept.set(folder, scan);
    const [oldest = ''] = this.#kept.keys();
    if (this.#kept.size > keptScansMax) this.#kept.delete(oldest);
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => this.clear(), keptScanMs).unref();
  }

  async #scan(folder: string, after: string, deadline: Deadline): Promise<Scan> {
    const path = join(this.#root, folder);
    const names = new SortedNames();
    let batch: string[] = [];
    let isEmpty = true;
    for await (const entry of (await unlessMissing(opendir(path, { bufferSize: namesPerBatch }))) ?? []) {
      deadline.signal.throwIfAborted();
      deadline.allow(entry.name.length);
      isEmpty = false;
      const name = entry.isDirectory() ? `${entry.name}/` : entry.name;
      if (name.startsWith(temporaryPrefix)) await removeIfStale(join(path, name), unlink);
      else if (name > after && !isReserved(entry.name) && batch.push(name) === namesPerBatch) {
        names.add(batch);
        batch = [];
      }
    }
    names.add(batch);
    if (isEmpty && folder !== '') await removeIfStale(path, rmdir);
    return { names, scannedMs: performance.now(), after };
  }
}

/** Ignores failures, because the mount may be read-only and the next listing tries again. */
async function removeIfStale(path: string, remove: (path: string) => Promise<void>): Promise<void> {
  const stats = await unlessRefused(stat(path));
  if (stats !== undefined && Date.now() - stats.mtimeMs > staleMs) await unlessRefused(remove(path));
}
