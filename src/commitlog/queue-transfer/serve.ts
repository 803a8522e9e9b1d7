import { Writer } from '../../bytes/bytes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { QueueFile } from '../queue-files/queue-file.ts';
import type { QueueFiles } from '../queue-files/queue-files.ts';
import {
  decodeQuery,
  withChecksum,
  writeListing,
  type Cursor,
  type ListedFile,
  type Listing,
  type ListQuery,
} from './wire.ts';

/** A page with this many files and the longest topic names fits the smallest response to a fetch, which is 64 KiB. */
export const pageFiles = 200;

/** Queue files that a replica can serve although they are not on its disk. */
export interface FurtherFiles {
  /** Merges them into the page of local files that follows a cursor. */
  complete(local: readonly ListedFile[], after: Cursor): Promise<Listing>;
  /** Returns an empty buffer if the file is gone. */
  read(file: QueueFile, offset: number, bytes: number): Promise<Buffer>;
}

export interface ServedFiles {
  readonly further?: FurtherFiles | undefined;
  readonly files: QueueFiles;
  /** The CommitLog position below which the replica has all the files that it can get. */
  readonly floor: number;
  readonly isComplete: boolean;
}

/** Responds to a request for queue files. `bytes` limits the part of a file that is returned. @throws FlotillaError */
export async function serveQueueFiles(
  { files, further, floor, isComplete }: ServedFiles,
  request: { readonly query: Buffer; readonly bytes: number },
): Promise<Buffer> {
  const query = decodeQuery(request.query);
  if (query.kind === 'read') {
    const { file, offset } = query;
    const isListed = (): boolean =>
      files.list(file.topic, file.queueId).some(({ name }) => name === file.name);
    // Without this check, the receiver would reject a damaged file again and again, and this replica would keep listing it.
    if (offset === 0 && isListed()) await files.verify(file);
    if (isListed()) return files.readBytes(file, offset, request.bytes);
    return further?.read(file, offset, request.bytes) ?? Buffer.alloc(0);
  }
  if (query.floor > floor)
    throw new FlotillaError(
      'OVERLOADED',
      'this broker is still writing or fetching queue files; retry later',
    );
  const local = pageOf(files, query);
  const page =
    further !== undefined && query.kind === 'list'
      ? await further.complete(local, query.after)
      : { files: local, isComplete };
  return withChecksum(
    writeListing(new Writer(), { files: page.files, isComplete: isComplete && page.isComplete }),
  );
}

function pageOf(files: QueueFiles, query: ListQuery): ListedFile[] {
  const page: ListedFile[] = [];
  for (const file of filesAfter(files, query)) {
    page.push({ bytes: files.sizeOf(file), ...file });
    if (page.length === pageFiles) break;
  }
  return page;
}

/**
 * A cursor stays valid when files are merged, because a merged file ends no earlier than its parts. Of several files with the
 * same end, the first contains the others.
 */
function* filesAfter(files: QueueFiles, { kind, after }: ListQuery): Generator<QueueFile> {
  yield* files.list(after.topic, after.queueId).filter(({ end }) => end > after.end);
  if (kind === 'listQueue') return;
  for (const topic of files
    .topics()
    .filter((name) => name >= after.topic)
    .toSorted())
    for (const { queueId } of files.queues([topic]).toSorted((a, b) => a.queueId - b.queueId))
      if (topic > after.topic || queueId > after.queueId) yield* files.list(topic, queueId);
}
