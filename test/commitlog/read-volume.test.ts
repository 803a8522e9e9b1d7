import test, { type ExecutionContext } from 'ava';
import { LogReader } from '../../src/commitlog/read/log-reader.ts';
import { SegmentFile, walkSegment } from '../../src/commitlog/read/scan.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import { systemDisk, type Disk } from '../../src/runtime/disk.ts';
import { draft, LogDriver, logOptions, tempDir } from './helpers.ts';

const segmentBytes = 16 << 20;
const entries = 18;
const entryBytes = 600 << 10;

/** Writes a log of large entries, and returns it on a disk that counts the bytes that are read. */
async function largeEntries(t: ExecutionContext) {
  const dir = tempDir(t);
  const driver = await LogDriver.open(logOptions(dir, { segmentBytes }));
  for (let index = 1; index <= entries; index++) driver.own(draft(index, entryBytes));
  await driver.durable();
  await driver.log.close();
  let readBytes = 0;
  function counting<File extends { read(position: number, length: number): unknown }>(file: File): File {
    const read = file.read.bind(file);
    file.read = (position, length) => {
      readBytes += length;
      return read(position, length);
    };
    return file;
  }
  const disk: Disk = {
    ...systemDisk,
    open: (path, mode) => counting(systemDisk.open(path, mode)),
    openAsync: async (path, mode) => counting(await systemDisk.openAsync(path, mode)),
  };
  return { home: { disk, dir }, floor: driver.log.floor, share: () => readBytes / (entries * entryBytes) };
}

test('a scan of the headers skips the records of large entries', async (t) => {
  const { home, floor, share } = await largeEntries(t);
  using file = new SegmentFile(home, 0);
  const walked = walkSegment(file, floor, { segmentBytes, bodies: false }, () => undefined);
  t.like(walked, { last: { index: entries }, damage: undefined });
  t.true(share() < 0.15, `read ${share()} of the log`);
});

test('a sequential read of large entries fetches few bytes twice', async (t) => {
  const { home, share } = await largeEntries(t);
  const reader = new LogReader(home, segmentBytes);
  t.teardown(() => reader.close());
  for (let next = { index: toIndex(1), position: 0 }; next.index <= entries;) {
    const range = { from: next.index, to: toIndex(entries), bytesMax: 4 << 20 };
    const batches = await reader.read(next, range, segmentBytes);
    t.is(batches.length, 6);
    for (const { index, offset, bytes } of batches)
      next = { index: toIndex(index + 1), position: offset + bytes };
  }
  t.true(share() < 1.15, `read ${share()} of the log`);
});
