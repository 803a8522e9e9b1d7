import type { QueueFile } from '../../commitlog/queue-files/queue-file.ts';

/** Eviction starts at this fraction of the cleanup limit, so that the copies do not cause a cleanup. */
const startShare = 7 / 8;
/** Up to this fraction of the cleanup limit, retained messages take precedence over the consumed part of the log. */
const retainedShare = 1 / 2;

export interface DiskView {
  readonly cleanupBytes: number;
  /** The size of the log and the queue files. */
  readonly dataBytes: number;
  /** The part of `dataBytes` that deleting segments cannot free. */
  readonly retainedBytes: number;
  /** Whether the disk has reached its soft limit. */
  readonly isFull: boolean;
}

/** A local queue file whose retained messages are all archived. */
export interface LocalCopy {
  readonly file: QueueFile;
  readonly bytes: number;
}

/**
 * Returns how many more bytes of copies the disk can take, or a negative number if it needs space. A busy broker's log always grows to
 * the cleanup limit, so the disk's usage alone would evict even the smallest backlog.
 */
export function spareBytes({ cleanupBytes, dataBytes, retainedBytes, isFull }: DiskView): number {
  const unused = cleanupBytes * startShare - dataBytes;
  return isFull ? unused : Math.max(unused, cleanupBytes * retainedShare - retainedBytes);
}

/**
 * Chooses copies of at least `bytes` in total. It always takes the oldest copy of the topic that has the most, so that a large backlog
 * does not evict a small one.
 */
export function chooseEvictions(copies: readonly LocalCopy[], bytes: number): LocalCopy[] {
  const totals = new Map<string, number>();
  const ranked = copies
    .toSorted((a, b) => b.file.timeMs - a.file.timeMs || b.file.end - a.file.end)
    .map((copy) => {
      const topicBytes = (totals.get(copy.file.topic) ?? 0) + copy.bytes;
      totals.set(copy.file.topic, topicBytes);
      return { copy, topicBytes };
    })
    .sort((a, b) => b.topicBytes - a.topicBytes);
  const chosen: LocalCopy[] = [];
  let chosenBytes = 0;
  for (const { copy } of ranked) {
    if (chosenBytes >= bytes) break;
    chosen.push(copy);
    chosenBytes += copy.bytes;
  }
  return chosen;
}
