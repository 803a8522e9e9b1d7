import { delay, type Clock } from '../../runtime/clock.ts';
import type { AsyncDiskFile } from '../../runtime/disk.ts';
import { paths, type DataDir } from '../format/paths.ts';

const chunk = Buffer.alloc(1024 * 1024);
/** The preallocation syncs its file after writing this many bytes of zeros. A larger amount would delay the log's own syncs. */
const syncBytes = 8 * chunk.length;
const pauseMs = 4;

interface SegmentPreparerOptions extends DataDir {
  readonly clock: Clock;
  readonly segmentBytes: number;
}

/**
 * Preallocates the next segment file by filling it with zeros, which makes later syncs of that file cheaper (S22). The zeros are
 * written gradually, as the current segment fills up. A single burst would starve the log's writes. An idle broker writes no
 * zeros.
 */
export class SegmentPreparer {
  readonly #options: SegmentPreparerOptions;
  readonly #segmentBytes: number;
  readonly #onError: (error: unknown) => void;
  readonly #abort = new AbortController();
  #file: AsyncDiskFile | undefined;
  #zeroed = 0;
  #wanted = 0;
  #isGivenUp = false;
  #running: Promise<void> | undefined;

  constructor(options: SegmentPreparerOptions, onError: (error: unknown) => void) {
    this.#options = options;
    this.#segmentBytes = options.segmentBytes;
    this.#onError = onError;
    if (this.#ready()) this.#zeroed = options.segmentBytes;
  }

  /**
   * Advances the preallocation of the next segment in proportion to `usedBytes`, the filled part of the current segment. The goal
   * is to finish when the current segment is three quarters full.
   */
  follow(usedBytes: number): void {
    this.#wanted = Math.min(this.#segmentBytes, Math.ceil((usedBytes * 4) / 3));
    const due = this.#wanted === this.#segmentBytes ? 1 : syncBytes;
    if (this.#wanted - this.#zeroed < due) return;
    if (this.#running !== undefined || this.#abort.signal.aborted) return;
    this.#running = this.#advance()
      .catch((error: unknown) => this.#giveUp(error))
      .finally(() => {
        this.#running = undefined;
      });
  }

  /**
   * Called when the log starts a new segment. Resets the preallocation for the following segment, unless it is still in progress.
   * @param prepared whether the log writer found a preallocated file. If not, the writer created the segment file itself
   */
  rolled(prepared: boolean): void {
    const isInFlight = this.#file !== undefined || this.#running !== undefined;
    if (isInFlight && !prepared && !this.#isGivenUp) return;
    this.#zeroed = 0;
    this.#isGivenUp = false;
  }

  async close(): Promise<void> {
    this.#abort.abort();
    await this.#running;
    await this.#drop();
  }

  #ready(): boolean {
    const { disk, dir, segmentBytes } = this.#options;
    const path = paths.prepared(dir);
    return disk.exists(path) && disk.size(path) === segmentBytes;
  }

  async #advance(): Promise<void> {
    const { signal } = this.#abort;
    const file = (this.#file ??= await this.#create());
    for (let unsynced = 0; this.#zeroed < this.#wanted;) {
      const bytes = Math.min(chunk.length, this.#segmentBytes - this.#zeroed);
      await file.write(chunk.subarray(0, bytes), this.#zeroed);
      this.#zeroed += bytes;
      unsynced += bytes;
      if (unsynced >= syncBytes) {
        await file.sync();
        unsynced = 0;
      }
      await delay(this.#options.clock, pauseMs, signal);
      if (signal.aborted) return;
    }
    if (this.#zeroed === this.#segmentBytes) await this.#offer(file);
  }

  /**
   * Creates the file to preallocate. A partial file left by a crash is deleted instead of reused, because it may contain non-zero
   * bytes.
   */
  async #create(): Promise<AsyncDiskFile> {
    const { disk, dir } = this.#options;
    await disk.removeTree(paths.preparing(dir));
    this.#zeroed = 0;
    return disk.openAsync(paths.preparing(dir), 'createNew');
  }

  /** Abandons the preallocation of this segment. The log writer then creates a sparse file instead, which is slower to sync. */
  async #giveUp(error: unknown): Promise<void> {
    if (this.#abort.signal.aborted) return;
    this.#onError(error);
    this.#zeroed = this.#segmentBytes;
    this.#isGivenUp = true;
    try {
      await this.#drop();
      // Delete the partial file, because the disk may be full and the log would need the space.
      await this.#options.disk.removeTree(paths.preparing(this.#options.dir));
    } catch (cleaning) {
      this.#onError(cleaning);
    }
  }

  async #drop(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  async #offer(file: AsyncDiskFile): Promise<void> {
    const { disk, dir } = this.#options;
    await file.sync();
    await this.#drop();
    disk.rename(paths.preparing(dir), paths.prepared(dir));
    disk.syncDirectory(paths.segments(dir));
  }
}
