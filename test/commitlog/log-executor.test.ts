import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { inspectLog } from '../../src/commitlog/offline/inspect.ts';
import { LogExecutor } from '../../src/commitlog/write/log-executor.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import {
  flushMarkSlots,
  hardStateSlots,
  readSlots,
  type SlotFormat,
} from '../../src/commitlog/format/slots.ts';
import { decodeHardState } from '../../src/commitlog/format/state-files.ts';
import {
  counter,
  emptyOp,
  opKind,
  type WriterOp,
  type WriterStart,
} from '../../src/commitlog/write/writer-port.ts';
import { toIndex, toTerm } from '../../src/raft/core/types.ts';
import { systemClock, type Clock } from '../../src/runtime/clock.ts';
import { systemDisk, type Disk } from '../../src/runtime/disk.ts';
import { FakeClock } from '../support/fake-clock.ts';
import { LogDriver, logOptions, onDisk, segmentBytes, tempDir } from './helpers.ts';
import { notingDisk } from './noting-disk.ts';

const segment = '00000000000000000000';
const chain = Buffer.from('chained!');

interface Rig {
  readonly dir: string;
  readonly executor: LogExecutor;
  /** What was done to files, in order. */
  readonly done: string[];
  readonly counters: Float64Array;
}

async function open(
  t: ExecutionContext,
  {
    syncData = true,
    wrap = (disk) => disk,
    clock = systemClock,
  }: { syncData?: boolean; wrap?: (disk: Disk) => Disk; clock?: Clock } = {},
): Promise<Rig> {
  const dir = tempDir(t);
  await (await LogDriver.open(logOptions(dir))).log.close();
  const slot = (path: string, format: SlotFormat): WriterStart['mark'] => {
    const [newest] = readSlots(systemDisk, path, format);
    if (newest === undefined) throw new Error(`${path} is not readable`);
    return newest;
  };
  const start: WriterStart = {
    dir,
    segmentBytes,
    syncData,
    skipFsync: false,
    hardState: slot(paths.hardState(dir), hardStateSlots),
    mark: slot(paths.flushMark(dir), flushMarkSlots),
    markIndexMin: 0,
    damaged: undefined,
  };
  const done: string[] = [];
  const counters = new Float64Array(counter.count);
  const deps = {
    disk: wrap(notingDisk(done)),
    clock,
    counters,
    onRolled: () => undefined,
    onFloor: () => undefined,
    syncMarkInBackground: () => void done.push('background sync'),
  };
  const executor = new LogExecutor(start, deps);
  t.teardown(() => executor.release());
  return { dir, executor, done, counters };
}

function data(buffer: Buffer, position: number, index = 0): WriterOp {
  return {
    ...emptyOp,
    kind: opKind.data,
    data: buffer,
    position,
    index,
    term: 1,
    end: 500,
    chain,
    commit: 3,
  };
}

function head(dir: string, bytes: number): string {
  return readFileSync(paths.segment(dir, 0)).toString('utf8', 0, bytes);
}

test('data that is contiguous in one buffer and in the log becomes one write', async (t) => {
  const { dir, executor, done, counters } = await open(t);
  const staging = Buffer.from('abcdefgh');
  executor.execute(data(staging, 0), 0, 2);
  executor.execute(data(staging, 2), 2, 2);
  t.deepEqual(done, []);
  executor.writeRun();
  t.deepEqual(done, [`write ${segment}`, `zero ${segment}`]);
  executor.execute(data(staging, 4), 6, 2);
  executor.execute(data(staging, 6), 4, 2);
  executor.execute(data(Buffer.from('??????ij'), 8), 6, 2);
  executor.writeRun();
  t.is(done.length, 5);
  t.is(head(dir, 10), 'abcdghefij');
  t.is(counters[counter.bytes], 10);
  t.is(counters[counter.syncs], 0);
});

test('bytes that replace others at the same place come from their own buffer', async (t) => {
  const { dir, executor } = await open(t);
  executor.execute(data(Buffer.from('old'), 4), 0, 3);
  executor.writeRun();
  executor.execute(data(Buffer.from('new'), 4), 0, 3);
  executor.writeRun();
  t.is(head(dir, 7), '\0\0\0\0new');
});

test('S13 the mark is written after the data is synced, and covers the newest entry', async (t) => {
  const { dir, executor, done } = await open(t);
  executor.execute(data(Buffer.alloc(250, 1), 0, 6), 0, 250);
  executor.execute(data(Buffer.alloc(250, 2), 250, 7), 0, 250);
  executor.writeRun();
  executor.finish();
  t.deepEqual(done.slice(-2), [`sync ${segment}`, 'write flushmark']);
  t.deepEqual(inspectLog(onDisk(dir)).flushMark, {
    truncEpoch: 0,
    index: toIndex(7),
    term: toTerm(1),
    end: 500,
    chain,
    commit: toIndex(3),
  });
});

test('S13 under steady load the mark is written every 20 ms, and once more when idle', async (t) => {
  const clock = new FakeClock();
  const { dir, executor, done } = await open(t, { clock });
  for (let index = 1; index <= 30; index++) {
    executor.execute(data(Buffer.alloc(10, 1), index * 10, index), 0, 10);
    executor.writeRun();
    executor.finish();
    clock.advance(2);
  }
  t.is(done.filter((what) => what === 'write flushmark').length, 3);
  t.is(inspectLog(onDisk(dir)).flushMark?.index, toIndex(21));
  executor.idle();
  t.is(inspectLog(onDisk(dir)).flushMark?.index, toIndex(30));
});

test('S13 under steady load the mark is synced every second', async (t) => {
  const clock = new FakeClock();
  const { executor, done } = await open(t, { clock });
  const syncedAtMs: number[] = [];
  for (let index = 1; index <= 30; index++) {
    executor.execute(data(Buffer.alloc(10, 1), index * 10, index), 0, 10);
    executor.writeRun();
    executor.finish();
    if (done.splice(0).includes('sync flushmark')) syncedAtMs.push((index - 1) * 100);
    clock.advance(100);
  }
  t.deepEqual(syncedAtMs, [1000, 2100]);
});

test('on a slow disk, no write waits for the periodic sync of the mark, and a truncation does', async (t) => {
  const clock = new FakeClock();
  const { dir, executor, done } = await open(t, { clock });
  const cut = { ...emptyOp, kind: opKind.truncate, chain };
  executor.execute({ ...cut, extra: 1 }, 0, 0);
  done.length = 0;
  const monotonicMs = clock.monotonicMs.bind(clock);
  const dataSyncs = (): number => done.filter((step) => step === `sync ${segment}`).length;
  clock.monotonicMs = () => monotonicMs() + 800 * dataSyncs();
  for (let index = 1; index <= 20; index++) {
    executor.execute(data(Buffer.alloc(10, 1), index * 10, index), 0, 10);
    executor.writeRun();
    executor.finish();
  }
  const markSyncs = (): string[] => done.filter((step) => /background|sync flushmark/u.test(step));
  t.deepEqual(markSyncs(), ['background sync', 'background sync']);
  executor.execute({ ...cut, position: 200, extra: 20 }, 0, 0);
  t.is(markSyncs().at(-1), 'sync flushmark');
  t.is(inspectLog(onDisk(dir)).hardState?.truncFrom, toIndex(20));
});

/** The operations that store a hard state. The second copy is written once the first is durable. */
const kept = ['write hardstate', 'sync hardstate', 'write hardstate'];

test('S12 a truncation comes after the data before it, and after its epoch is durable', async (t) => {
  const { dir, executor, done } = await open(t);
  executor.execute(data(Buffer.from('abcdef'), 0, 2), 0, 6);
  const cut = { ...emptyOp, kind: opKind.truncate, position: 2, end: 2, index: 1, term: 1, chain, extra: 2 };
  executor.execute(cut, 0, 0);
  const zeroed = [`zero ${segment}`, `sync ${segment}`];
  t.deepEqual(done, [`write ${segment}`, `zero ${segment}`, ...kept, ...zeroed]);
  executor.finish();
  t.is(head(dir, 6), 'ab\0\0\0\0');
  const { hardState, flushMark } = inspectLog(onDisk(dir));
  t.is(hardState?.truncEpoch, 1);
  t.is(hardState?.truncFrom, toIndex(2));
  t.is(flushMark?.truncEpoch, 1);
  t.is(flushMark?.index, toIndex(1));
});

test('I11 under page-cache durability, only synced data is reported as synced', async (t) => {
  const { executor, counters } = await open(t, { syncData: false });
  executor.execute(data(Buffer.alloc(250, 1), 0, 6), 0, 250);
  executor.writeRun();
  executor.finish();
  t.is(counters[counter.syncedIndex], 6, 'nothing was synced for a long time');
  executor.execute(data(Buffer.alloc(250, 1), 250, 7), 0, 250);
  executor.writeRun();
  executor.finish();
  t.is(counters[counter.syncedIndex], 6);
  executor.idle();
  t.is(counters[counter.syncedIndex], 7);
  const cut = { ...emptyOp, kind: opKind.truncate, position: 2, end: 2, index: 1, term: 1, chain, extra: 2 };
  executor.execute(cut, 0, 0);
  t.is(counters[counter.syncedIndex], 1);
});

test('I11 under fsync durability a finished group is synced', async (t) => {
  const { executor, counters } = await open(t);
  executor.execute(data(Buffer.alloc(250, 1), 0, 6), 0, 250);
  executor.writeRun();
  executor.finish();
  t.is(counters[counter.syncedIndex], 6);
});

test('S12 the guard names the lowest cut since the last durable mark', async (t) => {
  const { dir, executor } = await open(t);
  const cutFrom = (extra: number): void =>
    executor.execute({ ...emptyOp, kind: opKind.truncate, chain, extra }, 0, 0);
  const guard = (): number | undefined => inspectLog(onDisk(dir)).hardState?.truncFrom;
  cutFrom(5);
  cutFrom(7);
  t.is(guard(), 5);
  executor.idle();
  cutFrom(9);
  t.is(guard(), 9);
});

test('R4 I2 term and vote are one write, synced at once, and copied once they are durable', async (t) => {
  const { dir, executor, done } = await open(t);
  const vote = Buffer.from('broker-1');
  for (const term of [4, 5]) {
    done.length = 0;
    executor.execute({ ...emptyOp, kind: opKind.hardState, term, data: vote, extra: 1 }, 0, vote.length);
    t.deepEqual(done, kept);
  }
  const slots = readSlots(systemDisk, paths.hardState(dir), hardStateSlots);
  t.deepEqual(
    slots
      .map(({ payload }) => decodeHardState(payload))
      .map(({ term, vote: given }) => [Number(term), given]),
    [
      [5, 'broker-1'],
      [5, 'broker-1'],
    ],
  );
});

test('S22 the name of a new segment is durable before any entry in it is', async (t) => {
  const { executor, done } = await open(t);
  executor.execute(data(Buffer.alloc(100, 1), segmentBytes, 6), 0, 100);
  executor.writeRun();
  executor.finish();
  const next = '00000000000000065536';
  const steps = done.filter((what) => what.includes(next) || what.startsWith('sync names'));
  t.deepEqual(steps, ['sync names in commitlog', `write ${next}`, `zero ${next}`, `sync ${next}`]);
});

test('a write group that starts a segment waits for only three syncs', async (t) => {
  const { executor, done } = await open(t, { clock: new FakeClock() });
  executor.execute(data(Buffer.alloc(100, 1), 0, 5), 0, 100);
  executor.execute(data(Buffer.alloc(100, 1), segmentBytes, 6), 0, 100);
  executor.writeRun();
  executor.finish();
  t.deepEqual(
    done.filter((step) => step.startsWith('sync')),
    [`sync ${segment}`, 'sync names in commitlog', 'sync 00000000000000065536'],
  );
});

test('S22 a large write is not followed by zeros, and small writes share theirs', async (t) => {
  const { executor, done } = await open(t);
  let position = 0;
  for (const bytes of [40_000, 100, 100, 100]) {
    executor.execute(data(Buffer.alloc(bytes, 1), position), 0, bytes);
    executor.writeRun();
    position += bytes;
  }
  t.deepEqual(
    done,
    ['write', 'write', 'zero', 'write', 'write'].map((what) => `${what} ${segment}`),
  );
});

test('S19 a truncation removes segments from the end, each durably before the next', async (t) => {
  const { executor, done } = await open(t);
  for (let i = 0; i < 4; i++) executor.execute(data(Buffer.alloc(100, 1), i * segmentBytes, i + 1), 0, 100);
  executor.writeRun();
  done.length = 0;
  executor.execute({ ...emptyOp, kind: opKind.truncate, position: 100, chain, extra: 2 }, 0, 0);
  const names = ['00000000000000196608', '00000000000000131072', '00000000000000065536'];
  t.deepEqual(
    done.filter((what) => what.startsWith('remove') || what.startsWith('sync names')),
    names.flatMap((name) => [`remove ${name}`, 'sync names in commitlog']),
  );
});

test('S15 a failed sync is an error and is not retried', async (t) => {
  let failures = 0;
  const failing = (disk: Disk): Disk => ({
    ...disk,
    open(path, mode) {
      const file = disk.open(path, mode);
      const sync = (): void => {
        failures += 1;
        throw new Error('EIO');
      };
      return path.endsWith(segment) ? { ...file, size: file.size, sync } : file;
    },
  });
  const { executor, done } = await open(t, { wrap: failing });
  executor.execute(data(Buffer.alloc(100, 1), 0, 6), 0, 100);
  executor.writeRun();
  t.throws(() => executor.finish(), { message: 'EIO' });
  t.is(failures, 1);
  t.false(done.includes('write flushmark'));
});
