import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { epochOf } from '../../raft/core/membership/recovery.ts';
import { decodeSeedOffer } from '../floor/seed-payload.ts';
import { chainAt, parseBatches } from '../format/batch.ts';
import type { DataDir } from '../format/paths.ts';
import { readIdentity } from '../open/identity.ts';
import type { LogEnd } from '../read/log-facts.ts';
import { BackupDir } from './backup-dir.ts';
import { checkOwner, partBytesMax } from './copy-log.ts';
import type { QueueSource } from './copy-queue-files.ts';
import { loadManifest } from './queue-manifest.ts';

/** Why a broker group's log cannot continue a backup. An `unrelated` log differs, although it was never restored or recovered. */
export type Discontinuity = 'overtaken' | 'new-history' | 'unrelated' | 'damaged';

/** @throws FlotillaError USAGE if the backup belongs to another cluster or broker group */
export async function findDiscontinuity(
  home: DataDir,
  { describe, read }: QueueSource,
): Promise<Discontinuity | undefined> {
  const extent = await describe();
  checkOwner(readIdentity(home), extent);
  const last = lastEntry(home);
  if (last === undefined) return 'damaged';
  const { floor } = decodeSeedOffer(extent.floor);
  const entryAt = async (index: number): Promise<Pick<LogEnd, 'term' | 'chain'>> => {
    if (index === floor.index) return floor;
    const [entry] = parseBatches(await read({ of: 'log', index, bytes: partBytesMax }));
    assert(entry !== undefined, 'a successful read returns at least one entry');
    return { term: entry.term, chain: chainAt(entry.data) };
  };
  if (floor.index > last.index) {
    if (floor.term >= last.term && floor.end >= last.end) return 'overtaken';
  } else if (last.index <= extent.endIndex && (await entryAt(last.index)).chain.equals(last.chain))
    return undefined;
  // Every restore and recovery raises the epoch (R61).
  return epochOf((await entryAt(extent.endIndex)).term) > 0 ? 'new-history' : 'unrelated';
}

/** Returns undefined if the files that describe the backup are damaged. */
function lastEntry(home: DataDir): LogEnd | undefined {
  try {
    using backup = new BackupDir(home);
    loadManifest(home);
    return backup.last;
  } catch (error) {
    if (FlotillaError.is(error, 'DATA_CORRUPT')) return undefined;
    throw error;
  }
}
