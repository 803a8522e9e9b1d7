import test, { type ExecutionContext } from 'ava';
import { ArchivedFiles } from '../../src/commitlog/archive/archived-files.ts';
import { downloadArchive } from '../../src/commitlog/archive/download.ts';
import { EvictedFiles } from '../../src/commitlog/archive/evicted-files.ts';
import { ArchiveFolder, listHistories } from '../../src/commitlog/archive/folder.ts';
import { endOf } from '../../src/commitlog/archive/log-chain.ts';
import { deleteObsolete } from '../../src/commitlog/archive/obsolete.ts';
import { surveyHistory } from '../../src/commitlog/archive/survey.ts';
import { verifyHistory } from '../../src/commitlog/archive/verify.ts';
import { cutBackup } from '../../src/commitlog/backup/cut-backup.ts';
import { RestoreJournal } from '../../src/commitlog/backup/restore-journal.ts';
import { verifyLog } from '../../src/commitlog/offline/verify.ts';
import { QueueFileBuilder } from '../../src/commitlog/queue-files/file-format.ts';
import { RemoteFiles } from '../../src/commitlog/queue-transfer/remote-files.ts';
import { serveQueueFiles } from '../../src/commitlog/queue-transfer/serve.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { ArchivedRange } from '../../src/model/backup/archive.ts';
import { messageView } from '../../src/model/message/message-record.ts';
import { objectStores } from '../../src/object-store/open.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import type { BatchInfo } from '../../src/raft/driver/raft-log.ts';
import { systemDisk, type Disk } from '../../src/runtime/disk.ts';
import { message } from '../store/support.ts';
import { draft, LogDriver, logOptions, onDisk, tempDir } from './helpers.ts';
import { openFiles } from './queue-transfer.ts';

const { signal } = new AbortController();
const history = { cluster: 'prod', group: 'g0', id: 'first', url: '', isOwned: true };
const queue = { topic: '%DLQ%a.b', queueId: 0 };
const entries = 40;

/** An archive whose entry `n` was stored at the time `n` seconds. `scale` multiplies the sizes of entries and segments. */
async function open(t: ExecutionContext, timeOf = (index: number): number => index * 1000, scale = 1) {
  const store = objectStores({})(`file://${tempDir(t)}`);
  t.teardown(() => store[Symbol.asyncDispose]());
  const folder = new ArchiveFolder(store, history);
  const driver = await LogDriver.open(logOptions(tempDir(t), { segmentBytes: scale * 64 * 1024 }));
  for (let index = 1; index <= entries; index++)
    driver.own({ ...draft(index, scale * 5000), storeTimestampMs: timeOf(index) });
  await driver.durable();
  const batches: BatchInfo[] = [];
  while (batches.length < entries)
    batches.push(...(await driver.log.read(toIndex(batches.length + 1), toIndex(entries), 1 << 20)));
  const { floor, identity } = driver.log;
  await driver.log.close();
  const { segmentBytes, format } = identity;
  const end = (index: number) => {
    const batch = batches[index - 1];
    return batch === undefined ? floor : endOf(batch);
  };
  const base = { floor, state: Buffer.alloc(0), segmentBytes, format, validIndex: 2, ranges: [] };
  await folder.writeBase(base, 2000, signal);
  return {
    folder,
    base,
    end,
    segmentStart: batches.findIndex(({ offset }) => offset === segmentBytes),
    head: (index: number, completeMs = index * 1000) =>
      folder.writeHead({ last: end(index), completeMs, segmentBytes }, signal),
    /** Uploads the entries after `after`, up to `last`, and returns the object's key. */
    async upload(after: number, last: number, start = end(after).end): Promise<string> {
      const key = folder.logKey({ start, end: end(last).end });
      await store.put(key, Buffer.concat(batches.slice(after, last).map(({ data }) => data)), signal);
      return key;
    },
    async restore(atMs?: number) {
      const home = onDisk(tempDir(t));
      const result = await downloadArchive(folder, home, { atMs, signal });
      const report = verifyLog(home);
      t.deepEqual([report.damaged, report.last], [false, end(result.lastIndex)]);
      return { home, ...result };
    },
    verify: () => verifyHistory(folder, { signal, folderOf: () => folder, onBytes: () => undefined }),
  };
}

/** Uploads the messages at the offsets [from, to). A message's position is ten times its offset. */
async function uploadMessages(folder: ArchiveFolder, from: number, to: number): Promise<string> {
  const builder = new QueueFileBuilder(queue);
  for (let queueOffset = from; queueOffset < to; queueOffset++) {
    const record = message({ id: `m${queueOffset}` });
    messageView.assign(record, 0, { queueId: 0, queueOffset, storeTimestampMs: 1 });
    builder.add(10 * queueOffset, record);
  }
  const { file, parts } = builder.finish();
  const key = folder.queuePrefix(queue) + file.name;
  await folder.store.put(key, Buffer.concat(parts), signal);
  return key;
}

test('S77 a restore ends at the requested time, although the objects overlap', async (t) => {
  const archive = await open(t);
  for (const [after, last] of [
    [0, 10],
    [0, 4],
    [14, 18],
    [8, 25],
    [25, 40],
  ] as const)
    await archive.upload(after, last);
  await archive.head(25);
  for (const index of [2, 10, 11, 24, 40]) t.like(await archive.restore(index * 1000), { lastIndex: index });
  t.like(await archive.restore(), { lastIndex: 40, storedMs: 40_000, warnings: [] });
  t.like(await surveyHistory(archive.folder, signal), {
    periods: [{ fromMs: 2000, toMs: 40_000 }],
    problems: [],
  });
  t.deepEqual(await archive.verify(), []);
});

test('a time outside the window is refused, and an idle broker group extends the window', async (t) => {
  const archive = await open(t);
  await archive.upload(0, 10);
  await archive.head(10, 60_000);
  t.like(await archive.restore(60_000), { lastIndex: 10 });
  for (const atMs of [1999, 60_001])
    await t.throwsAsync(archive.restore(atMs), {
      code: 'USAGE',
      message: /00:00:02.000Z to 1970-01-01T00:01:00.000Z/,
    });
});

test('S77 a missing or damaged object is reported by its name, and earlier times remain restorable', async (t) => {
  const archive = await open(t);
  const { folder } = archive;
  const keys = [await archive.upload(0, 10), await archive.upload(10, 20), await archive.upload(20, 30)];
  await archive.head(30);
  for (const [at, key] of keys.entries()) {
    const named = { code: 'DATA_CORRUPT', message: new RegExp(key) };
    const data = await folder.read(key, signal);
    data[data.length >> 1] = (data[data.length >> 1] ?? 0) ^ 1;
    await folder.store.put(key, data, signal);
    await t.throwsAsync(archive.restore(), named);
    t.regex((await archive.verify()).join(), named.message);
    await folder.store.delete(key, signal);
    await t.throwsAsync(archive.restore(), named);
    t.regex((await surveyHistory(folder, signal)).problems.join(), named.message);
    if (at > 0) t.like(await archive.restore(at * 10_000), { lastIndex: at * 10 });
    await archive.upload(at * 10, at * 10 + 10);
  }
});

test('an upload that never finished ends the restore with a warning', async (t) => {
  const archive = await open(t);
  await archive.upload(0, 10);
  await archive.upload(20, 30);
  await archive.head(5);
  const { lastIndex, warnings } = await archive.restore();
  t.is(lastIndex, 10);
  t.regex(warnings.join(), /was never uploaded/);
  t.like(await surveyHistory(archive.folder, signal), {
    periods: [{ fromMs: 2000, toMs: 10_000 }],
    problems: [],
  });
});

test('a gap is not damage, and its times are refused', async (t) => {
  const archive = await open(t);
  await archive.upload(0, 5);
  await archive.upload(7, 9);
  await archive.folder.writeGap({ start: archive.end(5).end, end: archive.base.segmentBytes }, signal);
  await archive.upload(archive.segmentStart, 40, archive.base.segmentBytes);
  await archive.head(40);
  t.like(await surveyHistory(archive.folder, signal), {
    periods: [{ fromMs: 2000, toMs: 5000 }],
    problems: [],
  });
  await t.throwsAsync(archive.restore(6000), { code: 'USAGE' });
});

test('a restore of the latest state warns that it stops before a gap, even if no object follows the gap', async (t) => {
  const archive = await open(t);
  await archive.upload(0, 5);
  await archive.head(5);
  t.deepEqual((await archive.restore()).warnings, []);
  await archive.folder.writeGap({ start: archive.end(5).end, end: archive.base.segmentBytes }, signal);
  const warning = /^the restore stops at entry 5, before a gap in the archive, and lacks all later writes/;
  t.regex((await archive.restore()).warnings.join(), warning);
  await archive.upload(archive.segmentStart, 40, archive.base.segmentBytes);
  await archive.head(40);
  t.regex((await archive.restore()).warnings.join(), warning);
});

test('entries from a clock that was ahead do not end a restore to a later time', async (t) => {
  const nowMs = Date.now();
  const archive = await open(t, (index) => nowMs + (index === 5 ? 86_400_000 : index * 20_000));
  await archive.upload(0, 40);
  const { lastIndex, warnings } = await archive.restore(nowMs + 30 * 20_000);
  t.is(lastIndex, 30);
  t.regex(warnings.join(), /a clock was wrong/);
});

test("a restore ends at the requested time although the store's clock is a day behind", async (t) => {
  const startMs = Date.now() + 86_400_000;
  const archive = await open(t, (index) => startMs + index * 1000);
  await archive.folder.writeBase(archive.base, startMs + 2000, signal);
  await archive.upload(0, 40);
  t.like(await archive.restore(startMs + 30_000), { lastIndex: 30, warnings: [] });
});

test('a backup directory can be cut at a time that it covers', async (t) => {
  const archive = await open(t);
  await archive.upload(0, 40);
  const { home: backup } = await archive.restore();
  const cut = (atMs: number, home = onDisk(tempDir(t))) => ({
    home,
    ...cutBackup(backup, home, atMs, () => undefined),
  });
  const { home, lastIndex } = cut(30_500);
  t.deepEqual([lastIndex, verifyLog(home).last], [30, archive.end(30)]);
  for (const atMs of [999, 40_001]) t.throws(() => cut(atMs), { code: 'USAGE', message: /restorable times/ });
});

test('S78 deletion keeps the log from the base on, its messages, and all newer messages', async (t) => {
  const archive = await open(t);
  const { folder } = archive;
  const log = [await archive.upload(0, 5), await archive.upload(5, 40)];
  const messages = [];
  for (let from = 0; from < 40; from += 10) messages.push(await uploadMessages(folder, from, from + 10));
  const position = archive.base.segmentBytes;
  await folder.writeBase(
    { ...archive.base, floor: { ...archive.base.floor, end: position } },
    30_000,
    signal,
  );
  const [, base] = await folder.bases(signal);
  assert(base !== undefined, 'there are two bases');
  const keys = async (): Promise<string[]> =>
    (await folder.store.list({ prefix: '', limit: 100 }, signal)).map(({ key }) => key);
  await deleteObsolete(folder, base, { position, ranges: [{ history, ...queue, from: 15, to: 40 }] }, signal);
  t.deepEqual(await keys(), [base.key, log[1], ...messages.slice(1)]);
  // The queue had no retained message below a floor at the position of offset 35.
  await deleteObsolete(folder, undefined, { position: 350, ranges: [] }, signal);
  t.deepEqual(await keys(), messages.slice(3));
});

test('S78 of two bases at one position, only the later one makes the other obsolete', async (t) => {
  const { folder, base } = await open(t);
  await folder.writeBase(base, 3000, signal);
  const [earlier, later] = await folder.bases(signal);
  await deleteObsolete(folder, earlier, { position: 0, ranges: [] }, signal);
  t.deepEqual(await folder.bases(signal), [earlier, later]);
  await deleteObsolete(folder, later, { position: 0, ranges: [] }, signal);
  t.deepEqual(await folder.bases(signal), [later]);
});

test('a read stops at the end of its range, and names what is missing or damaged', async (t) => {
  const { folder } = await open(t);
  const range: ArchivedRange = { history, ...queue, from: 0, to: 25 };
  const first = await uploadMessages(folder, 0, 10);
  await uploadMessages(folder, 20, 30);
  await folder.store.put(first, (await folder.read(first, signal)).fill(7, 100, 110), signal);
  const files = new ArchivedFiles({ signal, rangeAt: () => range, folderOf: () => folder });
  const units = await files.read(range, 22, 100);
  t.deepEqual([units.count, units.recordOffset(0)], [3, 220]);
  await t.throwsAsync(async () => files.read(range, 12, 1), {
    code: 'DATA_CORRUPT',
    message: /offsets 12 to 19 in queue 0/,
  });
  await t.throwsAsync(async () => files.read(range, 0, 1), {
    code: 'DATA_CORRUPT',
    message: new RegExp(first),
  });
});

test('histories are found among other objects', async (t) => {
  const { folder } = await open(t);
  for (const key of ['.doctor/x', 'prod/g0/first-b/head', 'prod/g1/first/head', 'prod/notes', 'z/y/x/w/v'])
    await folder.store.put(key, Buffer.from('x'), signal);
  t.deepEqual((await listHistories(folder.store, signal)).map(({ prefix }) => prefix).sort(), [
    'prod/g0/first-b/',
    'prod/g0/first/',
    'prod/g1/first/',
  ]);
});

test('a probe does not hide a history that holds only queue files', async (t) => {
  const { folder } = await open(t);
  const earlier = new ArchiveFolder(folder.store, { cluster: 'prod', group: 'g1', id: 'earlier' });
  await folder.store.put(`${earlier.prefix}queues/x`, Buffer.from('x'), signal);
  await earlier.writeProbe('token', signal);
  t.like(await listHistories(folder.store, signal, 'prod/g1/'), [{ prefix: earlier.prefix }]);
});

test('a restore fails if a background sync fails, although the final sync would succeed', async (t) => {
  const archive = await open(t, undefined, 200);
  await archive.upload(0, entries / 2);
  await archive.upload(entries / 2, entries);
  await archive.head(entries);
  t.like(await archive.restore(), { lastIndex: entries });
  const failure = new Error('EIO');
  for (const failing of [1, 2]) {
    let syncs = 0;
    const sync = (): Promise<void> => (++syncs === failing ? Promise.reject(failure) : Promise.resolve());
    const disk: Disk = {
      ...systemDisk,
      openAsync: async (path, mode) => Object.assign(await systemDisk.openAsync(path, mode), { sync }),
    };
    await t.throwsAsync(downloadArchive(archive.folder, { disk, dir: tempDir(t) }, { signal }), {
      is: failure,
    });
  }
});

test('an interrupted download resumes, unless it has passed the requested time', async (t) => {
  const archive = await open(t);
  const { folder } = archive;
  const first = await archive.upload(0, 20);
  await archive.head(40);
  const home = onDisk(tempDir(t));
  const download = (atMs?: number) =>
    downloadArchive(folder, home, { atMs, signal, journal: new RestoreJournal(home) });
  await folder.store.put(await archive.upload(20, 40), Buffer.from('damaged'), signal);
  await t.throwsAsync(download(), { code: 'DATA_CORRUPT' });

  await archive.upload(20, 40);
  await folder.store.delete(first, signal);
  t.like(await download(), { lastIndex: 40, storedMs: 40_000 }, 'the first object is not read again');
  t.like(await download(), { lastIndex: 40, storedMs: 40_000 });
  t.like(verifyLog(home), { damaged: false, last: archive.end(40) });

  await archive.upload(0, 20);
  t.like(await download(10_000), { lastIndex: 10 });
  t.like(verifyLog(home), { damaged: false, last: archive.end(10) });
});

test('an object is read again if a response was damaged', async (t) => {
  const archive = await open(t);
  const { store } = archive.folder;
  const damaged = new Set([await archive.upload(0, 40)]);
  const get = store.get.bind(store);
  store.get = async (key) => (await get(key, signal))?.subarray(0, damaged.delete(key) ? 100 : undefined);
  t.like(await archive.restore(), { lastIndex: 40 });
  t.is(damaged.size, 0);
});

test('a backup receives evicted files between local ones, up to the end of the archived range', async (t) => {
  const { folder } = await open(t);
  const range: ArchivedRange = { history, ...queue, from: 0, to: 499 };
  const [files, backup] = [openFiles(t), openFiles(t)];
  const keys = await Promise.all(
    Array.from({ length: 250 }, (_, at) => uploadMessages(folder, 2 * at, 2 * at + 2)),
  );
  // The gaps between the local files exceed a page, and so do the files in the last gap.
  for await (const file of folder.queueObjects(signal)) {
    if (file.start >= 80 || file.start % 4 === 0) continue;
    await files.write({ file, parts: [await folder.read(file.key, signal)] });
    await folder.store.delete(file.key, signal);
  }
  await files.sync();
  const further = new EvictedFiles({
    signal,
    ranges: () => [range],
    rangeAt: () => range,
    folderOf: () => folder,
  });
  const remote = new RemoteFiles((query) =>
    serveQueueFiles({ files, further, floor: 0, isComplete: true }, { query, bytes: 200 }),
  );
  t.like(await remote.download(backup, { list: () => remote.listAll(), onProgress: () => undefined }), {
    isComplete: true,
  });
  t.deepEqual(backup.missing(queue.topic, 0, 0, 500), [{ from: 499, to: 500 }]);
  await folder.store.delete(keys[100] ?? '', signal);
  t.like(await remote.listAll(), { isComplete: false });
});
