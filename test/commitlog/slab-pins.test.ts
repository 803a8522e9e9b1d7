import test, { type ExecutionContext } from 'ava';
import { batchHeader } from '../../src/commitlog/format/layout.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import { LogHistory } from '../../src/store/search/log-history.ts';
import { isReleased } from '../support/slabs.ts';
import { draft, LogDriver, logOptions, record, tempDir } from './helpers.ts';

const first = toIndex(1);

/** Opens a log with one cached entry, which is not durable yet. */
async function open(t: ExecutionContext) {
  const driver = await LogDriver.open(logOptions(tempDir(t), { cacheBytes: 10_000 }));
  t.teardown(() => driver.log.close());
  driver.own(draft(1, 5000));
  const [entry] = driver.log.recent(first, first) ?? [];
  if (entry === undefined) throw new Error('the entry is not cached');
  const evict = (): Promise<void> => {
    driver.own(draft(2, 20_000));
    return driver.durable();
  };
  return { driver, log: driver.log, entry, evict };
}

test.serial('the cache pins an entry until it evicts it, and indexing only borrows it (S71)', async (t) => {
  const { driver, log, entry, evict } = await open(t);
  const history = new LogHistory(log, () => first);
  await driver.durable();
  t.false(isReleased(entry.data));
  t.is(history.borrowAt(0, 1)?.[0], entry);
  await evict();
  t.true(isReleased(entry.data));
  t.is(history.borrowAt(0, 1), undefined);
});

test.serial('the hash chain continues after the last entry has left the cache (S71)', async (t) => {
  const { driver, evict } = await open(t);
  await evict();
  driver.own(draft(3, 50));
  await driver.durable();
  t.is((await driver.readAll()).length, 3);
});

test.serial('a truncated entry stays pinned for the writer (S71)', async (t) => {
  const { driver, entry } = await open(t);
  driver.truncate(1);
  t.false(isReleased(entry.data));
  await driver.durable();
  t.true(isReleased(entry.data));
});

test.serial('the result of readRecord outlives the cached entry (S71)', async (t) => {
  const { log, entry, evict } = await open(t);
  const found = log.readRecord(entry.offset + batchHeader.bytes, 5000);
  await evict();
  t.true(found?.equals(record(1, 5000)));
});

test.serial('the result of read outlives the cached entry (S71)', async (t) => {
  const { log, evict } = await open(t);
  const [found] = await log.read(first, first, 1);
  await evict();
  t.true(found?.data.includes(record(1, 5000)));
});
