import { readIdentity, type IdentityFile } from '../open/identity.ts';
import { listSegments, paths, type DataDir } from '../format/paths.ts';
import { SegmentFile } from '../read/scan.ts';
import {
  floorSlots,
  flushMarkSlots,
  hardStateSlots,
  readSlots,
  type SlotContent,
  type SlotFormat,
} from '../format/slots.ts';
import {
  decodeFloor,
  decodeFlushMark,
  decodeHardState,
  type FlushMark,
  type HardState,
  type LogFloor,
} from '../format/state-files.ts';
import type { Footer } from '../format/footer.ts';

interface SegmentSummary {
  readonly base: number;
  readonly path: string;
  readonly fileBytes: number;
  /** The footer that marks the segment as sealed, or undefined if the segment has no valid footer. */
  readonly footer: Footer | undefined;
  readonly hasIndexFile: boolean;
}
export interface LogSummary {
  readonly identity: IdentityFile;
  /**
   * The Raft term and vote. `hardState`, `flushMark` and `floor` each come from a file that stores two copies of the value. A
   * field is undefined if neither of its copies is readable.
   */
  readonly hardState: HardState | undefined;
  readonly flushMark: FlushMark | undefined;
  readonly floor: LogFloor | undefined;
  /** The hard state, flush mark and floor files each store two copies of their value. These numbers count the readable copies. */
  readonly readableCopies: Readonly<Record<'hardState' | 'flushMark' | 'floor', number>>;
  readonly segments: readonly SegmentSummary[];
}

/**
 * Summarizes the log in a data directory without modifying or locking the directory. If the broker is running, the result may
 * already be out of date.
 * @throws FlotillaError DATA_CORRUPT if the identity file is unreadable
 */
export function inspectLog(home: DataDir): LogSummary {
  const { dir } = home;
  const identity = readIdentity(home);
  const hard = copies(home, paths.hardState(dir), hardStateSlots);
  const mark = copies(home, paths.flushMark(dir), flushMarkSlots);
  const floor = copies(home, paths.floor(dir), floorSlots);
  return {
    identity,
    hardState: hard[0] === undefined ? undefined : decodeHardState(hard[0].payload),
    flushMark: mark[0] === undefined ? undefined : decodeFlushMark(mark[0].payload),
    floor: floor[0] === undefined ? undefined : decodeFloor(floor[0].payload),
    readableCopies: { hardState: hard.length, flushMark: mark.length, floor: floor.length },
    segments: listSegments(home).map((base) => summarize(home, base, identity.segmentBytes)),
  };
}

function summarize(home: DataDir, base: number, segmentBytes: number): SegmentSummary {
  using file = new SegmentFile(home, base);
  const path = paths.segment(home.dir, base);
  return {
    base,
    path,
    fileBytes: home.disk.size(path),
    footer: file.footer(segmentBytes),
    hasIndexFile: home.disk.exists(paths.segmentIndex(home.dir, base)),
  };
}

function copies({ disk }: DataDir, path: string, format: SlotFormat): readonly SlotContent[] {
  return disk.exists(path) ? readSlots(disk, path, format) : [];
}
