import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { positionName } from '../../src/commitlog/format/bytes.ts';
import { bucketHashes, IndexBlock } from '../../src/commitlog/message-index/index-block.ts';
import { IndexFiles } from '../../src/commitlog/message-index/index-files.ts';
import { writtenBlocks } from '../../src/commitlog/message-index/written-block.ts';
import { systemDisk, type Disk } from '../../src/runtime/disk.ts';
import { onDisk, tempDir } from './helpers.ts';

const segmentBytes = 160_000;
const base = segmentBytes;
const name = positionName(base);
const { signal } = new AbortController();
const spread = (place: number): number => Math.imul(place % 50_000, 0x9e37_79b1) >>> 0;
const sevens = {
  positions: [7, 50_007, 100_007, 150_007].map((place) => base + place),
  to: base + segmentBytes,
};

/** Returns a block with one entry for each position. */
function blockOf(from: number, to: number, hashOf = spread): IndexBlock {
  const block = new IndexBlock(base, base + from);
  for (let place = from; place < to; place++) block.add(hashOf(place), base + place);
  block.to = base + to;
  return block;
}

/** Indexes a segment in eight blocks. */
async function indexed(t: ExecutionContext, hashOf = spread, disk = systemDisk) {
  const dir = tempDir(t);
  const files = new IndexFiles({ disk, dir }, segmentBytes);
  t.teardown(() => files.close());
  for (let from = 0; from < segmentBytes; from += 20_000) {
    t.is(await files.merge(base, signal), 'unchanged', 'an incomplete file is not merged');
    await files.append(blockOf(from, from + 20_000, hashOf), await files.written(base));
  }
  const folder = join(dir, 'messageindex');
  return { files, dir, folder, path: join(folder, name) };
}

test('a merged file equals one block that was built at once', async (t) => {
  const { files, path } = await indexed(t);
  t.is(await files.merge(base, signal), 'merged');
  t.true(readFileSync(path).equals(blockOf(0, segmentBytes).encode()));
  t.deepEqual(await files.find([spread(7)], base), sevens);
  t.is(await files.merge(base, signal), 'unchanged');
});

test('a frequent key limits how many blocks are merged', async (t) => {
  const { files, dir } = await indexed(t, (place) => (place % 4 === 0 ? 1 : spread(place)));
  await files.merge(base, signal);
  t.deepEqual(
    [...writtenBlocks(onDisk(dir), base)].map(({ to }) => to - base),
    [60_000, 120_000, 160_000],
  );
  t.deepEqual(await files.find([spread(7)], base), sevens);
  t.is(await files.merge(base, signal), 'unchanged');
});

test('a large result from a merged block is returned in parts', async (t) => {
  const hashes = bucketHashes.slice(0, 16);
  const { files } = await indexed(t, (place) => hashes[place % 16] ?? 0);
  await files.merge(base, signal);
  for (let from = base; from < base + segmentBytes;) {
    const { positions = [], to = Infinity } = (await files.find(hashes, from)) ?? {};
    t.deepEqual([positions[0], positions.at(-1), positions.length], [from, to - 1, to - from]);
    t.true(positions.length <= 65_536);
    from = to;
  }
});

test('a lookup starts over if a merge replaces its file', async (t) => {
  const lookups: Promise<unknown>[] = [];
  const disk: Disk = {
    ...systemDisk,
    rename(from, to) {
      lookups.push(files.find([spread(7)], base));
      systemDisk.rename(from, to);
    },
  };
  const { files } = await indexed(t, spread, disk);
  await files.merge(base, signal);
  t.deepEqual(await Promise.all(lookups), [sevens]);
});

test('a merge deletes a damaged file instead of giving it new checksums', async (t) => {
  const { files, folder, path } = await indexed(t);
  writeFileSync(path, readFileSync(path).fill(0xa5, 10_000, 10_008));
  t.is(await files.merge(base, signal), 'damaged');
  t.deepEqual(readdirSync(folder), []);
});

test('an interrupted merge leaves only the old file', async (t) => {
  const { files, dir, folder } = await indexed(t);
  await t.throwsAsync(files.merge(base, AbortSignal.abort(new Error('stopped'))), { message: 'stopped' });
  t.deepEqual(readdirSync(folder), [name]);
  writeFileSync(join(folder, 'merging'), 'left by a crash');
  await new IndexFiles(onDisk(dir), segmentBytes).close();
  t.deepEqual(readdirSync(folder), [name]);
  t.deepEqual(await files.find([spread(7)], base), sevens);
});
