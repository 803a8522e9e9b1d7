import { z } from 'zod';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type GroupConfig, toIndex, toTerm } from '../../raft/core/types.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { LogIdentity } from '../../raft/driver/raft-log.ts';
import { readWhole, writeWholeDurably } from '../../runtime/disk.ts';
import type { Random } from '../../runtime/random.ts';
import { zeroChain } from '../format/batch.ts';
import { listSegments, paths, type DataDir } from '../format/paths.ts';
import { SegmentFile } from '../read/scan.ts';
import { floorSlots, flushMarkSlots, hardStateSlots, initialSlots } from '../format/slots.ts';
import { encodeFloor, encodeFlushMark, encodeHardState } from '../format/state-files.ts';

/**
 * The placeholder that a backup's identity file stores as its broker name. No broker may have this name, so no broker can start
 * on a backup folder by mistake.
 */
export const backupNode = '(backup)';

const identityFile = z.object({
  format: z.number().int().positive(),
  clusterId: z.string(),
  groupId: z.string(),
  nodeId: z.string(),
  diskId: z.string(),
  segmentBytes: z.number().int().positive(),
});
export type IdentityFile = z.infer<typeof identityFile> & LogIdentity;
type Expected = Omit<IdentityFile, 'diskId' | 'format'>;
/** A data directory, plus the random source that generates its disk id if the directory has to be formatted. */
type Formattable = DataDir & { readonly random: Random };

/**
 * Returns the identity of the data directory, and formats the directory first if it is empty.
 * @throws FlotillaError CONFIG_INVALID if the directory belongs to another broker, or has a different segment size or an
 * unsupported format; DATA_CORRUPT if there is a log but no identity file
 */
export function openIdentity(home: Formattable, expected: Expected, config: GroupConfig): IdentityFile {
  const { disk, dir } = home;
  if (!disk.exists(paths.identity(dir))) return format(home, expected, config);
  const found = readIdentity(home);
  checkIdentity(dir, found, expected);
  // Save the identity again, because the file's directory entry may exist only in the page cache.
  saveIdentity(home, found);
  return found;
}

/** @throws FlotillaError CONFIG_INVALID if the directory is a backup, belongs to another broker or has a different segment size */
export function checkIdentity(dir: string, found: IdentityFile, expected: Expected): void {
  if (found.nodeId === backupNode && expected.nodeId !== backupNode)
    throw new FlotillaError(
      'CONFIG_INVALID',
      `${dir} holds a backup or an unfinished restore; run \`flotilla backup restore\` again to finish a restore, or restore a backup into an empty directory and start the broker there`,
      { details: { key: 'nodeId', found: found.nodeId, expected: expected.nodeId } },
    );
  for (const key of ['clusterId', 'groupId', 'nodeId', 'segmentBytes'] as const)
    if (found[key] !== expected[key])
      throw new FlotillaError(
        'CONFIG_INVALID',
        `${dir} has ${key} ${found[key]}, but the configuration says ${expected[key]}`,
        { details: { key, found: found[key], expected: expected[key] } },
      );
}

/**
 * Reads the file that names the cluster, broker group and broker that a data directory belongs to. Does not modify the file.
 * @throws FlotillaError CONFIG_INVALID if this release does not support the directory's format, or DATA_CORRUPT
 */
export function readIdentity({ disk, dir }: DataDir): IdentityFile {
  const text = readWhole(disk, paths.identity(dir)).toString('utf8');
  let identity: IdentityFile;
  try {
    identity = identityFile.parse(JSON.parse(text));
  } catch (cause) {
    throw new FlotillaError('DATA_CORRUPT', `${paths.identity(dir)} is not readable`, { cause });
  }
  const { format: found } = identity;
  if (found <= dataFormats.newest) return identity;
  throw new FlotillaError(
    'CONFIG_INVALID',
    `${dir} was written by a newer release: it has format ${found}, but this release only supports formats up to ${dataFormats.newest}`,
    { details: { found, newest: dataFormats.newest } },
  );
}

/** Creates the files of a new data directory. The identity file is written last, so a directory that lacks it has never been used. */
function format(home: Formattable, expected: Expected, config: GroupConfig): IdentityFile {
  const { disk, dir } = home;
  disk.makeDirectory(paths.segments(dir));
  refuseForeignLog(home);
  const identity: IdentityFile = { format: dataFormats.newest, ...expected, diskId: home.random.uuid() };
  const zero = toIndex(0);
  const term = toTerm(0);
  const floor = { index: zero, term, end: 0, chain: zeroChain, config };
  const hard = { term, vote: undefined, truncEpoch: 0, truncFrom: zero };
  const mark = { truncEpoch: 0, index: zero, term, end: 0, chain: zeroChain, commit: zero };
  writeWholeDurably(disk, paths.floor(dir), initialSlots(floorSlots, encodeFloor(floor)));
  writeWholeDurably(disk, paths.hardState(dir), initialSlots(hardStateSlots, encodeHardState(hard)));
  writeWholeDurably(disk, paths.flushMark(dir), initialSlots(flushMarkSlots, encodeFlushMark(mark)));
  writeWholeDurably(disk, paths.segment(dir, 0), Buffer.alloc(0));
  disk.syncDirectory(paths.segments(dir));
  saveIdentity(home, identity);
  return identity;
}

/** Durably records in the identity file that log entries may now use data format `newest`. Returns the updated identity. */
export function withFormat(home: DataDir, identity: IdentityFile, newest: number): IdentityFile {
  const next = { ...identity, format: newest };
  saveIdentity(home, next);
  return next;
}

/** Replaces the identity file atomically and durably. */
export function saveIdentity({ disk, dir }: DataDir, identity: IdentityFile): void {
  const draft = `${paths.identity(dir)}.tmp`;
  writeWholeDurably(disk, draft, Buffer.from(`${JSON.stringify(identity, null, 2)}\n`));
  disk.rename(draft, paths.identity(dir));
  disk.syncDirectory(dir);
}

function refuseForeignLog(home: DataDir): void {
  const { disk, dir } = home;
  for (const base of listSegments(home)) {
    using file = new SegmentFile(home, base);
    if (file.firstNonZero(base, base + 4096) >= 0)
      throw new FlotillaError('DATA_CORRUPT', `${dir} holds a log but its identity file is missing`);
    disk.remove(paths.segment(dir, base));
  }
}
