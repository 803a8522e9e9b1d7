import { CommitLog } from '../../src/commitlog/commit-log.ts';
import { DirLock } from '../../src/commitlog/open/dir-lock.ts';
import { readIdentity } from '../../src/commitlog/open/identity.ts';
import { threadWriter } from '../../src/commitlog/write/log-writer.ts';
import { messageView } from '../../src/model/message/message-record.ts';
import { toIndex, toSeq, toTerm } from '../../src/raft/core/types.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { systemRandom } from '../../src/runtime/random.ts';
import { message } from './support.ts';

const storeTimestampMs = Date.now();

/** A command of a kind that no release knows. */
export const unknownCommand = Buffer.from([7, 0, 0, 0, 2, 1, 250]);

/** Returns a message record for queue 0 of `orders`, whose body is its id. */
export function stored(id: string, queueOffset: number): Buffer {
  const record = message({ id, body: id });
  messageView.assign(record, 0, { queueId: 0, queueOffset, storeTimestampMs });
  return record;
}

/** Opens the log of a stopped broker, or creates one. */
export function openLogIn(dir: string): Promise<CommitLog> {
  const home = { disk: systemDisk, dir };
  const fresh = { clusterId: 'local', groupId: 'g0', nodeId: 'broker-0', segmentBytes: 65_536 };
  return CommitLog.open({
    ...(systemDisk.list(dir).length === 0 ? fresh : readIdentity(home)),
    ...home,
    clock: systemClock,
    random: systemRandom,
    lock: () => DirLock.take(dir),
    writer: threadWriter,
    initialConfig: { version: 0, members: [] },
    cacheBytes: 1 << 20,
    durability: 'fsync',
  });
}

/** Appends entries as a faulty leader would, and returns the first one's index. Equal logs stay equal. */
export async function appendEntries(dir: string, entries: readonly (readonly Buffer[])[]): Promise<number> {
  await using log = await openLogIn(dir);
  const { last, terms } = log.restored;
  const term = terms.at(-1)?.term ?? toTerm(1);
  for (const [i, parts] of entries.entries()) {
    const draft = { parts, recordCount: parts.length, bytes: Buffer.concat(parts).length, storeTimestampMs };
    log.appendOwn(toSeq(i + 1), draft, { index: toIndex(last + 1 + i), term, kind: 'data', commit: last });
  }
  return last + 1;
}
