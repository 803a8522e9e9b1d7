import { buggify } from '../../marks/buggify.ts';
import { mark } from '../../marks/marks.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { DiskFile } from '../../runtime/disk.ts';
import { zeroRange } from '../file-io.ts';
import { segmentBase } from '../format/geometry.ts';
import { listSegments, paths, type DataDir } from '../format/paths.ts';

interface SegmentWriterOptions extends DataDir {
  readonly segmentBytes: number;
  readonly sync: boolean;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly onSync: (ms: number) => void;
  readonly onRoll: (base: number, prepared: boolean) => void;
}

/**
 * Writes bytes to the segment files, addressed by CommitLog position. The caller must not use this object after a method throws
 * (S15).
 */
export class SegmentWriter {
  readonly #options: SegmentWriterOptions;
  #base = -1;
  #file: DiskFile | undefined;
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
    this.#dirty = true;
    file.write(bytes, position - base);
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
   * Truncates the log at the CommitLog position `cut`. First deletes all later segments, newest first (S19). Then fills the
   * remaining segment with zeros from `cut` to its end.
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
    zeroRange(this.#segment(keep), cut - keep, segmentBytes);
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
    const { disk, dir, segmentBytes, onRoll } = this.#options;
    const path = paths.segment(dir, base);
    const made = !disk.exists(path);
    const prepared = made && this.#adoptPrepared(path);
    const file = disk.open(path, made && !prepared ? 'createNew' : 'write');
    this.#file = file;
    this.#base = base;
    if (!made) return file;
    // The segment was not preallocated in time. A sparse file also reads as zeros, but its syncs are slower.
    if (!prepared) file.truncate(segmentBytes);
    if (this.#options.sync) file.sync();
    this.#syncDirectory();
    onRoll(base, prepared);
    return file;
  }

  #adoptPrepared(path: string): boolean {
    const { disk, dir, segmentBytes } = this.#options;
    const prepared = paths.prepared(dir);
    if (!disk.exists(prepared) || disk.size(prepared) !== segmentBytes) return false;
    if (buggify('unpreparedRoll')) return false;
    disk.rename(prepared, path);
    return true;
  }

  #syncDirectory(): void {
    const { disk, dir, sync } = this.#options;
    if (sync) disk.syncDirectory(paths.segments(dir));
  }
}
