import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { zeroChain, chainAt } from '../../src/commitlog/format/batch.ts';
import { batchHeader } from '../../src/commitlog/format/layout.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { singleRecordDraft } from '../../src/commitlog/format/record.ts';
import { dumpLost, findFork, type Fork, type RecoveredLog } from '../../src/commitlog/offline/fork.ts';
import { inspectLog } from '../../src/commitlog/offline/inspect.ts';
import { isResetting, resetDirectory } from '../../src/commitlog/open/reset.ts';
import { QueueFileBuilder } from '../../src/commitlog/queue-files/file-format.ts';
import { messageView } from '../../src/model/message/message-record.ts';
import { toIndex, toTerm } from '../../src/raft/core/types.ts';
import type { BatchInfo } from '../../src/raft/driver/raft-log.ts';
import { systemRandom } from '../../src/runtime/random.ts';
import { message } from '../store/support.ts';
import { draft, LogDriver, logOptions, onDisk, tempDir } from './helpers.ts';
import { openFiles } from './queue-transfer.ts';

const epoch = 1_000_000_000;

type Entry = readonly [id: string, term: number, commit: number];
const shared: readonly Entry[] = [
  ['m1', 1, 0],
  ['m2', 1, 1],
  ['m3', 1, 2],
];

async function written(
  t: ExecutionContext,
  entries: readonly Entry[],
): Promise<{ dir: string; batches: BatchInfo[] }> {
  const dir = tempDir(t);
  const driver = await LogDriver.open(logOptions(dir));
  const batches = entries.map(([id, term, commit]) => {
    driver.term = term;
    return driver.own(singleRecordDraft(message({ id, body: id }), 1000), commit);
  });
  await driver.durable();
  await driver.log.close();
  return { dir, batches };
}

/** Finds the fork of a log that has these entries, and then two of the next epoch. */
async function forkAfter(
  t: ExecutionContext,
  entries: readonly Entry[],
  floorIndex = 0,
): Promise<Fork | undefined> {
  const { batches } = await written(t, [...entries, ['n1', epoch, 2], ['n2', epoch + 1, 2]]);
  const base = batches[floorIndex - 1];
  const log: RecoveredLog = {
    floor:
      base === undefined
        ? { index: toIndex(0), term: toTerm(0), chain: zeroChain, end: 0 }
        : { index: base.index, term: base.term, chain: chainAt(base.data), end: base.offset + base.bytes },
    last: batches.length,
    entryAt(index) {
      const batch = index > floorIndex ? batches[index - 1] : undefined;
      return batch === undefined ? Promise.reject(new Error(`no entry ${index}`)) : Promise.resolve(batch);
    },
  };
  return findFork(log, 0);
}

function lostIn(dir: string, fork: Fork | undefined): string {
  const parts: object[] = [];
  const count = dumpLost(onDisk(dir), { fork }, (part) => parts.push(part));
  const ids = Array.from(JSON.stringify(parts).matchAll(/"messageId":"(\w+)"/g), ([, id]) => id);
  return `${count}: ${ids.join(' ')}`;
}

test('S80 exactly the messages after the fork count as lost', async (t) => {
  const { dir } = await written(t, [...shared, ['m4', 1, 3], ['m5', 2, 4]]);
  t.is(lostIn(dir, await forkAfter(t, shared)), '2: m4 m5');
  t.is(lostIn(dir, await forkAfter(t, shared, 2)), '2: m4 m5', 'with a floor before the fork');
  t.is(lostIn(dir, await forkAfter(t, shared, 3)), '2: m4 m5', 'with a floor at the fork');
  t.is(lostIn(dir, await forkAfter(t, [...shared, ['m4', 1, 3], ['m5', 2, 4], ['m6', 2, 5]])), '0: ');
});

test("S80 a message that replaced the survivor's uncommitted entry is lost too", async (t) => {
  const { dir } = await written(t, [...shared, ['m4', 2, 3], ['m5', 2, 4]]);
  t.is(lostIn(dir, await forkAfter(t, [...shared, ['stale', 1, 3], ['staler', 1, 3]])), '2: m4 m5');
});

test('S80 all messages are saved if retention has deleted the fork', async (t) => {
  const { dir } = await written(t, shared);
  const fork = await forkAfter(t, shared, 4);
  t.is(fork, undefined);
  t.is(lostIn(dir, fork), '3: m1 m2 m3');
});

test("S80 the messages in queue files count as lost if the old site's floor has passed the fork", async (t) => {
  const dir = tempDir(t);
  const driver = await LogDriver.open(logOptions(dir));
  const builder = new QueueFileBuilder({ topic: 'orders', queueId: 0 });
  for (const [at, id] of ['m1', 'm2', 'm3', 'm4'].entries()) {
    const record = message({ id, topic: 'orders', body: id });
    messageView.assign(record, 0, { queueId: 0, queueOffset: at, storeTimestampMs: 1000 });
    // The last message is also in the log, because a peer with a higher floor wrote the file.
    builder.add(driver.own(singleRecordDraft(record, 1000)).offset + batchHeader.bytes, record);
    driver.own(draft(at, 25_000));
  }
  await driver.durable();
  driver.log.setCommit(toIndex(8));
  const [first, boundary] = [(await driver.readAll())[0], driver.log.boundaries().at(-1)];
  if (first === undefined || boundary === undefined) throw new Error('the log has one segment');
  const fork = { common: 1, position: first.bytes, chains: [Buffer.from(chainAt(first.data))], timeMs: 0 };
  t.is((await driver.log.advanceFloor(boundary)).index, toIndex(5));
  await driver.log.close();
  await openFiles(t, dir).write(builder.finish());
  t.is(lostIn(dir, fork), '3: m4 m2 m3');
});

test('S80 an unrelated or damaged log is refused', async (t) => {
  const fork = await forkAfter(t, shared);
  const unrelated = await written(t, [['other', 1, 0], ...shared]);
  t.throws(() => lostIn(unrelated.dir, fork), { code: 'CHANGE_REFUSED', message: /does not descend/ });
  const { dir, batches } = await written(t, [...shared, ['m4', 1, 3], ['m5', 1, 4]]);
  const segment = readFileSync(paths.segment(dir, 0));
  const at = (batches[3]?.offset ?? 0) + 100;
  segment.writeUInt8(segment.readUInt8(at) ^ 1, at);
  writeFileSync(paths.segment(dir, 0), segment);
  t.throws(() => lostIn(dir, fork), { code: 'DATA_CORRUPT', message: /flotilla log dump/ });
});

test('S81 a reset directory has a new disk id and no members, even if the reset was interrupted', async (t) => {
  for (const isInterrupted of [false, true]) {
    const { dir } = await written(t, shared);
    const before = inspectLog(onDisk(dir)).identity;
    writeFileSync(join(dir, 'broker.yaml'), '');
    for (const name of ['queues', 'state', 'consumequeue']) mkdirSync(join(dir, name));
    if (isInterrupted) {
      mkdirSync(join(dir, 'resetting'));
      renameSync(paths.identity(dir), join(dir, 'resetting', 'identity'));
      await t.throwsAsync(LogDriver.open(logOptions(dir)), { message: /identity file is missing/ });
    }
    t.is(isResetting(onDisk(dir)), isInterrupted);
    await resetDirectory(onDisk(dir), systemRandom);
    const { log } = await LogDriver.open(logOptions(dir));
    t.like(log.restored, { last: 0, floor: { config: { version: 0, members: [] } } });
    t.not(log.identity.diskId, before.diskId);
    await log.close();
    const left = ['broker.yaml', 'queues', 'state', 'consumequeue', 'resetting'].filter((name) =>
      existsSync(join(dir, name)),
    );
    t.deepEqual(left, ['broker.yaml']);
  }
});
