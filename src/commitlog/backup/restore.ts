import { dirname } from 'node:path';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { recoveredTerm, stepsToOne } from '../../raft/core/membership/recovery.ts';
import { toIndex, toSeq, type GroupConfig, type Member } from '../../raft/core/types.ts';
import { systemClock } from '../../runtime/clock.ts';
import { withFile } from '../../runtime/disk.ts';
import { systemRandom } from '../../runtime/random.ts';
import { CommitLog } from '../commit-log.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { singleRecordDraft } from '../format/record.ts';
import { readIdentity, saveIdentity } from '../open/identity.ts';
import type { DirLock } from '../open/dir-lock.ts';
import { listQueueFiles } from '../offline/queue-files.ts';
import { queueFilePath, queueFolder } from '../queue-files/queue-file.ts';
import { threadWriter } from '../write/log-writer.ts';
import { backupNode, namesIn } from './backup-dir.ts';

/** The first broker of the restored cluster. */
export interface NewBroker {
  readonly cluster: string;
  readonly group: string;
  readonly name: string;
  /** The host:port of the broker's peer port. If undefined, the broker's configuration file provides the address. */
  readonly address?: string | undefined;
}

interface RestoreDeps {
  /** The command record that begins the restored log's new history. */
  readonly firstRecord: Buffer;
  readonly lock: (dir: string) => Promise<DirLock>;
  /** Called after each file is copied, with the total number of bytes copied so far. */
  readonly onCopied: (bytes: number) => void;
}

/**
 * Creates a new broker's data directory from a verified backup. The broker becomes the only member of its broker group. Its Raft
 * term jumps to a new range of terms, called an epoch (R61). The broker's name is written to the identity file last, so that no
 * broker can start on a partially restored directory.
 */
export async function restoreBackup(
  backup: DataDir,
  home: DataDir,
  broker: NewBroker,
  { firstRecord, lock, onCopied }: RestoreDeps,
): Promise<void> {
  const { disk, dir } = home;
  const { format, segmentBytes } = readIdentity(backup);
  disk.makeDirectory(paths.segments(dir));
  const found = namesIn(home).filter((name) => name !== 'commitlog');
  if (found.length > 0 || disk.list(paths.segments(dir)).length > 0)
    throw new FlotillaError('USAGE', `${dir} is not empty; restore into a new directory`);
  copyFiles(backup, home, onCopied);
  const diskId = systemRandom.uuid();
  const identity = { segmentBytes, clusterId: broker.cluster, groupId: broker.group, nodeId: backupNode };
  saveIdentity(home, { ...identity, format, diskId });
  {
    await using log = await CommitLog.open({
      ...identity,
      disk,
      dir,
      clock: systemClock,
      random: systemRandom,
      lock,
      writer: threadWriter,
      initialConfig: { version: 0, members: [] },
      cacheBytes: 1 << 20,
      durability: 'fsync',
    });
    await becomeOnlyMember(
      log,
      { id: broker.name, role: 'voter', diskId, address: broker.address },
      firstRecord,
    );
  }
  saveIdentity(home, { ...readIdentity(home), nodeId: broker.name });
}

function copyFiles(backup: DataDir, home: DataDir, onCopied: (bytes: number) => void): void {
  const { disk } = home;
  let copied = 0;
  const copy = (path: (dir: string) => string): void => {
    disk.copy(path(backup.dir), path(home.dir));
    withFile(disk, path(home.dir), 'write', (file) => {
      file.sync();
      copied += file.size;
    });
    onCopied(copied);
  };
  for (const name of disk.list(paths.segments(backup.dir))) copy((dir) => `${paths.segments(dir)}/${name}`);
  disk.syncDirectory(paths.segments(home.dir));
  const folders = new Set<string>();
  for (const file of listQueueFiles(backup)) {
    const folder = queueFolder(home.dir, file);
    disk.makeDirectory(folder);
    folders.add(folder).add(dirname(folder)).add(paths.queueFiles(home.dir));
    copy((dir) => queueFilePath(dir, file));
  }
  for (const folder of folders) disk.syncDirectory(folder);
  for (const path of [paths.floor, paths.flushMark, paths.hardState]) copy(path);
}

/** Appends `firstRecord`, and the Raft configurations that remove the backed-up members and leave `self` as the only member. */
async function becomeOnlyMember(log: CommitLog, self: Member, firstRecord: Buffer): Promise<void> {
  const { floor, configs, last, terms } = log.restored;
  const before: GroupConfig = configs.at(-1)?.config ?? floor.config;
  const lastTerm = terms.at(-1)?.term ?? floor.term;
  const term = recoveredTerm(lastTerm);
  const existing = before.members.find(({ id }) => id === self.id);
  // A broker with a new name must join the broker group before the old members are removed.
  const steps = stepsToOne(before, { ...self, role: existing?.role ?? 'learner' }, dataFormats.newest);
  const nowMs = systemClock.wallMs();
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
