import { dirname } from 'node:path';
import { dataFormats } from '../../model/data-formats.ts';
import { epochOf, recoveredTerm, stepsToOne } from '../../raft/core/membership/recovery.ts';
import { toIndex, toSeq, type GroupConfig, type Member } from '../../raft/core/types.ts';
import { systemClock } from '../../runtime/clock.ts';
import { withFile } from '../../runtime/disk.ts';
import { systemRandom } from '../../runtime/random.ts';
import { CommitLog } from '../commit-log.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { singleRecordDraft } from '../format/record.ts';
import { backupNode, readIdentity, saveIdentity } from '../open/identity.ts';
import type { CommitLogOptions } from '../open/open-log.ts';
import { listQueueFiles } from '../offline/queue-files.ts';
import { queueFilePath, queueFolder } from '../queue-files/queue-file.ts';
import { threadWriter } from '../write/log-writer.ts';

/** The first broker of the restored cluster. */
export interface NewBroker {
  readonly cluster: string;
  readonly group: string;
  readonly name: string;
  /** The host:port of the broker's peer port. If undefined, the broker's configuration file provides the address. */
  readonly address?: string | undefined;
}

interface RestoreDeps extends Partial<Pick<CommitLogOptions, 'clock' | 'random' | 'writer'>> {
  /** The command record that begins the restored log's new history. */
  readonly firstRecord: Buffer;
  /** An epoch that the restored broker must exceed, because NameServers follow the highest term and old standbys may still run. */
  readonly usedEpoch?: number;
  readonly lock: CommitLogOptions['lock'];
}

/**
 * Turns the copy of a backup into a new broker's data directory. The broker becomes the only member of its broker group. Its Raft
 * term jumps to a new range of terms, called an epoch (R61). The broker's name is written to the identity file last, so that no
 * broker can start on a partially restored directory.
 */
export async function finishRestore(
  home: DataDir,
  broker: NewBroker,
  {
    firstRecord,
    usedEpoch = 0,
    lock,
    clock = systemClock,
    random = systemRandom,
    writer = threadWriter,
  }: RestoreDeps,
): Promise<void> {
  const { format, segmentBytes } = readIdentity(home);
  const diskId = random.uuid();
  const identity = { segmentBytes, clusterId: broker.cluster, groupId: broker.group, nodeId: backupNode };
  saveIdentity(home, { ...identity, format, diskId });
  {
    await using log = await CommitLog.open({
      ...identity,
      disk: home.disk,
      dir: home.dir,
      clock,
      random,
      lock,
      writer,
      initialConfig: { version: 0, members: [] },
      cacheBytes: 1 << 20,
      durability: 'fsync',
    });
    const self: Member = { id: broker.name, role: 'voter', diskId, address: broker.address };
    await becomeOnlyMember(log, self, { firstRecord, usedEpoch }, clock.wallMs());
  }
  saveIdentity(home, { ...readIdentity(home), nodeId: broker.name });
}

/** Copies a whole backup into an empty folder. `onCopied` receives the number of bytes copied so far. */
export function copyBackup(backup: DataDir, home: DataDir, onCopied: (bytes: number) => void): void {
  const { disk } = home;
  let copied = 0;
  const add = (bytes: number): void => onCopied((copied += bytes));
  disk.makeDirectory(paths.segments(home.dir));
  for (const name of disk.list(paths.segments(backup.dir)))
    add(copyFile(backup, home, (dir) => `${paths.segments(dir)}/${name}`));
  disk.syncDirectory(paths.segments(home.dir));
  copyQueueFolders(backup, home, add);
  for (const path of [paths.floor, paths.flushMark, paths.hardState]) add(copyFile(backup, home, path));
  saveIdentity(home, readIdentity(backup));
}

/** Copies all queue files durably. `onFile` receives the size of each. */
export function copyQueueFolders(backup: DataDir, home: DataDir, onFile: (bytes: number) => void): void {
  const folders = new Set<string>();
  for (const file of listQueueFiles(backup)) {
    const folder = queueFolder(home.dir, file);
    home.disk.makeDirectory(folder);
    folders.add(folder).add(dirname(folder)).add(paths.queueFiles(home.dir));
    onFile(copyFile(backup, home, (dir) => queueFilePath(dir, file)));
  }
  for (const folder of folders) home.disk.syncDirectory(folder);
}

/** Returns the file's size. */
function copyFile(backup: DataDir, { disk, dir }: DataDir, path: (dir: string) => string): number {
  disk.copy(path(backup.dir), path(dir));
  return withFile(disk, path(dir), 'write', (file) => {
    file.sync();
    return file.size;
  });
}

/** Appends `firstRecord`, and the Raft configurations that remove the backed-up members and leave `self` as the only member. */
async function becomeOnlyMember(
  log: CommitLog,
  self: Member,
  { firstRecord, usedEpoch }: { readonly firstRecord: Buffer; readonly usedEpoch: number },
  nowMs: number,
): Promise<void> {
  const { floor, configs, last, terms } = log.restored;
  const before: GroupConfig = configs.at(-1)?.config ?? floor.config;
  const lastTerm = terms.at(-1)?.term ?? floor.term;
  const term = recoveredTerm(lastTerm, Math.max(0, usedEpoch - epochOf(lastTerm)));
  const existing = before.members.find(({ id }) => id === self.id);
  // A broker with a new name must join the broker group before the old members are removed.
  const steps = stepsToOne(before, { ...self, role: existing?.role ?? 'learner' }, dataFormats.newest);
  const drafts = [
    singleRecordDraft(firstRecord, nowMs),
    ...steps.map((config) => log.configDraft(config, nowMs)),
  ];
  const written = new Promise<void>((resolve, reject) => {
    log.onWritten = (seq) => {
      if (seq > drafts.length) resolve();
    };
    log.onFailed = reject;
  });
  log.useFormat(dataFormats.newest);
  log.saveHardState(toSeq(1), { term, vote: undefined });
  for (const [at, draft] of drafts.entries())
    log.appendOwn(toSeq(2 + at), draft, {
      index: toIndex(last + 1 + at),
      term,
      kind: at === 0 ? 'data' : 'config',
      commit: last,
    });
  await written;
}
