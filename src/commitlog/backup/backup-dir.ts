import { FlotillaError } from '../../errors/flotilla-error.ts';
import { toIndex, toTerm } from '../../raft/core/types.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { type DiskFile, withAsyncFile, withFile, writeWholeDurably } from '../../runtime/disk.ts';
import { chainAt, parseBatches, previousChainAt } from '../format/batch.ts';
import { encodeFooter } from '../format/footer.ts';
import { sealPosition, segmentBase } from '../format/geometry.ts';
import { listSegments, paths, type DataDir } from '../format/paths.ts';
import {
  floorSlots,
  flushMarkSlots,
  hardStateSlots,
  initialSlots,
  readSlots,
  writeSlot,
} from '../format/slots.ts';
import {
  decodeFlushMark,
  encodeFloor,
  encodeFlushMark,
  encodeHardState,
  type LogFloor,
} from '../format/state-files.ts';
import { backupNode, readIdentity, saveIdentity, type IdentityFile } from '../open/identity.ts';
import type { LogEnd } from '../read/log-facts.ts';
import { readWalked, SegmentFile } from '../read/scan.ts';

const writeBackBytes = 16 * 1024 * 1024;

/** Lists the names in a folder. Omits `lost+found`, so that the root of a new file system counts as empty. */
export function namesIn({ disk, dir }: DataDir): readonly string[] {
  return disk.list(dir).filter((name) => name !== 'lost+found');
}

/** The identity fields that a backup shares with the log it was copied from. */
export type LogOwner = Pick<IdentityFile, 'clusterId' | 'groupId' | 'segmentBytes' | 'format'>;

/**
 * Creates an empty backup whose log starts at `floor`. The caller must already have written the state snapshot for that floor.
 * The identity file is written last, because its presence marks the folder as a backup.
 */
export function beginBackup(home: DataDir, owner: LogOwner, floor: LogFloor): void {
  const { disk, dir } = home;
  const { index, term, end, chain } = floor;
  const mark = { truncEpoch: 0, index, term, end, chain, commit: index };
  const hard = { term: toTerm(0), vote: undefined, truncEpoch: 0, truncFrom: toIndex(0) };
  disk.makeDirectory(paths.segments(dir));
  writeWholeDurably(disk, paths.floor(dir), initialSlots(floorSlots, encodeFloor(floor)));
  writeWholeDurably(disk, paths.hardState(dir), initialSlots(hardStateSlots, encodeHardState(hard)));
  writeWholeDurably(disk, paths.flushMark(dir), initialSlots(flushMarkSlots, encodeFlushMark(mark)));
  disk.syncDirectory(paths.segments(dir));
  saveIdentity(home, { ...owner, nodeId: backupNode, diskId: backupNode });
}

/**
 * A backup folder, which stores the committed part of a log in the layout of a data directory. Committed bytes never change, so a
 * backup run only appends, and never rewrites a full segment. A small file, the flush mark, records the last entry that was
 * copied and synced. If a run is interrupted, the next run discards everything after that entry and copies it again.
 */
export class BackupDir implements Disposable {
  readonly identity: IdentityFile;
  readonly #home: DataDir;
  #last: LogEnd;
  #open: { readonly base: number; readonly file: DiskFile } | undefined;
  #writeBack = { end: 0, synced: Promise.resolve() };

  /**
   * Opens the backup and discards any data that an interrupted run left unfinished.
   * @throws FlotillaError DATA_CORRUPT
   */
  constructor(home: DataDir) {
    this.#home = home;
    this.identity = readIdentity(home);
    if (this.identity.nodeId !== backupNode)
      throw new FlotillaError(
        'CONFIG_INVALID',
        `${home.dir} is the data directory of a broker, not a backup`,
      );
    const [mark] = readSlots(home.disk, paths.flushMark(home.dir), flushMarkSlots);
    if (mark === undefined)
      throw new FlotillaError(
        'DATA_CORRUPT',
        `cannot tell where the backup in ${home.dir} ends, because its flush mark is unreadable`,
      );
    const { index, term, end, chain } = decodeFlushMark(mark.payload);
    this.#last = { index, term, end, chain };
    this.#discardUnmarked();
  }

  /** The last entry in the backup. */
  get last(): LogEnd {
    return this.#last;
  }

  /**
   * Verifies the consecutive log entries that `frame` contains, and appends them to the backup.
   * @throws FlotillaError DATA_CORRUPT if the entries do not follow the backup's last entry
   */
  add(frame: Buffer): void {
    for (const batch of parseBatches(frame)) this.append(batch);
  }

  /** Like `add`, for one verified entry. */
  append(batch: BatchInfo): void {
    const { index, term, offset, bytes, data } = batch;
    if (index !== this.#last.index + 1 || !previousChainAt(data).equals(this.#last.chain))
      throw new FlotillaError(
        'DATA_CORRUPT',
        `the log of the broker group diverges from this backup at entry ${index}, which happens after a recovery or a restore`,
      );
    const { file, base } = this.#segment(offset, bytes);
    file.write(data, offset - base);
    this.#last = { index, term, end: offset + bytes, chain: Buffer.from(chainAt(data)) };
  }

  /**
   * Starts a sync in the background if enough has been added, so that the disk works while the caller fetches more entries. First
   * waits for the previous sync, and throws its error. Only `checkpoint` guarantees durability.
   */
  async writeBack(): Promise<void> {
    const { end } = this.#last;
    if (this.#open === undefined || end - this.#writeBack.end < writeBackBytes) return;
    const { disk, dir } = this.#home;
    const path = paths.segment(dir, this.#open.base);
    await this.writtenBack;
    this.#writeBack = { end, synced: withAsyncFile(disk, path, 'write', (file) => file.sync()) };
    this.writtenBack.catch(() => undefined);
  }

  /** The latest background sync. Await it before a checkpoint, because the kernel may report a write error only once. */
  get writtenBack(): Promise<void> {
    return this.#writeBack.synced;
  }

  /** Syncs the added entries and records the last one in the flush mark file, so that the next backup run can resume there. */
  checkpoint(): void {
    this.#open?.file.sync();
    const { disk, dir } = this.#home;
    const mark = { truncEpoch: 0, ...this.#last, commit: this.#last.index };
    writeSlot(disk, paths.flushMark(dir), flushMarkSlots, encodeFlushMark(mark));
  }

  [Symbol.dispose](): void {
    this.#open?.file.close();
    this.#open = undefined;
  }

  /** Removes all data after the last checkpoint, because an interrupted backup run may have left that data incomplete. */
  #discardUnmarked(): void {
    const { disk, dir } = this.#home;
    const { end } = this.#last;
    const base = segmentBase(end, this.identity.segmentBytes);
    for (const later of listSegments(this.#home)) if (later > base) disk.remove(paths.segment(dir, later));
    const path = paths.segment(dir, base);
    if (disk.exists(path)) withFile(disk, path, 'write', (file) => file.truncate(end - base));
  }

  /**
   * Returns the open segment file that contains a CommitLog position. If the position is in a new segment, first seals the
   * previous segment by writing its footer.
   */
  #segment(position: number, batchBytes: number): { readonly base: number; readonly file: DiskFile } {
    const { segmentBytes } = this.identity;
    const base = segmentBase(position, segmentBytes);
    if (this.#open?.base === base) return this.#open;
    const { disk, dir } = this.#home;
    const before = segmentBase(this.#last.end - 1, segmentBytes);
    if (before >= 0 && before < base && disk.exists(paths.segment(dir, before)))
      this.#seal(before, batchBytes);
    this[Symbol.dispose]();
    const path = paths.segment(dir, base);
    const isNew = !disk.exists(path);
    this.#open = { base, file: disk.open(path, isNew ? 'create' : 'write') };
    if (isNew) disk.syncDirectory(paths.segments(dir));
    return this.#open;
  }

  #seal(base: number, nextBytes: number): void {
    const { segmentBytes } = this.identity;
    const { index: lastIndex, term: lastTerm, end, chain } = this.#last;
    using segment = new SegmentFile(this.#home, base);
    const firstIndex = readWalked(segment, base, false).index;
    const footer = encodeFooter({ firstIndex, lastIndex, lastTerm, end, chain });
    withFile(this.#home.disk, paths.segment(this.#home.dir, base), 'write', (file) => {
      file.write(footer, sealPosition(end, nextBytes, segmentBytes) - base);
      file.sync();
    });
  }
}
