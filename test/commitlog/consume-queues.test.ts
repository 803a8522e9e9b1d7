import { deepStrictEqual } from 'node:assert';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { QueueUnits } from '../../src/store/sources.ts';
import { ConsumeQueues } from '../../src/commitlog/queues/consume-queues.ts';
import { systemDisk, type Disk } from '../../src/runtime/disk.ts';
import { systemRandom } from '../../src/runtime/random.ts';
import { onDisk, tempDir } from './helpers.ts';
import { SimMachine } from './sim-machine.ts';
import { messageRecord, messageView } from '../../src/model/message/message-record.ts';
import { dataFormats } from '../../src/model/data-formats.ts';

const small = { random: systemRandom, unitsPerFile: 100, format: (): number => dataFormats.queueChecksums };
const tag = Buffer.from('tagtagta');

function message(queueOffset: number, bytes: number): Buffer {
  const record = Buffer.alloc(bytes);
  record.writeUInt32LE(bytes, messageRecord.bytes);
  tag.copy(record, messageRecord.tagHash);
  messageView.assign(record, 0, { queueId: 1, queueOffset, storeTimestampMs: 0 });
  return record;
}

function fill(queues: ConsumeQueues, topic: string, from: number, to: number): void {
  for (let i = from; i < to; i++) queues.append(topic, i * 1000, message(i, 200 + (i % 7)), 0);
}

async function readAll(queues: ConsumeQueues, topic: string, from = 0): Promise<number[]> {
  const offsets: number[] = [];
  for (let at = from; at < queues.maxOffset(topic, 1);) {
    const units: QueueUnits = await queues.read(topic, 1, at, 37);
    if (units.count === 0) throw new Error(`no units at ${at}`);
    for (let i = 0; i < units.count; i++) {
      offsets.push(units.recordOffset(i));
      if (
        units.recordBytes(i) !== 200 + ((at + i) % 7) ||
        units.tagHash(i)?.equals(tag.subarray(0, 2)) !== true
      )
        throw new Error('bad unit');
    }
    at += units.count;
  }
  return offsets;
}
const expected = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => (from + i) * 1000);

test('units are read from memory, and from files after reopening', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a.b', 0, 250);
  t.deepEqual(await readAll(first, 'a.b'), expected(0, 250));
  await first.flush();
  fill(first, 'a.b', 250, 333);
  t.deepEqual(await readAll(first, 'a.b'), expected(0, 333));
  await first.close();
  t.deepEqual(readdirSync(join(dir, 'consumequeue', 'a%2Eb', '1')).toSorted(), [
    '00000000000000000000',
    '00000000000000002000',
    '00000000000000004000',
    '00000000000000006000',
  ]);
  const again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  t.is(again.maxOffset('a.b', 1), 333);
  t.is(again.minOffset('a.b', 1), 0);
  t.is(again.maxOffset('a.b', 0), 0);
  t.deepEqual(await readAll(again, 'a.b'), expected(0, 333));
  await again.close();
});

test('replay replaces units and drops those beyond the replayed log; gaps are refused', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 't', 0, 150);
  await first.close();
  const again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(again, 't', 90, 120);
  t.is(again.maxOffset('t', 1), 120);
  fill(again, 't', 110, 130);
  t.is(again.maxOffset('t', 1), 130);
  t.deepEqual(await readAll(again, 't'), expected(0, 130));
  t.throws(() => fill(again, 't', 131, 132), { message: /I25/ });
  await again.close();
  const third = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  t.deepEqual((await readAll(third, 't')).slice(0, 130), expected(0, 130));
  await third.close();
});

test('I24 empty units that a crash left at the end of a file are ignored', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 't', 0, 30);
  await first.close();
  const queueDir = join(dir, 'consumequeue', 't', '1');
  const [file = ''] = readdirSync(queueDir);
  appendFileSync(join(queueDir, file), Buffer.alloc(50 * 20));
  const again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  t.is(again.maxOffset('t', 1), 30);
  fill(again, 't', 30, 32);
  t.deepEqual(await readAll(again, 't'), expected(0, 32));
  await again.close();
});

test('a dropped topic is gone at once and may come back empty', async (t) => {
  const dir = tempDir(t);
  const queues = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(queues, 't', 0, 50);
  await queues.flush();
  fill(queues, 't', 50, 60);
  queues.drop((topic) => topic === 't');
  t.is(queues.maxOffset('t', 1), 0);
  fill(queues, 't', 0, 5);
  await queues.flush();
  t.deepEqual(await readAll(queues, 't'), expected(0, 5));
  await queues.close();
  t.deepEqual(readdirSync(join(dir, 'consumequeue')), ['t']);
});

test('a topic dropped while it is flushed does not come back', async (t) => {
  const dir = tempDir(t);
  const queues = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(queues, 't', 0, 550);
  const flushing = queues.flush();
  await Promise.resolve();
  queues.drop((topic) => topic === 't');
  await flushing;
  await queues.close();
  t.deepEqual(readdirSync(join(dir, 'consumequeue')), []);
});

test('a power loss while a topic is dropped leaves nothing that affects its next incarnation', async (t) => {
  for (let operations = 1; operations <= 30; operations++) {
    const machine = new SimMachine(operations);
    const open = async (): Promise<ConsumeQueues> => {
      await machine.open();
      const queues = await machine.settled(
        ConsumeQueues.open({ dir: machine.dir, disk: machine.disk, ...small }),
      );
      if (queues === undefined) throw new Error('the process died while it opened its queues');
      return queues;
    };
    const first = await open();
    fill(first, 't', 0, 250);
    await machine.settled(first.flush());
    machine.platter.crashIn = operations;
    await machine.settledOrDead(async () => {
      first.drop((topic) => topic === 't');
      fill(first, 't', 250, 260);
      await first.close();
    });
    machine.losePower();
    const again = await open();
    fill(again, 't', 250, 370);
    t.deepEqual(await machine.settled(readAll(again, 't', 250)), expected(250, 370));
  }
});

test('what is appended during a flush is written by the next one', async (t) => {
  const dir = tempDir(t);
  const queues = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(queues, 't', 0, 1200);
  const flushing = queues.flush();
  await Promise.resolve();
  fill(queues, 't', 1200, 4000);
  await flushing;
  t.deepEqual(await readAll(queues, 't'), expected(0, 4000));
  await queues.flush();
  t.deepEqual(await readAll(queues, 't'), expected(0, 4000));
  fill(queues, 't', 4000, 4100);
  await queues.close();
  const again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  t.deepEqual(await readAll(again, 't'), expected(0, 4100));
  await again.close();
});

test('thousands of queues hold no files open', async (t) => {
  const dir = tempDir(t);
  const queues = await ConsumeQueues.open({ ...onDisk(dir), ...small, skipFsync: true });
  for (let i = 0; i < 2000; i++) queues.append(`topic-${i}`, i, message(0, 200), 0);
  await queues.flush();
  for (let i = 0; i < 300; i++) await queues.read(`topic-${i}`, 1, 0, 1);
  // Count only this test's files, because all test threads share the process's descriptors.
  const inodesIn = (folder: string, recursive: boolean): (number | undefined)[] =>
    readdirSync(folder, { recursive, encoding: 'utf8' }).map(
      (name) => statSync(join(folder, name), { throwIfNoEntry: false })?.ino,
    );
  const own = new Set(inodesIn(dir, true));
  t.true(inodesIn('/dev/fd', false).filter((inode) => own.has(inode)).length < 100);
  await queues.close();
});

test('a flush syncs queues concurrently, and each folder once', async (t) => {
  const home = onDisk(tempDir(t));
  const folders: string[] = [];
  const files = { opening: 0, most: 0 };
  const disk: typeof home.disk = {
    ...home.disk,
    syncDirectoryAsync: async (path) => void folders.push(path),
    openAsync: (path, mode) => {
      files.most = Math.max(files.most, (files.opening += 1));
      return home.disk.openAsync(path, mode).finally(() => (files.opening -= 1));
    },
  };
  await using queues = await ConsumeQueues.open({ ...home, ...small, disk });
  for (let i = 0; i < 50; i++) queues.append(`topic-${i}`, i, message(0, 200), 0);
  await queues.flush();
  t.is(files.most, 8);
  t.is(folders.length, 2 * 50 + 1);
});

test('the first flush syncs the folders of a file that an earlier process created', async (t) => {
  const home = onDisk(tempDir(t));
  const crashed = await ConsumeQueues.open({ ...home, ...small, skipFsync: true });
  fill(crashed, 'a', 0, 1);
  await crashed.close();
  const folders: string[] = [];
  const disk: Disk = { ...home.disk, syncDirectoryAsync: async (path) => void folders.push(path) };
  await using queues = await ConsumeQueues.open({ ...home, ...small, disk });
  for (const offset of [0, 1]) {
    fill(queues, 'a', offset, offset + 1);
    await queues.flush();
    t.is(folders.length, 3);
  }
});

test('a dropped topic does not block the thread on a sync, and the next flush makes the drop durable', async (t) => {
  const home = onDisk(tempDir(t));
  let isDropping = false;
  const synced = new Set<string>();
  const disk: Disk = {
    ...home.disk,
    syncDirectory: () => t.false(isDropping),
    syncDirectoryAsync: async (path) => void synced.add(path),
  };
  await using queues = await ConsumeQueues.open({ ...home, ...small, disk });
  fill(queues, 'a', 0, 1);
  await queues.flush();
  synced.clear();
  isDropping = true;
  queues.drop((topic) => topic === 'a');
  isDropping = false;
  await queues.flush();
  t.is(synced.size, 1);
});

test('an abandoned flush rejects, and the queues still close', async (t) => {
  const queues = await ConsumeQueues.open({ ...onDisk(tempDir(t)), ...small });
  for (let i = 0; i < 50; i++) queues.append(`topic-${i}`, i, message(0, 200), 0);
  const flushed = queues.flush();
  queues.abandon();
  await t.throwsAsync(flushed, { code: 'CLOSED' });
  await t.notThrowsAsync(queues.close());
});

test('a floor hides what lies below it at once, removes whole files, and holds after reopening', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 0, 350);
  await first.flush();
  fill(first, 'a', 350, 360);
  first.advanceFloor(220_500);
  t.is(first.minOffset('a', 1), 221);
  t.deepEqual(await readAll(first, 'a', 221), expected(221, 360));
  t.is((await first.read('a', 1, 220, 10)).count, 0);
  t.is([...first.dropFiles()].length, 1);
  t.deepEqual(readdirSync(join(dir, 'consumequeue', 'a', '1')), [
    '00000000000000004000',
    '00000000000000006000',
  ]);
  await first.close();
  const again = await ConsumeQueues.open({ ...onDisk(dir), ...small, floor: 220_500 });
  again.advanceFloor(100_000);
  t.is(again.minOffset('a', 1), 221, 'the floor never decreases');
  t.is(again.maxOffset('a', 1), 360);
  again.advanceFloor(1_000_000);
  t.true(again.minOffset('a', 1) >= 360);
  t.is([...again.dropFiles()].length, 1);
  fill(again, 'a', 360, 365);
  t.deepEqual(await readAll(again, 'a', 360), expected(360, 365));
  await again.close();
});

test('a floor hidden by damaged units is not guessed: the queue is distrusted and exposes what it has', async (t) => {
  for (const [unit, record] of [
    [175, 2n ** 56n],
    [263, 0n],
  ] as const) {
    const dir = tempDir(t);
    const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
    fill(first, 'a', 0, 350);
    await first.close();
    const name = String((unit - (unit % 100)) * 20).padStart(20, '0');
    const path = join(dir, 'consumequeue', 'a', '1', name);
    const bytes = readFileSync(path);
    bytes.writeBigUInt64LE(record, (unit % 100) * 20);
    writeFileSync(path, bytes);
    const again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
    const distrusted: string[] = [];
    again.onDistrust = (topic, queueId) => distrusted.push(`${topic}/${queueId}`);
    t.is(again.minOffset('a', 1), 0);
    again.advanceFloor(220_500);
    t.deepEqual(distrusted, [], 'the decision itself reads nothing');
    t.is(again.minOffset('a', 1), 0);
    t.deepEqual(distrusted, ['a/1']);
    t.true(again.lacks('a', 1, 0, 350), 'it is recreated at the next start');
    await again.close();
  }
});

test('a position that is out of range is reported as damage', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 0, 350);
  await first.close();
  const path = join(dir, 'consumequeue', 'a', '1', '0'.repeat(20));
  writeFileSync(path, readFileSync(path).fill(0xff, 7 * 20, 7 * 20 + 8));
  await using again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  const units = await again.read('a', 1, 5, 10);
  t.notThrows(() => units.recordOffset(1));
  t.throws(() => units.recordOffset(2), { code: 'DATA_CORRUPT', message: /a\/1 has lost unit 7/ });
  t.true(again.lacks('a', 1, 0, 350), 'it is recreated at the next start');
});

test('a read error from the disk does not make a queue distrusted', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 0, 350);
  await first.close();
  for (const code of ['EIO', 'EMFILE', 'EACCES']) {
    let refuses = false;
    const disk: Disk = {
      ...systemDisk,
      open(path, mode) {
        if (refuses) throw Object.assign(new Error(`${code}: open`), { code });
        return systemDisk.open(path, mode);
      },
    };
    const again = await ConsumeQueues.open({ dir, disk, ...small });
    again.onDistrust = () => t.fail(code);
    t.is(again.minOffset('a', 1), 0);
    refuses = true;
    again.advanceFloor(220_500);
    t.is(again.minOffset('a', 1), 0);
    refuses = false;
    again.advanceFloor(220_501);
    t.true(again.minOffset('a', 1) > 0, 'it is looked up when the floor moves again');
    t.false(again.lacks('a', 1, 0, 350), code);
    await again.close();
  }
});

test('a directory in place of a file is an error, not a lack of units', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 0, 350);
  await first.close();
  const file = join(dir, 'consumequeue', 'a', '1', '00000000000000002000');
  rmSync(file);
  mkdirSync(file);
  await using again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  t.throws(() => again.lacks('a', 1, 0, 350), { code: 'EISDIR' });
  await t.throwsAsync(async () => again.read('a', 1, 120, 10), { code: 'STORAGE_FAILED' });
  t.false(existsSync(join(dir, 'consumequeue', 'a', '1', 'damaged')));
});

test('units that a file has lost are not mistaken for removed ones', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 0, 150);
  await first.close();
  await using again = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  t.is(again.maxOffset('a', 1), 150);
  truncateSync(join(dir, 'consumequeue', 'a', '1', '00000000000000000000'), 70 * 20);
  const left: QueueUnits = await again.read('a', 1, 60, 30);
  t.is(left.count, 10, 'existing units are returned');
  await t.throwsAsync(async () => again.read('a', 1, 70, 20), { code: 'DATA_CORRUPT' });
  t.true(again.lacks('a', 1, 100, 150), 'it is recreated at the next start');
  again.advanceFloor(100_000);
  t.is((await again.read('a', 1, 70, 20)).count, 0, 'the floor has passed it');
});

test('after a drop, a queue starts at its first unit and persists that offset', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 0, 150);
  await first.flush();
  first.drop(() => true);
  first.advanceFloor(5_000_000);
  t.is((await first.read('a', 1, 0, 10)).count, 0);
  fill(first, 'a', 5050, 5120);
  t.is(first.minOffset('a', 1), 5050);
  await first.close();
  const again = await ConsumeQueues.open({ ...onDisk(dir), ...small, floor: 5_000_000 });
  t.is(again.minOffset('a', 1), 5050);
  t.deepEqual(await readAll(again, 'a', 5050), expected(5050, 5120));
  t.throws(() => fill(again, 'a', 5130, 5131), { message: /I25/ });
  await again.close();
});

test('a queue that starts at a large offset is replayed after a crash has left its only file empty', async (t) => {
  const dir = tempDir(t);
  const first = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(first, 'a', 1250, 1260);
  await first.close();
  const folder = join(dir, 'consumequeue', 'a', '1');
  for (const name of readdirSync(folder)) truncateSync(join(folder, name));
  await using second = await ConsumeQueues.open({ ...onDisk(dir), ...small });
  fill(second, 'a', 1250, 1260);
  t.deepEqual(await readAll(second, 'a', 1250), expected(1250, 1260));
});

for (const isJournaled of [false, true])
  test(`only a queue's first repair clears its mark in the ${isJournaled ? 'journal' : 'folder'}`, async (t) => {
    for (const repairs of [1, 2]) {
      const options = {
        ...onDisk(tempDir(t)),
        ...small,
        format: () => dataFormats.indexJournal - (isJournaled ? 0 : 1),
      };
      const queues = await ConsumeQueues.open(options);
      fill(queues, 'a', 0, 10);
      await queues.flush();
      for (let i = 0; i < repairs; i++) {
        queues.distrust('a', 1);
        await queues.flush();
        queues.markRepaired({ topic: 'a', queueId: 1 });
      }
      await queues.close();
      const again = await ConsumeQueues.open(options);
      t.is(again.lacks('a', 1, 0, 10), repairs === 2);
      await again.close();
    }
  });

/** Opens queues in which the topic `t` has 3,000 units, of which the first 1,976 are only in a file. */
async function withBacklog(t: ExecutionContext): Promise<ConsumeQueues> {
  const queues = await ConsumeQueues.open({ ...onDisk(tempDir(t)), ...small, unitsPerFile: 10_000 });
  t.teardown(() => queues.close());
  fill(queues, 't', 0, 3000);
  await queues.flush();
  return queues;
}

/** Reads 32 units from each offset in turn, and returns the offsets that needed a file read. */
async function fileReads(queues: ConsumeQueues, offsets: readonly number[]): Promise<number[]> {
  const found: number[] = [];
  for (const from of offsets) {
    const read = queues.read('t', 1, from, 32);
    if (read instanceof Promise) found.push(from);
    const units: QueueUnits = await read;
    deepStrictEqual([units.count, units.recordOffset(31)], [32, (from + 31) * 1000]);
  }
  return found;
}

test('small sequential reads share a file read, but a repeated read goes to the file again', async (t) => {
  const queues = await withBacklog(t);
  const offsets = Array.from({ length: 40 }, (_, batch) => 32 * batch);
  t.deepEqual(await fileReads(queues, offsets), [0, 32, 544, 1056]);
  t.deepEqual(await fileReads(queues, [1248]), [1248]);
});

test('prefetched units are discarded when their queue is damaged, replayed or deleted', async (t) => {
  const changes: ((queues: ConsumeQueues) => void)[] = [
    (queues) => queues.distrust('t', 1),
    (queues) => fill(queues, 't', 2999, 3000),
    (queues) => {
      queues.drop(() => true);
      fill(queues, 't', 0, 3000);
    },
  ];
  for (const change of changes) {
    const queues = await withBacklog(t);
    t.deepEqual(await fileReads(queues, [0, 32, 64]), [0, 32]);
    change(queues);
    await queues.flush();
    t.deepEqual(await fileReads(queues, [96]), [96]);
  }
});
