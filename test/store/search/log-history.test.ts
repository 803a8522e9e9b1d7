import test from 'ava';
import { toIndex } from '../../../src/raft/core/types.ts';
import { LogHistory } from '../../../src/store/search/log-history.ts';
import type { EntryReader } from '../../../src/store/sources.ts';
import { LogDriver, logOptions, tempDir } from '../../commitlog/helpers.ts';
import { message } from '../support.ts';

test('a reader that follows the log reads each entry once, and can still seek back', async (t) => {
  const driver = await LogDriver.open(logOptions(tempDir(t)));
  t.teardown(() => driver.log.close());
  let entriesRead = 0;
  const log: EntryReader = {
    recent: (from, to) => driver.log.recent(from, to),
    entryNear: (position) => driver.log.entryNear(position),
    read: async (from, to, bytesMax) => {
      const entries = await driver.log.read(from, to, bytesMax);
      entriesRead += entries.length;
      return entries;
    },
  };
  const history = new LogHistory(log, () => toIndex(driver.last));

  const offsets: number[] = [];
  let position = 0;
  for (let at = 1; at <= 20; at += 1) {
    const record = message({ id: `m${at}` });
    driver.own({ parts: [record], recordCount: 1, bytes: record.length, storeTimestampMs: at });
    await driver.durable();
    for (const { offset, bytes } of await history.entriesAt(position, 1024)) {
      offsets.push(offset);
      position = offset + bytes;
    }
    t.deepEqual(await history.entriesAt(position, 1024), []);
  }
  t.is(offsets.length, 20);
  t.is(entriesRead, 20);

  const again = await history.entriesAt(offsets[5] ?? 0, 1024);
  t.deepEqual(
    again.map(({ offset }) => offset),
    offsets.slice(5),
  );
});
