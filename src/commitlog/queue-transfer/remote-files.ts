import { checkedBlocks } from '../queue-files/file-format.ts';
import type { OffsetRange, QueueName } from '../queue-files/queue-file.ts';
import type { QueueFiles } from '../queue-files/queue-files.ts';
import {
  decodeChecked,
  encodeQuery,
  readListing,
  type ListedFile,
  type Listing,
  type ListQuery,
} from './wire.ts';

export type QueueRange = QueueName & OffsetRange;

export interface Download {
  /** Lists the wanted files. It is called again if a listed file has since been merged, deleted or found damaged. */
  readonly list: () => Promise<Listing>;
  /** Called before each file. It may throw to end the download. */
  readonly onProgress: (doneBytes: number, totalBytes: number) => void;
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
  async download(local: QueueFiles, { list, onProgress }: Download): Promise<Listing> {
    for (;;) {
      const listing = await list();
      const lacking = listing.files.filter((file) => lacks(local, file));
      const totalBytes = bytesOf(listing.files);
      let doneBytes = totalBytes - bytesOf(lacking);
      let isOutdated = false;
      for (const file of lacking) {
        onProgress(doneBytes, totalBytes);
        if (!(await this.#copy(file, local))) isOutdated = true;
        doneBytes += file.bytes;
      }
      await local.sync();
      if (!isOutdated) return listing;
    }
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

  /** Returns false if the other replica no longer has the file. */
  async #copy({ bytes, ...file }: ListedFile, local: QueueFiles): Promise<boolean> {
    const parts: Buffer[] = [];
    let offset = 0;
    do {
      const part = await this.#request(encodeQuery({ kind: 'read', file, offset }));
      if (part.length === 0) return false;
      parts.push(part);
      offset += part.length;
    } while (offset < bytes);
    const content = Buffer.concat(parts);
    checkedBlocks(file, content);
    await local.write({ file, parts: [content] });
    return true;
  }
}

export function bytesOf(files: readonly ListedFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

function lacks(local: QueueFiles, { topic, queueId, start, end }: ListedFile): boolean {
  return local.missing(topic, queueId, start, end).length > 0;
}
