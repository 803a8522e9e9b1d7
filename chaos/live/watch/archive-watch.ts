import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { basename, join, relative } from 'node:path';
import { z } from 'zod';
import { decodeHead } from '../../../src/commitlog/archive/objects.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { HistoryRecorder } from '../../history/recorder.ts';
import type { Drill, SafePoint } from '../../history/recovery-events.ts';
import { allEnded, waitFor } from '../../host/wait.ts';
import { numberedObjects, type LocalArchive } from '../deployment/local-archive.ts';
import { flotilla } from '../deployment/operator.ts';
import { recoveryMs, type FinalContext } from '../round.ts';
import { filesIn } from './data-files.ts';

const backupStatus = z.array(
  z.object({ cluster: z.string(), group: z.string(), restorable: z.array(z.object({ to: z.string() })) }),
);

export function archiveOf({ deployment: { archive } }: FinalContext): LocalArchive {
  if (archive === undefined) throw new Error('this deployment has no archive');
  return archive;
}

/** Converts a wall-clock time in ms to the history's clock, in ns. */
export function historyTime(recorder: HistoryRecorder, wallMs: number): number {
  return recorder.now() + (wallMs - Date.now()) * 1e6;
}

/** Returns the position up to which objects, each given as its end and its start, cover the log from `from` without a hole. */
export function coveredUntil(objects: readonly (readonly [number, number])[], from: number): number {
  let covered = from;
  for (const [end, start] of objects.toSorted((a, b) => a[1] - b[1]))
    if (start <= covered) covered = Math.max(covered, end);
  return covered;
}

/** Records each broker group's `head` and the log that really exists. Returns the wall-clock time up to which all are complete. */
async function recordHeads(context: FinalContext): Promise<number> {
  return Math.min(...(await allEnded(context.groups.map(async ({ name }) => recordHead(context, name)))));
}

async function recordHead(context: FinalContext, group: string | undefined): Promise<number> {
  const folder = await archiveOf(context).productionFolder(group);
  // In this order, the leader's uploads and deletions cannot look like a hole, because it deletes a base before its log.
  const { last, completeMs } = decodeHead('head', await readFile(join(folder, 'head')));
  const log = await numberedObjects(join(folder, 'log'));
  const from = Math.min(
    last.end,
    ...(await numberedObjects(join(folder, 'bases'))).map(([, position]) => position),
  );
  const until = historyTime(context.recorder, completeMs);
  record(context, { source: 'head', until, position: last.end, covered: coveredUntil(log, from) });
  return completeMs;
}

/** Waits until every `head` reports everything up to a wall-clock time as archived. */
export async function waitUntilArchived(context: FinalContext, wallMs: number): Promise<void> {
  const isArchived = async (): Promise<boolean> => (await recordHeads(context)) >= wallMs;
  await waitFor('the archive to catch up', isArchived, { timeoutMs: recoveryMs, everyMs: 250 });
}

/** Records what `head` and `flotilla backup status` report. Returns the latest restorable wall-clock time. */
export async function recordReports(context: FinalContext): Promise<number> {
  const source = 'backup status';
  const completeMs = await recordHeads(context);
  try {
    const latestMs = await latestRestorable(context);
    record(context, { source, until: historyTime(context.recorder, latestMs) });
    return Math.max(completeMs, latestMs);
  } catch (error) {
    if (!(error instanceof FlotillaError)) throw error;
    record(context, { source }, error.message);
    return completeMs;
  }
}

/** Returns the latest wall-clock time that `flotilla backup status` reports as restorable for every broker group. */
export async function latestRestorable(context: FinalContext): Promise<number> {
  const { url, cluster } = archiveOf(context);
  const histories = backupStatus.parse(JSON.parse(await flotilla('backup', 'status', url, '--json')));
  const latest = context.groups.map(({ name }) => {
    const own = histories.filter((history) => history.cluster === cluster && history.group === name);
    return Math.max(0, ...own.flatMap(({ restorable }) => restorable.map(({ to }) => Date.parse(to))));
  });
  return Math.min(...latest);
}

function record({ recorder }: FinalContext, report: Omit<SafePoint, 'copy'>, err?: string): void {
  recorder.write({
    p: 'harness',
    ph: 'info',
    f: 'safe-point',
    safePoint: { copy: 'archive', ...report },
    err,
  });
}

/** The objects of an archive by key. */
export type ObjectList = ReadonlyMap<string, { readonly digest: string; readonly modifiedMs: number }>;

export async function listObjects(dir: string): Promise<ObjectList> {
  const objects = new Map<string, { digest: string; modifiedMs: number }>();
  for (const path of await filesIn(dir)) {
    if (basename(path).startsWith('.')) continue;
    // The leader may have deleted the object since the listing.
    const found = await Promise.all([readFile(path), stat(path)]).catch(() => undefined);
    if (found === undefined) continue;
    const digest = createHash('sha256').update(found[0]).digest('hex');
    objects.set(relative(dir, path).replaceAll('\\', '/'), { digest, modifiedMs: found[1].mtimeMs });
  }
  return objects;
}

/**
 * Returns the changes to the histories in `before` that their own brokers cannot have made.
 * @param running the cluster that kept running, if any. It uploads objects, rewrites its head, and deletes the objects that were
 * written before `windowStartMs`.
 */
export function foreignChanges(
  before: ObjectList,
  after: ObjectList,
  running?: { readonly cluster: string; readonly windowStartMs: number },
): Drill['changes'] {
  const folders = new Set([...before.keys()].map(folderOf));
  const changes = [...new Set([...before.keys(), ...after.keys()])].flatMap((key) => {
    const [old, now] = [before.get(key), after.get(key)];
    if (old?.digest === now?.digest || !folders.has(folderOf(key))) return [];
    return { key, change: old === undefined ? 'added' : now === undefined ? 'deleted' : 'changed' } as const;
  });
  return changes.filter(({ key, change }) => {
    if (running === undefined || !key.startsWith(`${running.cluster}/`)) return true;
    if (change === 'deleted') return (before.get(key)?.modifiedMs ?? 0) > running.windowStartMs;
    return change === 'added' ? key.endsWith('/superseded') : !/\/(head|wakeup)$/.test(key);
  });
}

/** Returns the `CLUSTER/GROUP/HISTORY` of a key. */
function folderOf(key: string): string {
  return key.split('/', 3).join('/');
}
