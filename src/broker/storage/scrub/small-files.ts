import { isDeepStrictEqual } from 'node:util';
import { paths } from '../../../commitlog/format/paths.ts';
import { floorSlots, flushMarkSlots, hardStateSlots, readSlots } from '../../../commitlog/format/slots.ts';
import { readIdentity, saveIdentity } from '../../../commitlog/open/identity.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { repairFile, type ScrubContext } from './context.ts';

const slotFiles = [
  [paths.hardState, hardStateSlots],
  [paths.flushMark, flushMarkSlots],
  [paths.floor, floorSlots],
] as const;

/** Rewrites the identity, hard state, flush mark and floor from memory if they are damaged, because a restart depends on them. */
export async function scrubSmallFiles(context: ScrubContext): Promise<void> {
  const { disk, dir, log } = context;
  if (!hasIdentity(context))
    await repairFile(context, paths.identity(dir), () => saveIdentity(context, log.identity));
  for (const [pathIn, format] of slotFiles) {
    const path = pathIn(dir);
    const isDamaged = (): boolean => !disk.exists(path) || readSlots(disk, path, format).length < 2;
    // A read can overlap a write of the log writer's thread, so a second read must confirm the damage.
    if (isDamaged() && isDamaged() && !log.floorMoving)
      await repairFile(context, path, () => log.rewriteSlotFiles());
  }
}

function hasIdentity(context: ScrubContext): boolean {
  const { disk, dir, log } = context;
  try {
    return disk.exists(paths.identity(dir)) && isDeepStrictEqual(readIdentity(context), log.identity);
  } catch (error) {
    if (FlotillaError.is(error, 'DATA_CORRUPT', 'CONFIG_INVALID')) return false;
    throw error;
  }
}
