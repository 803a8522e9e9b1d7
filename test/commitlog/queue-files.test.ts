import { renameSync, writeFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { Stream } from '../../chaos/sim/choices.ts';
import { redundantFiles } from '../../src/broker/storage/queue-files/compaction.ts';
import {
  checkedBlocks,
  decodeTable,
  QueueFileBuilder,
  queueFileBytesMax,
  tableBytesMax,
  type EncodedFile,
} from '../../src/commitlog/queue-files/file-format.ts';
import { QueueFileReader } from '../../src/commitlog/queue-files/file-reader.ts';
import {
  parseQueueFile,
  queueFileName,
  queueFilePath,
  uncovered,
  type QueueFile,
} from '../../src/commitlog/queue-files/queue-file.ts';
import { QueueFiles } from '../../src/commitlog/queue-files/queue-files.ts';
import { messageView } from '../../src/model/message/message-record.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { message } from '../store/support.ts';
import { within } from '../support/wait.ts';
import { tempDir } from './helpers.ts';

const queue = { topic: '%DLQ%billing', queueId: 3 };

function recordAt(queueOffset: number, bytes: number): Buffer {
  const record = message({ id: `m${queueOffset}`, topic: queue.topic, body: 'x'.repeat(bytes) });
  messageView.assign(record, 0, {
    queueId: queue.queueId,
    queueOffset,
    storeTimestampMs: 1000 + queueOffset,
  });
  return record;
}

function encoded(start: number, end: number, bytes = 10): EncodedFile {
  const builder = new QueueFileBuilder(queue);
  for (let offset = start; offset < end; offset++) builder.add(2 ** 40 + offset, recordAt(offset, bytes));
  return builder.finish();
}

async function open(
  t: ExecutionContext,
  ...written: EncodedFile[]
): Promise<{ dir: string; files: QueueFiles }> {
  const dir = tempDir(t);
  await using writer = new QueueFiles({ disk: systemDisk, dir });
  for (const file of written) await writer.write(file);
  const files = new QueueFiles({ disk: systemDisk, dir });
  t.teardown(() => files[Symbol.asyncDispose]());
  return { dir, files };
}

test('the name and header of a queue file are stable, and every changed or missing byte is detected', (t) => {
  const { file, parts } = encoded(7, 9);
  const content = Buffer.concat(parts);
  t.is(file.name, '00000000000000000009-00000000000000000007-00000000000000001008');
  t.is(parts[0]?.toString('hex'), '464c5131eee24013010000000800000000010000090000000000000006010000b4303503');
  t.deepEqual(parseQueueFile(queue, file.name), file);
  t.is(parseQueueFile(queue, `../${file.name}`), undefined);
  t.throws(() => checkedBlocks({ ...file, queueId: 4 }, content), { code: 'DATA_CORRUPT' });
  for (const [at, byte] of content.entries()) {
    t.throws(() => checkedBlocks(file, Buffer.from(content.with(at, byte ^ 0x80))), { code: 'DATA_CORRUPT' });
    t.throws(() => checkedBlocks(file, content.subarray(0, at)), { code: 'DATA_CORRUPT' });
  }
});

test('a file ends at a gap in the offsets and at 8 MiB', (t) => {
  const builder = new QueueFileBuilder(queue);
  builder.add(0, recordAt(0, 10));
  t.false(builder.accepts(recordAt(2, 10)));
  for (let offset = 1; builder.accepts(recordAt(offset, 16_300)); offset++)
    builder.add(offset, recordAt(offset, 16_300));
  const { file, parts } = builder.finish();
  t.true(Buffer.concat(parts).length <= queueFileBytesMax);
  t.is(decodeTable(file, Buffer.concat(parts, tableBytesMax)).blocks.at(-1)?.end, file.end);
});

test('S32 gaps are exact for overlapping files, and deleting the redundant files opens none', (t) => {
  const random = new Stream(1);
  for (let round = 0; round < 300; round++) {
    const files = Array.from({ length: random.below(7) }, (): QueueFile => {
      const start = random.below(20);
      const range = { start, end: start + random.between(1, 10), timeMs: 0 };
      return { ...queue, ...range, name: queueFileName(range) };
    }).toSorted((a, b) => a.name.localeCompare(b.name));
    const range = { from: random.below(15), to: random.between(15, 32) };
    const gaps = uncovered(files, range);
    const offsetsOf = ({ from, to }: typeof range): number[] =>
      Array.from({ length: to - from }, (_, i) => from + i);
    t.deepEqual(
      gaps.flatMap(offsetsOf),
      offsetsOf(range).filter((at) => !files.some(({ start, end }) => start <= at && at < end)),
    );
    const redundant = redundantFiles(files, [], range.from);
    t.deepEqual(
      uncovered(
        files.filter((file) => !redundant.includes(file)),
        range,
      ),
      gaps,
    );
  }
});

test('a damaged file is reported once and serves its intact blocks until a verified copy replaces it', async (t) => {
  const { file, parts } = encoded(0, 20, 16_000);
  const { dir, files } = await open(t, { file, parts });
  const damaged = Buffer.concat(parts).fill(0, 5000, 5001);
  writeFileSync(queueFilePath(dir, file), damaged);
  const reported: string[] = [];
  files.onDamaged = ({ name }) => void reported.push(name);
  const reader = new QueueFileReader(files);
  await t.throwsAsync(async () => reader.read(queue, 0, 1), {
    code: 'DATA_CORRUPT',
    message: /offsets 0 to 8/,
  });
  t.false(await files.verify(file));
  t.deepEqual([reported, files.missing(queue.topic, 3, 0, 20)], [[file.name], [{ from: 0, to: 20 }]]);
  t.deepEqual((await reader.read(queue, 19, 1)).record(0), recordAt(19, 16_000));
  await t.throwsAsync(files.install(file, damaged), { code: 'DATA_CORRUPT' });
  await files.install(file, Buffer.concat(parts));
  t.deepEqual([files.missing(queue.topic, 3, 0, 20), files.totalBytes], [[], damaged.length]);
  t.deepEqual((await reader.read(queue, 0, 1)).record(0), recordAt(0, 16_000));
  renameSync(queueFilePath(dir, file), `${dir}/moved`);
  t.false(await files.verify(file));
});

test('a read falls back to an overlapping file', async (t) => {
  const small = encoded(0, 2);
  const { dir, files } = await open(t, small, encoded(0, 5));
  writeFileSync(queueFilePath(dir, small.file), '');
  t.is((await new QueueFileReader(files).read(queue, 1, 10)).count, 4);
});

test('a sequential read prefetches across file ends, and a single read loads one block', async (t) => {
  const { files } = await open(t, encoded(0, 2), encoded(2, 4), encoded(4, 6));
  const reader = new QueueFileReader(files);
  await reader.read(queue, 0, 1);
  const oneBlock = reader.cachedBytes;
  t.false(reader.read(queue, 0, 32) instanceof Promise);
  await within(10_000, () => reader.cachedBytes === 3 * oneBlock, 'the next two files are prefetched');
});

test('concurrent readers all advance through a cache that is too small for them', async (t) => {
  const { files } = await open(t, encoded(0, 100, 16_000));
  const reader = new QueueFileReader(files, { cacheBytes: 500_000 });
  const scans = [0, 20, 40, 60, 80].map(async (start) => {
    for (let offset = start; offset < 100;) {
      const units = await reader.read(queue, offset, 4);
      t.is(units.recordOffset(0), 2 ** 40 + offset);
      t.true(reader.cachedBytes <= 500_000);
      offset += units.count;
    }
  });
  await Promise.all(scans);
});
