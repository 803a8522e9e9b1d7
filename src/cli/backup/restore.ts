import { join, resolve } from 'node:path';
import { inlineCommand } from '../../errors/command.ts';
import { namesIn } from '../../commitlog/backup/backup-dir.ts';
import { finishRestore } from '../../commitlog/backup/restore.ts';
import { RestoreJournal } from '../../commitlog/backup/restore-journal.ts';
import type { DataDir } from '../../commitlog/format/paths.ts';
import { discardBlank } from '../../commitlog/offline/blank.ts';
import { DirLock } from '../../commitlog/open/dir-lock.ts';
import { readIdentity } from '../../commitlog/open/identity.ts';
import { expandHome } from '../../config/home-path.ts';
import { isName } from '../../config/keys.ts';
import { formatBytes } from '../../model/unit-syntax.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { storageError } from '../../runtime/disk-error.ts';
import { systemRandom } from '../../runtime/random.ts';
import { newHistoryRecord } from '../../store/begin-history.ts';
import { relaxHeapGrowth } from '../../net/memory/heap.ts';
import { askForName } from '../shared/confirm.ts';
import { note, printObject, type OutputOptions } from '../shared/format.ts';
import { warnOfClientOffsets } from '../shared/new-history.ts';
import { LoggedProgress } from '../shared/progress.ts';
import { timeOf } from '../shared/time.ts';
import { isUrl } from './open-archive.ts';
import { privateDisk } from './private-files.ts';
import {
  archiveSource,
  directorySource,
  type Copied,
  type RestoreSource,
  type SourceOptions,
} from './restore-sources.ts';
import { findRevocations, noteRevocations, revocationFields } from './revocations.ts';

interface RestoreOptions extends OutputOptions, SourceOptions {
  readonly name: string;
  readonly at?: string;
  readonly yes: boolean;
}

const alreadyLocked: AsyncDisposable = { [Symbol.asyncDispose]: () => Promise.resolve() };

export async function restoreBackup(from: string, dataDir: string, options: RestoreOptions): Promise<void> {
  const { cluster, name } = options;
  for (const text of [cluster, name, options.group ?? name])
    if (!isName(text)) throw new FlotillaError('USAGE', `"${text}" is not a valid name`);
  const atMs = timeOf('--at', options.at, Date.now())?.getTime();
  const home = { disk: privateDisk(), dir: resolve(expandHome(dataDir)) };
  const startedAt = performance.now();
  await using source = isUrl(from)
    ? await archiveSource(from, options, atMs)
    : directorySource(from, options, atMs);
  const { group, history } = source;
  if (!options.yes) await confirmRestore(source, options);
  const { lastIndex, storedUntil, warnings } = await restoreInto(home, source, options).catch(
    (error: unknown) => {
      throw storageError(error, `cannot restore into ${home.dir}`);
    },
  );
  const seconds = Number(((performance.now() - startedAt) / 1000).toFixed(3));
  const restored = { dataDir: home.dir, cluster, group, name, ...(history !== undefined && { history }) };
  const revoked = await findRevocations(home, source);
  const listed = revocationFields(revoked, options);
  printObject(options, { ...restored, lastIndex, storedUntil, seconds, ...listed }, home.dir);
  noteRevocations(revoked);
  for (const warning of warnings) note(`warning: ${warning}`);
  warnOfClientOffsets();
  if (cluster === source.cluster)
    note(
      'to return to service, start this broker with its usual configuration, and add the other brokers with `flotilla cluster add`; a standby or other broker that still has its old data replicates nothing until you run `flotilla broker rejoin` on it, and `flotilla cluster health` lists those steps',
    );
  noteNextSteps(home, { ...options, group }, isUrl(from) ? from : undefined);
}

async function confirmRestore(source: RestoreSource, { cluster, takeOver }: RestoreOptions): Promise<void> {
  if (takeOver) {
    note(
      `once the restored broker runs, it stops any broker of "${source.cluster}" that uses the archive, and later deletes that cluster's objects`,
    );
    await askForName('take over the archive', source.cluster);
  } else if (cluster === source.cluster) {
    note('never start the old brokers of this cluster again: the restored broker would override them');
    await askForName('restore under the old name', cluster);
  }
}

/** If it fails, it leaves the folder empty or with a download that the next run resumes. */
async function restoreInto(
  home: DataDir,
  source: RestoreSource,
  { cluster, name, takeOver }: RestoreOptions,
): Promise<Copied> {
  await discardBlank(home);
  const journal = new RestoreJournal(home);
  await using _ = await DirLock.take(home.dir);
  relaxHeapGrowth();
  using progress = new LoggedProgress();
  try {
    const copied = await source.copyTo(home, progress, journal);
    // The remaining steps append to the log, so a download can no longer continue it.
    journal.save(undefined);
    const firstRecord = newHistoryRecord(systemRandom, { takesOver: takeOver, histories: source.histories });
    await finishRestore(
      home,
      { cluster, group: source.group, name },
      { firstRecord, usedEpoch: source.usedEpoch ?? 0, lock: () => Promise.resolve(alreadyLocked) },
    );
    await journal.remove();
    return copied;
  } catch (error) {
    const isMistake = FlotillaError.is(error, 'USAGE') && !journal.wasInterrupted;
    if (journal.point !== undefined && !isMistake)
      note(`${home.dir} keeps what was downloaded; run the command again to resume the restore`);
    else for (const entry of namesIn(home)) await home.disk.removeTree(join(home.dir, entry));
    throw error;
  }
}

function noteNextSteps(
  home: DataDir,
  options: RestoreOptions & { readonly group: string },
  url: string | undefined,
): void {
  const { cluster, group, name, endpoint, region, pathStyle, archiveCredentials, archiveCa } = options;
  const sets = Object.entries({
    'commitLog.segmentBytes': formatBytes(readIdentity(home).segmentBytes),
    'archive.url': options.takeOver ? url : undefined,
    'archive.endpoint': endpoint,
    'archive.region': region,
    'archive.pathStyle': pathStyle,
    'archive.credentialsFile': archiveCredentials,
    'archive.caFile': archiveCa,
  }).flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`));
  const member = `${name}=127.0.0.1:10912,127.0.0.1:10911`;
  const flags = { cluster, group, name, 'data-dir': home.dir, set: sets, member };
  const purpose = options.takeOver ? 'take the archive over from' : 'test the restored broker on';
  note(
    `to ${purpose} this machine without a configuration file, run ${inlineCommand`flotilla broker start ${flags}`}`,
  );
  note(
    "to run it on another machine, put these values and that machine's addresses in the configuration file",
  );
  note(
    'that command enables neither authentication nor TLS; if you enable authentication, auth.secretsKeyFile must contain the key of the original cluster',
  );
  if (url !== undefined)
    note('the broker reads older messages from the archive, so it needs the same access to it');
}
