import type { Item, ItemStream, SourceReader } from './source-reader.ts';

type Visit = (reader: SourceReader, item: Item) => Promise<void> | undefined;

interface OpenStream {
  readonly reader: SourceReader;
  readonly stream: ItemStream;
  /** The items that were read, but must wait for those of another stream. */
  waiting: readonly Item[];
}

/**
 * Visits all items in an order in which a consumer could have received them. A message group of a FIFO topic may span several
 * queues and broker groups, so an item waits for the growths and ordering barriers before it.
 * @param visit must move the reader's cursor past the item
 */
export async function readInOrder(readers: readonly SourceReader[], visit: Visit): Promise<void> {
  const open = new Set<OpenStream>(
    readers.flatMap((reader) => reader.streams().map((stream) => ({ reader, stream, waiting: [] }))),
  );
  // If offsets are in no stream at all, every stream may wait for them. The first one then continues regardless.
  let isStuck = false;
  let visited = 0;
  const drain = async (one: OpenStream): Promise<void> => {
    for (;;) {
      for (const [at, item] of one.waiting.entries()) {
        if (!isStuck && !isReady(readers, one.reader, item)) {
          one.waiting = one.waiting.slice(at);
          return;
        }
        isStuck = false;
        visited += 1;
        const writing = visit(one.reader, item);
        if (writing !== undefined) await writing;
      }
      const read = await one.stream.next();
      if (read.done === true) return void open.delete(one);
      one.waiting = read.value;
    }
  };
  while (open.size > 0) {
    const before = visited;
    for (const one of open) await drain(one);
    isStuck = visited === before;
  }
}

function isReady(readers: readonly SourceReader[], reader: SourceReader, item: Item): boolean {
  if ('position' in item) return true;
  const { queueId, from } = item;
  const { growths, barriers, firstQueue } = reader.source.topic;
  const hasReached = (id: number, end: number): boolean => readers.every((other) => other.next(id) >= end);
  return (
    reader.next(queueId) >= from &&
    barriers
      .of(queueId)
      .every((barrier) => from < barrier.from || hasReached(barrier.queueId, barrier.end)) &&
    // Only the first message after a growth needs the check, because the later ones follow it.
    growths.every(({ ends }) => {
      const first = Math.max(
        ends[queueId - firstQueue] ?? 0,
        reader.source.starts[queueId - firstQueue] ?? 0,
      );
      return from !== first || ends.every((end, queue) => hasReached(firstQueue + queue, end));
    })
  );
}
