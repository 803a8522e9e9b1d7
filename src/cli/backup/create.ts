import { resolve } from 'node:path';
import { runBackup } from '../../commitlog/backup/run-backup.ts';
import { expandHome } from '../../config/home-path.ts';
import { DirLock } from '../../commitlog/open/dir-lock.ts';
import { readIdentity } from '../../commitlog/open/identity.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { LogPart } from '../../model/log-copy.ts';
import { storageError } from '../../runtime/disk-error.ts';
import { openBrokerGroup, type BrokerGroupOptions } from '../cluster/broker-group.ts';
import { note, printObject, type OutputOptions } from '../shared/format.ts';
import { Progress } from '../shared/progress.ts';
import { bytes } from '../shared/table.ts';
import { LogSource } from './log-source.ts';
import { privateDisk } from './private-files.ts';
import { warnIfIncomplete } from './verify-directory.ts';

/** Creates or extends a backup of a broker group. An existing backup continues after its last complete log entry. */
export async function createBackup(path: string, options: BrokerGroupOptions & OutputOptions): Promise<void> {
  if (path.includes('://'))
    throw new FlotillaError(
      'USAGE',
      "`backup create` writes to a directory; to back up to a URL, set the brokers' archive.url",
    );
  const dir = resolve(expandHome(path));
  await copyInto(dir, options).catch((error: unknown) => {
    throw storageError(error, `cannot write the backup to ${dir}`);
  });
}

async function copyInto(dir: string, options: BrokerGroupOptions & OutputOptions): Promise<void> {
  const startedAt = performance.now();
  const home = { disk: privateDisk(), dir };
  await using _ = await DirLock.take(home.dir);
  using group = await openBrokerGroup(options);
  using brokers = await LogSource.open(options, group.name);
  const read = (part: LogPart): Promise<Buffer> => brokers.read(part);
  let [queueBytes, logBytes] = [0, 0];
  const progress = new Progress();
  const source = { describe: () => group.logExtent(), read };
  const { extent, lastIndex } = await runBackup(home, source, {
    onQueueFiles(done, total) {
      queueBytes = total;
      progress.show(() => `copied ${bytes(done)} of ${bytes(total)} of queue files`);
    },
    onLog(done, index, endIndex) {
      logBytes = done;
      progress.show(() => `copied ${bytes(done)}, entry ${index} of ${endIndex}`);
    },
    onRestart: () =>
      note(
        'retention has deleted entries that were not copied yet; starting again at the oldest remaining entry',
      ),
  }).finally(() => progress[Symbol.dispose]());
  warnIfIncomplete(home);
  if (extent.hasArchive === true && readIdentity(home).format < dataFormats.standaloneBackups)
    note(
      'warning: this backup began before data format 8, so it may lack messages that only the archive holds; to include them, finalize the upgrade and back up into a new folder',
    );
  const seconds = Number(((performance.now() - startedAt) / 1000).toFixed(3));
  const { cluster, group: name } = extent;
  const copiedBytes = queueBytes + logBytes;
  printObject(options, { dir: home.dir, cluster, group: name, lastIndex, copiedBytes, seconds }, home.dir);
}
