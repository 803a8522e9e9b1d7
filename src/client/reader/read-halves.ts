import { partOfQueue } from '../../model/placement.ts';
import type { ReadPage } from '../wire/consume/read-messages.ts';
import type { Queue } from './page-cursor.ts';

/** Only the largest page size exceeds this limit, and a reader requests that size only on a fast connection. */
const backlogBytes = 2 * 1024 * 1024;
/** The leader reads smaller records as part of whole log entries, which it would load once for each half of the queues. */
const largePackBytes = 64 * 1024;

/** Whether a page shows that the reader has a backlog of large packs. */
export function isBacklog({ runs }: ReadPage): boolean {
  const sizes = runs.map(({ run }) => run.pack?.length ?? 0).filter((bytes) => bytes >= largePackBytes);
  return sizes.reduce((sum, bytes) => sum + bytes, 0) > backlogBytes;
}

/**
 * Keeps two requests in flight, so that the leader reads one page while the client receives another. A request needs the positions
 * from the previous response for its queues, so each request covers half of the queues. Ends when either half has no backlog.
 */
export async function* readHalves(
  queues: readonly Queue[],
  fetch: (half: readonly Queue[]) => Promise<ReadPage | undefined>,
): AsyncGenerator<ReadPage, void> {
  // Several broker groups already serve a request in parallel, and a half would block the reader if its group had no leader.
  const groups = new Set(queues.map(({ queueId }) => partOfQueue(queueId)));
  if (queues.length < 2 || groups.size > 1) return;
  const start = (half: readonly Queue[]) => {
    const response = fetch(half);
    // Prevent an unhandled rejection in case the reader stops before it awaits this response.
    response.catch(() => undefined);
    return { half, response };
  };
  const middle = queues.length >> 1;
  const reads = [queues.slice(0, middle), queues.slice(middle)].map(start);
  for (let read = reads.shift(); read !== undefined; read = reads.shift()) {
    const page = await read.response;
    if (page === undefined) continue;
    yield page;
    if (reads.length > 0 && isBacklog(page)) reads.push(start(read.half));
  }
}
