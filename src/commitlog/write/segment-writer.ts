import { buggify } from '../../marks/buggify.ts';
import { mark } from '../../marks/marks.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { DiskFile } from '../../runtime/disk.ts';
import { zeroRange } from '../file-io.ts';
import { segmentBase, segmentFileBytes } from '../format/geometry.ts';
import { listSegments, paths, type DataDir } from '../format/paths.ts';

/** A write below this size is small enough for the allocation of its disk blocks to dominate the cost of its sync. */
const smallWriteBytes = 32 * 1024;
const zeroAheadBytes = 256 * 1024;

interface SegmentWriterOptions extends DataDir {
  readonly segmentBytes: number;
  readonly sync: boolean;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly onSync: (ms: number) => void;
  readonly onRoll: (base: number) => void;
}

/**
 * Writes bytes to the segment files, addressed by CommitLog position. The caller must not use this object after a method throws
 * (S15).
 */
export class SegmentWriter {
  readonly #options: SegmentWriterOptions;
  #base = -1;
  #file: DiskFile | undefined;
  #fileBytes = 0;
  /** The offset up to which the open file is known to have disk blocks. */
  #allocated = 0;
  #dirty = false;

  constructor(options: SegmentWriterOptions) {
    this.#options = options;
  }

  get dirty(): boolean {
    return this.#dirty;
  }

  /** Writes bytes at a CommitLog position. The caller must ensure that they lie within one segment. */
  write(bytes: Uint8Array, position: number): void {
    const base = segmentBase(position, this.#options.segmentBytes);
    const file = this.#segment(base);
    const end = position - base + bytes.length;
    this.#dirty = true;
    if (end >= this.#fileBytes) this.#resize(file, end);
    file.write(bytes, position - base);
    if (end <= this.#allocated) return;
    // A sync is cheaper if its blocks are already allocated, so a small write allocates those of its successors by zeroing them.
    // Large writes do not, because writing every byte twice would cost them more than it saves (S22).
    const isSmall = bytes.length < smallWriteBytes && !buggify('noZeroAhead');
    this.#allocated = isSmall ? Math.min(end + zeroAheadBytes, this.#fileBytes) : end;
    zeroRange(file, end, this.#allocated);
  }

  /** Writes a segment's footer and ends the file there, which releases the space that was allocated in advance. */
  seal(footer: Uint8Array, position: number): void {
    const base = segmentBase(position, this.#options.segmentBytes);
    const file = this.#segment(base);
    this.#dirty = true;
    this.#fileBytes = position - base + footer.length;
    file.truncate(this.#fileBytes);
    file.write(footer, position - base);
  }

  sync(): void {
    if (!this.#dirty) return;
    const { clock, onSync } = this.#options;
    const startMs = clock.monotonicMs();
    if (this.#options.sync) this.#file?.sync();
    this.#dirty = false;
    onSync(clock.monotonicMs() - startMs);
  }

  /**
   * Truncates the log at the CommitLog position `cut`. First deletes all later segments, newest first (S19). Then shrinks the
   * remaining segment file, and fills it with zeros from `cut` to its end.
   */
  truncate(cut: number): void {
    const { disk, dir, segmentBytes } = this.#options;
    const keep = segmentBase(cut, segmentBytes);
    for (const base of listSegments(this.#options).toReversed())
      if (base > keep) {
        mark('truncationAcrossSegments');
        if (base === this.#base) this.close();
        disk.remove(paths.segment(dir, base));
        this.#syncDirectory();
      }
    const file = this.#segment(keep);
    this.#resize(file, cut - keep);
    zeroRange(file, cut - keep, this.#fileBytes);
    this.#allocated = this.#fileBytes;
    this.#dirty = true;
    this.sync();
  }

  /** Deletes the segments below `position`, oldest first, so that a crash cannot leave a gap. */
  removeBelow(position: number): void {
    const { disk, dir } = this.#options;
    for (const base of listSegments(this.#options)) {
      if (base >= position) break;
      if (base === this.#base) this.close();
      disk.remove(paths.segment(dir, base));
    }
    this.#syncDirectory();
  }

  /** Removes every segment without syncing pending writes. */
  removeAll(): void {
    const { disk, dir } = this.#options;
    this.close();
    for (const base of listSegments(this.#options).toReversed()) disk.remove(paths.segment(dir, base));
    this.#syncDirectory();
  }

  /** Closes the current segment file without syncing it. */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#base = -1;
    this.#dirty = false;
  }

  /**
   * Returns the open file of the segment that starts at `base`, and creates the file if necessary. If another segment is open,
   * syncs and closes that segment first.
   */
  #segment(base: number): DiskFile {
    if (this.#file !== undefined && base === this.#base) return this.#file;
    this.sync();
    this.close();
    const { disk, dir, onRoll } = this.#options;
    const path = paths.segment(dir, base);
    const isNew = !disk.exists(path);
    const file = disk.open(path, isNew ? 'createNew' : 'write');
    this.#file = file;
    this.#base = base;
    this.#fileBytes = file.size;
    this.#allocated = 0;
    if (!isNew) return file;
    // Every write waits for the syncs of a roll. The file needs none yet, because the sync of its first data covers it.
    this.#syncDirectory();
    onRoll(base);
    return file;
  }

  #resize(file: DiskFile, usedBytes: number): void {
    this.#fileBytes = segmentFileBytes(usedBytes, this.#options.segmentBytes);
    file.truncate(this.#fileBytes);
  }

  #syncDirectory(): void {
    const { disk, dir, sync } = this.#options;
    if (sync) disk.syncDirectory(paths.segments(dir));
  }
}
