import type { ArchiveFolder } from '../../commitlog/archive/folder.ts';
import { compareBases, deleteObsolete } from '../../commitlog/archive/obsolete.ts';
import type { ArchiveContext } from './context.ts';

/**
 * Deletes what the newest base before the restore window does not need, also from the histories that were taken over (S78). The
 * window must have passed on the store's clock too, so that one wrong clock cannot shorten it.
 */
export async function deleteExpired(context: ArchiveContext, folder: ArchiveFolder): Promise<void> {
  const { clock, store, log, archives, settings, sabotage, signal } = context;
  const storeNowMs = (await folder.writtenMs('head', signal)) ?? -Infinity;
  const object = (await folder.bases(signal))
    .sort(compareBases)
    .findLast(
      ({ timeMs, modifiedMs }) =>
        Math.min(clock.wallMs() - timeMs, storeNowMs - modifiedMs) >= settings.restoreWindowMs,
    );
  if (object === undefined || (await folder.successor(signal)) !== undefined) return;
  const isSabotaged = sabotage.includes('delete-by-current-state');
  const base = isSabotaged ? { floor: log.floor, ranges: [] } : await folder.readBase(object, signal);
  // The rule already spares what is retained now, but those messages may have no other copy.
  const kept = { position: base.floor.end, ranges: [...base.ranges, ...store.state.archive.ranges()] };
  await deleteObsolete(folder, object, kept, signal);
  for (const history of store.state.archive.histories) {
    if (!history.isOwned || history.id === folder.place.id) continue;
    const earlier = archives.folderOf(history);
    const takenOverMs = (await earlier.writtenMs('superseded', signal)) ?? Infinity;
    if (storeNowMs - takenOverMs >= settings.restoreWindowMs)
      await deleteObsolete(earlier, undefined, kept, signal);
  }
}
