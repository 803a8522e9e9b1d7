import { execFileSync } from 'node:child_process';
import { statfsSync, type StatsFs } from 'node:fs';

/**
 * The free and total space of a file system. Both exclude the blocks reserved for root, so that the used percentage matches what
 * `df` shows.
 */
export interface FileSystemSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The result of `statfs`. The block counts are in units of `frsize` bytes, but some Node.js versions do not expose `frsize`. */
type BlockCounts = Pick<StatsFs, 'bavail' | 'blocks' | 'bsize'> & { readonly frsize?: number };

/** The timeout for `df`, which can hang on an unresponsive network mount. */
const dfTimeoutMs = 2000;

/** Caches the block size that `df` yielded for each path, because a block size never changes and running `df` is expensive. */
const blockBytesByDf = new Map<string, number>();

/** Returns the space of the file system that contains the path. */
export function fileSystemSpace(path: string): FileSystemSpace {
  const counts = statfsSync(path);
  const unit = blockBytes(counts, path);
  const reserved = counts.bfree - counts.bavail;
  return { freeBytes: counts.bavail * unit, totalBytes: (counts.blocks - reserved) * unit };
}

/**
 * Returns the size in bytes of the blocks that `statfs` counts, which is `frsize`. On Linux, if Node.js does not expose `frsize`,
 * the size is derived from the output of `df`. `bsize` is not a safe substitute on Linux, where it means the preferred I/O size.
 * For example, FUSE, virtiofs and network file systems can report a `bsize` of 1 MiB for 4 KiB blocks.
 */
export function blockBytes(counts: BlockCounts, path: string): number {
  if (counts.frsize !== undefined) return counts.frsize;
  if (process.platform !== 'linux' || counts.blocks === 0) return counts.bsize;
  const known = blockBytesByDf.get(path) ?? blockBytesFromDf(counts, path);
  blockBytesByDf.set(path, known);
  return known;
}

/** Derives the block size from the output of `df`. If `df` fails, returns `bsize`, which is correct on local disks. */
function blockBytesFromDf({ blocks, bsize }: BlockCounts, path: string): number {
  try {
    const table = execFileSync('df', ['-P', '-k', path], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: dfTimeoutMs,
    });
    const totalKib = / (\d+) +\d+ +-?\d+ +\d+% /.exec(table)?.[1];
    return totalKib === undefined ? bsize : Math.round((Number(totalKib) * 1024) / blocks);
  } catch {
    return bsize;
  }
}
