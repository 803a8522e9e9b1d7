import test from 'ava';
import { batchHeader } from '../../src/commitlog/format/layout.ts';
import { ScanCache } from '../../src/store/queues/scan-cache.ts';
import { FakeLog } from './fake-log.ts';

const recordBytes = 100 << 10;

/** A log of one record per entry, none of which is in memory. It counts the reads that reach it. */
class CountingLog extends FakeLog {
  rangeReads = 0;
  recordLoads = 0;

  constructor(entries: number, bytes = recordBytes) {
    super();
    this.cold = true;
    for (let n = 0; n < entries; n++) {
      const record = Buffer.alloc(bytes, n + 1);
      record.writeUInt32LE(bytes);
      this.append({ parts: [record], recordCount: 1, bytes, storeTimestampMs: 0 });
    }
  }

  positionOf(entry: number): number {
    return (this.batches[entry]?.offset ?? Number.NaN) + batchHeader.bytes;
  }
  override read(...range: Parameters<FakeLog['read']>): ReturnType<FakeLog['read']> {
    this.rangeReads += 1;
    return super.read(...range);
  }
  override loadRecord(offset: number, bytes: number): Promise<Buffer> {
    this.recordLoads += 1;
    return super.loadRecord(offset, bytes);
  }
}

test('a scan reads ahead, and keeps only the entries of its latest read', async (t) => {
  const log = new CountingLog(12);
  const cache = new ScanCache(log);
  for (let entry = 0; entry < 8; entry++) {
    const at = log.positionOf(entry);
    const record = cache.readRecord(at, recordBytes) ?? (await cache.loadRecord(at, recordBytes));
    t.deepEqual([record?.length, record?.at(-1)], [recordBytes, entry + 1]);
  }
  t.deepEqual([log.rangeReads, log.recordLoads], [4, 0]);
  t.is(cache.readRecord(log.positionOf(0), recordBytes), undefined);
});

test('a scan reads an entry that is larger than its usual read-ahead', async (t) => {
  const log = new CountingLog(3, 1 << 20);
  const record = await new ScanCache(log).loadRecord(log.positionOf(1), 1 << 20);
  t.deepEqual([record?.at(-1), log.recordLoads], [2, 0]);
});

test('a scan uses the records that the log has in memory', (t) => {
  const log = new CountingLog(3);
  log.cold = false;
  t.is(new ScanCache(log).readRecord(log.positionOf(1), recordBytes)?.at(-1), 2);
});

test('a scan leaves the last entry and invalid positions to the log', async (t) => {
  const log = new CountingLog(6);
  const cache = new ScanCache(log);
  t.is((await cache.loadRecord(log.positionOf(5), recordBytes))?.at(-1), 6);
  log.damaged = true;
  const first = log.positionOf(0);
  for (const [at, bytes] of [
    [first - 1, recordBytes],
    [first + 1, 100],
    [first, recordBytes - 1],
    [first, recordBytes + 1],
    [first + recordBytes - 2, 2],
  ] as const)
    await t.throwsAsync(cache.loadRecord(at, bytes), { code: 'DATA_CORRUPT' });
});
