import type { Pacer } from '../../runtime/pacer.ts';
import { checkedBlocks } from '../queue-files/file-format.ts';
import type { OffsetRange, QueueFile, QueueName } from '../queue-files/queue-file.ts';
import type { QueueFiles } from '../queue-files/queue-files.ts';
import {
  decodeChecked,
  encodeQuery,
  readListing,
  type ListedFile,
  type Listing,
  type ListQuery,
} from './wire.ts';

/** A smaller file takes longer to sync than to fetch, so the next fetch does not wait for its write. */
const smallBytes = 64 * 1024;

export type QueueRange = QueueName & OffsetRange;

export interface Download {
  /** Lists the wanted files. It is called again if a listed file has since been merged, deleted or found damaged. */
  readonly list: () => Promise<Listing>;
  /** Called before each file. It may throw to end the download. */
  readonly onProgress: (doneBytes: number, totalBytes: number) => void;
  /** Paces the comparison with the local files. */
  readonly pacer?: Pacer;
}

/** The queue files of another replica. Seeds, repairs and backups all copy files with this class. */
export class RemoteFiles {
  readonly #request: (query: Buffer) => Promise<Buffer>;

  constructor(request: (query: Buffer) => Promise<Buffer>) {
    this.#request = request;
  }

  /** @param floor see `ListQuery.floor` */
  listAll(floor = 0): Promise<Listing> {
    return this.#list({ kind: 'list', after: { topic: '', queueId: 0, end: 0 }, floor });
  }

  /** Lists the files that hold any offset of the range. */
  async listRange({ topic, queueId, from, to }: QueueRange): Promise<Listing> {
    const listing = await this.#list({ kind: 'listQueue', after: { topic, queueId, end: from }, floor: 0 });
    return { ...listing, files: listing.files.filter(({ start }) => start < to) };
  }

  /**
   * Verifies and durably stores each listed file that has offsets which `local` lacks, so a repeated download resumes.
   * @returns the last listing, all of whose offsets have been stored
   */
  async download(local: QueueFiles, { list, onProgress, pacer }: Download): Promise<Listing> {
    for (;;) {
      const listing = await list();
      const lacking: ListedFile[] = [];
      for (const file of listing.files) {
        if (lacks(local, file)) lacking.push(file);
        if (pacer?.isDue === true) await pacer.pause();
      }
      const totalBytes = bytesOf(listing.files);
      const isCurrent = await this.#copy(lacking, local, (leftBytes) =>
        onProgress(totalBytes - leftBytes, totalBytes),
      );
      await local.sync();
      if (isCurrent) return listing;
    }
  }

  /** Fetches one file at a time, because a replica serves few fetches at once. Returns false if it no longer has one of the files. */
  async #copy(
    files: readonly ListedFile[],
    local: QueueFiles,
    onFile: (leftBytes: number) => void,
  ): Promise<boolean> {
    const writes: Promise<void>[] = [];
    let leftBytes = bytesOf(files);
    let isOutdated = false;
    try {
      for (const { bytes, ...file } of files) {
        onFile(leftBytes);
        leftBytes -= bytes;
        const content = await this.#fetch(file, bytes);
        if (content === undefined) isOutdated = true;
        else writes.push(local.write({ file, parts: [content] }));
        // The error is thrown when the write is awaited.
        writes.at(-1)?.catch(() => undefined);
        while (writes.length >= (bytes < smallBytes ? local.writesMax : 1)) await writes.shift();
      }
      await Promise.all(writes);
    } finally {
      await Promise.allSettled(writes);
    }
    return !isOutdated;
  }

  async #list(query: ListQuery): Promise<Listing> {
    const files: ListedFile[] = [];
    let isComplete = true;
    for (;;) {
      const response = await this.#request(encodeQuery({ ...query, after: files.at(-1) ?? query.after }));
      const page = decodeChecked(response, 'the list of queue files', readListing);
      isComplete &&= page.isComplete;
      if (page.files.length === 0) return { files, isComplete };
      files.push(...page.files);
    }
  }

  /** Returns undefined if the other replica no longer has the file. */
  async #fetch(file: QueueFile, bytes: number): Promise<Buffer | undefined> {
    const parts: Buffer[] = [];
    let offset = 0;
    do {
      const part = await this.#request(encodeQuery({ kind: 'read', file, offset }));
      if (part.length === 0) return undefined;
      parts.push(part);
      offset += part.length;
    } while (offset < bytes);
    const content = Buffer.concat(parts);
    checkedBlocks(file, content);
    return content;
  }
}

export function bytesOf(files: readonly ListedFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

function lacks(local: QueueFiles, { topic, queueId, start, end }: ListedFile): boolean {
  return local.missing(topic, queueId, start, end).length > 0;
}
