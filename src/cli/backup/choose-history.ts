import type { ArchiveFolder } from '../../commitlog/archive/folder.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { OpenArchive } from './open-archive.ts';

export interface HistoryChoice {
  /** The name of the new cluster. */
  readonly cluster: string;
  readonly sourceCluster?: string | undefined;
  readonly group?: string | undefined;
  readonly history?: string | undefined;
}

/**
 * Returns the history to restore: the newest one that had begun by the time. A history that was taken over counts as older,
 * because its brokers may have kept running.
 * @throws FlotillaError USAGE if the options match none or leave the cluster or broker group open
 */
export async function chooseHistory(
  { folders, url, signal }: OpenArchive,
  { cluster, sourceCluster, group, history }: HistoryChoice,
  atMs = Infinity,
): Promise<ArchiveFolder> {
  const narrow = (
    among: readonly ArchiveFolder[],
    field: 'cluster' | 'group' | 'id',
    option: string,
    wanted: string | undefined,
  ): readonly ArchiveFolder[] => {
    const names = [...new Set(among.map(({ place }) => place[field]))];
    const matching = among.filter(({ place }) => place[field] === (wanted ?? names[0]));
    if (matching.length > 0 && (wanted !== undefined || names.length === 1)) return matching;
    const fault = wanted === undefined ? 'holds several' : `has no "${wanted}"`;
    throw new FlotillaError(
      'USAGE',
      `the archive at ${url} ${fault}; set ${option} to one of: ${names.join(', ')}`,
    );
  };
  const named = history === undefined ? folders : narrow(folders, 'id', '--history', history);
  const ownName = named.some(({ place }) => place.cluster === cluster) ? cluster : undefined;
  const inCluster = narrow(named, 'cluster', '--source-cluster', sourceCluster ?? ownName);
  const chosen = await newestAt(narrow(inCluster, 'group', '--group', group).toReversed(), atMs, signal);
  if (chosen === undefined) throw new FlotillaError('USAGE', `there is no archive at ${url}`);
  return chosen;
}

/** @param candidates the histories of one broker group, newest first */
async function newestAt(
  candidates: readonly ArchiveFolder[],
  atMs: number,
  signal: AbortSignal,
): Promise<ArchiveFolder | undefined> {
  let superseded: ArchiveFolder | undefined;
  let earliest: ArchiveFolder | undefined;
  for (const folder of candidates) {
    const [oldest] = await folder.bases(signal);
    if (oldest !== undefined || earliest === undefined) earliest = folder;
    if (oldest === undefined || oldest.timeMs > atMs) continue;
    if ((await folder.successor(signal)) === undefined) return folder;
    superseded ??= folder;
  }
  // If no history covers the time, the download reports the times that the earliest one covers.
  return superseded ?? earliest;
}
