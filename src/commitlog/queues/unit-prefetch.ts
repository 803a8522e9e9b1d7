import { consumeQueueUnit as U } from '../format/layout.ts';
import type { ConsumeQueue } from './consume-queue.ts';

/** How many units a sequential reader's file read fetches. */
const windowUnits = 512;
/** The windows take at most 5 MiB together. */
const windowsMax = 512;

type Queue = Pick<ConsumeQueue, 'topic' | 'queueId' | 'revision'>;

interface Window {
  readonly revision: number;
  /** The units that follow a finished read. There may be none. */
  readonly units: Buffer;
}

/**
 * Prefetches units for consumers that read a backlog in small batches, and would otherwise need a file read for each batch. A
 * prefetched unit is returned only once, to the read that continues an earlier one, so a retry always reads the file again.
 */
export class UnitPrefetch {
  /** The windows by queue and first offset, oldest first. */
  #windows = new Map<string, Window>();

  /** Returns `count` units if all of them have been prefetched. */
  take(queue: Queue, from: number, count: number): Buffer | undefined {
    const key = keyOf(queue, from);
    const window = this.#windows.get(key);
    if (window?.revision !== queue.revision || window.units.length < count * U.bytes) return undefined;
    this.#windows.delete(key);
    return this.#split(queue, { from, count }, window);
  }

  /** Returns up to `count` units from `readFile`, and keeps the following ones if the read continues an earlier one. */
  async read(
    queue: Queue,
    { from, count }: { readonly from: number; readonly count: number },
    readFile: (count: number) => Promise<Buffer>,
  ): Promise<Buffer> {
    if (2 * count > windowUnits) return readFile(count);
    const [windows, revision] = [this.#windows, queue.revision];
    const units = await readFile(windows.delete(keyOf(queue, from)) ? windowUnits : count);
    if (windows !== this.#windows) return units.subarray(0, count * U.bytes);
    return this.#split(queue, { from, count }, { revision, units });
  }

  /** Discards all windows, including those of reads in flight. The caller must call this method when files are replaced or damaged. */
  clear(): void {
    this.#windows = new Map();
  }

  #split(
    queue: Queue,
    { from, count }: { readonly from: number; readonly count: number },
    { revision, units }: Window,
  ): Buffer {
    const windows = this.#windows;
    windows.set(keyOf(queue, from + count), { revision, units: units.subarray(count * U.bytes) });
    if (windows.size > windowsMax) {
      const [oldest = ''] = windows.keys();
      windows.delete(oldest);
    }
    return units.subarray(0, count * U.bytes);
  }
}

function keyOf({ topic, queueId }: Queue, offset: number): string {
  return `${offset}/${queueId}/${topic}`;
}
