import { join } from 'node:path';
import type { Disk } from '../../runtime/disk.ts';
import { positionName } from './bytes.ts';

/** A data directory and the disk that holds it. */
export interface DataDir {
  readonly disk: Disk;
  readonly dir: string;
}

/** The paths of the files in a data directory. */
export const paths = {
  segments: (dir: string): string => join(dir, 'commitlog'),
  segment: (dir: string, base: number): string => join(dir, 'commitlog', positionName(base)),
  /** A full segment's sparse index, which maps Raft indexes to CommitLog positions. The file can be rebuilt from the log. */
  segmentIndex: (dir: string, base: number): string => join(dir, 'commitlog', `${positionName(base)}.index`),
  /** The snapshot of the replicated state at the start of the segment. See boundary-states.ts. */
  boundaryState: (dir: string, base: number): string => join(dir, 'commitlog', `state-${positionName(base)}`),
  /** The zero-filled files from which earlier releases took their next segment. */
  spareSegments: (dir: string): readonly string[] =>
    ['prepared', 'preparing'].map((name) => join(dir, 'commitlog', name)),
  /** The folder of the message index, which has one file per segment. The index can be rebuilt from the log. */
  messageIndex: (dir: string): string => join(dir, 'messageindex'),
  /** The folder of the queue files, which hold the retained messages below the floor. They cannot be rebuilt from the log. */
  queueFiles: (dir: string): string => join(dir, 'queues'),
  hardState: (dir: string): string => join(dir, 'hardstate'),
  flushMark: (dir: string): string => join(dir, 'flushmark'),
  floor: (dir: string): string => join(dir, 'floor'),
  identity: (dir: string): string => join(dir, 'identity'),
  /** An empty file that marks the directory as a rehearsal's copy. */
  rehearsal: (dir: string): string => join(dir, 'rehearsal'),
  /** An empty file that records that the broker group has continued without this log. */
  abandoned: (dir: string): string => join(dir, 'abandoned'),
  /** The file that names the process that has locked the data directory. */
  lock: (dir: string): string => join(dir, 'lock'),
  kernelLock: (dir: string): string => join(dir, 'kernellock'),
  /** The folder that keeps copies of damaged log data, which are made before a repair overwrites the data. */
  quarantine: (dir: string): string => join(dir, 'quarantine'),
  /** The folder that has an empty file for each range of records that the broker has skipped. */
  skipped: (dir: string): string => join(dir, 'skipped'),
} as const;

/** The maximum length of a file name in bytes. */
export const fileNameBytesMax = 255;

/**
 * Returns the folder name for a topic's ConsumeQueues, which is the percent-encoded topic name. Dots are encoded too, for two
 * reasons: ".." would escape the parent folder, and a leading dot marks a folder that is being deleted.
 */
export function topicFolder(topic: string): string {
  return encodeURIComponent(topic).replaceAll('.', '%2E');
}

/** Returns the start position of each segment file in a data directory, in ascending order. */
export function listSegments({ disk, dir }: DataDir): number[] {
  return disk
    .list(paths.segments(dir))
    .filter((name) => /^\d{20}$/.test(name))
    .map(Number)
    .toSorted((a, b) => a - b);
}
