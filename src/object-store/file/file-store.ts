import { randomUUID } from 'node:crypto';
import { type FileHandle, mkdir, open, rename, rmdir, stat, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { remoteThreads, Slots } from '../../net/slots.ts';
import { unlessRefused } from '../../runtime/disk-error.ts';
import { systemDisk } from '../../runtime/disk.ts';
import type { ByteRange, ListRequest, ObjectStore, StoredObject } from '../../runtime/object-store.ts';
import { Requests } from '../requests.ts';
import { Listings } from './listings.ts';
import { checkKey, folderOf, hasCode, temporaryPrefix, unlessMissing } from './paths.ts';

/**
 * A request makes one file system call at a time, and all stores of a process share this limit. A hung mount therefore blocks at
 * most two of libuv's four threads, which log reads and LevelDB also need.
 */
export const fileRequestsMax = 2;
const slots = new Slots(fileRequestsMax, remoteThreads);
/** How often a put creates its folder, which another writer's delete may remove while it is still empty. */
const createAttemptsMax = 16;
const syncedFoldersMax = 1024;

/** Stores each object as a file below a directory, which several machines may share. */
export class FileStore implements ObjectStore {
  readonly #root: string;
  readonly #requests: Requests;
  readonly #listings: Listings;
  /** The identities of the folders whose ancestors this store has synced. */
  readonly #syncedFolders = new Set<string>();

  constructor(url: string, timeoutMs: number) {
    // The path is taken literally, without percent-decoding. On Windows, a drive letter follows the third slash.
    this.#root = url.replace(process.platform === 'win32' ? /^file:\/\/\/?/ : /^file:\/\//, '');
    this.#requests = new Requests(url, slots, timeoutMs);
    this.#listings = new Listings(this.#root);
  }

  put(key: string, data: Buffer, signal: AbortSignal): Promise<void> {
    return this.#requests.run('write', key, signal, async (deadline) => {
      checkKey(key);
      deadline.allow(data.length);
      const folder = folderOf(key);
      const temporary = join(this.#root, folder, temporaryPrefix + randomUUID());
      const file = await this.#create(folder, temporary);
      try {
        await writeAndClose(file, data);
        deadline.signal.throwIfAborted();
        await rename(temporary, join(this.#root, key));
      } catch (error) {
        await unlessRefused(unlink(temporary));
        throw error;
      }
      this.#listings.noteWritten(key);
      // The folder is missing only if another writer has already deleted the object.
      await unlessMissing(this.#sync(folder));
    });
  }

  get(key: string, signal: AbortSignal, range?: ByteRange): Promise<Buffer | undefined> {
    return this.#requests.run('read', key, signal, async (deadline) => {
      checkKey(key);
      const path = join(this.#root, key);
      const data = await unlessMissing(
        open(path, 'r').then((file) => readAndClose(file, range, (bytes) => deadline.allow(bytes))),
      );
      if (data === undefined) await this.#checkRoot();
      return data;
    });
  }

  list(request: ListRequest, signal: AbortSignal): Promise<readonly StoredObject[]> {
    return this.#requests.run('list', request.prefix, signal, async (deadline) => {
      if (request.prefix !== '') checkKey(request.prefix.slice(0, -1));
      const objects = await this.#listings.list(request, deadline);
      if (objects.length < request.limit) await this.#checkRoot();
      return objects;
    });
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    return this.#requests.run('delete', key, signal, async () => {
      checkKey(key);
      await unlessMissing(unlink(join(this.#root, key)));
      await this.#checkRoot();
      for (let folder = folderOf(key); folder !== ''; folder = folderOf(folder)) {
        const isRemoved = await unlessRefused(rmdir(join(this.#root, folder)).then(() => true));
        if (isRemoved === undefined) break;
      }
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#requests.close();
    this.#listings.clear();
  }

  /** The store never creates its root, because it would then fill the local disk when the shared one is not mounted. */
  async #checkRoot(): Promise<void> {
    if ((await unlessMissing(stat(this.#root)))?.isDirectory() !== true)
      throw new FlotillaError('CONFIG_INVALID', `${this.#root} is not a directory; mount or create it`);
  }

  async #create(folder: string, path: string): Promise<FileHandle> {
    for (let attempt = 0; attempt < createAttemptsMax; attempt += 1) {
      const file = await unlessMissing(open(path, 'wx', 0o600));
      if (file !== undefined) return file;
      await this.#checkRoot();
      await unlessMissing(this.#makeFolder(folder));
    }
    return open(path, 'wx', 0o600);
  }

  async #makeFolder(folder: string): Promise<void> {
    if (folder === '') return;
    await this.#makeFolder(folderOf(folder));
    try {
      await mkdir(join(this.#root, folder), 0o700);
    } catch (error) {
      if (!hasCode(error, 'EEXIST')) throw error;
    }
  }

  /** Syncs a folder, and the first time also its ancestors, because the writer that created them may not have synced them yet. */
  async #sync(folder: string): Promise<void> {
    const path = join(this.#root, folder);
    await systemDisk.syncDirectoryAsync(path);
    if (folder === '') return;
    const { ino, birthtimeMs } = await stat(path);
    const identity = `${ino} ${birthtimeMs} ${folder}`;
    if (this.#syncedFolders.has(identity)) return;
    await this.#sync(folderOf(folder));
    if (this.#syncedFolders.size >= syncedFoldersMax) this.#syncedFolders.clear();
    this.#syncedFolders.add(identity);
  }
}

async function writeAndClose(file: FileHandle, data: Buffer): Promise<void> {
  try {
    for (let done = 0; done < data.length;) done += (await file.write(data, done)).bytesWritten;
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Returns undefined if the file is a folder. */
async function readAndClose(
  file: FileHandle,
  range: ByteRange | undefined,
  onSize: (bytes: number) => void,
): Promise<Buffer | undefined> {
  try {
    const stats = await file.stat();
    if (stats.isDirectory()) return undefined;
    const { at, bytes } = range ?? { at: 0, bytes: stats.size };
    const data = Buffer.allocUnsafeSlow(Math.max(0, Math.min(bytes, stats.size - at)));
    onSize(data.length);
    for (let done = 0; done < data.length;) {
      const { bytesRead } = await file.read(data, done, data.length - done, at + done);
      if (bytesRead === 0) throw new Error('the file was truncated during the read');
      done += bytesRead;
    }
    return data;
  } finally {
    await file.close();
  }
}
