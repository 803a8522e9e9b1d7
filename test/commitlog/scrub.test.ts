import test from 'ava';
import { paths } from '../../src/commitlog/format/paths.ts';
import type { RepairSource } from '../../src/commitlog/repair/log-repair.ts';
import { toIndex } from '../../src/raft/core/types.ts';
import { systemDisk, type Disk } from '../../src/runtime/disk.ts';
import { eventually } from '../gateway/wait.ts';
import { at, flip, makeLog } from './damage.ts';
import { draft, LogDriver, logOptions, segmentBytes } from './helpers.ts';

const scrubFast = 1 << 30;
const noPeers: RepairSource = {
  peers: () => [],
  fetch: () => Promise.reject(new Error('there are no peers')),
  onUnreadable: () => undefined,
};

const isPastFirstSegment = ({ log }: LogDriver): boolean => log.repair.stats.scrubbedBytes > segmentBytes;

test('the scrubber does not write a footer over an entry that follows a truncation', async (t) => {
  const { dir, batches } = await makeLog(t, logOptions, 40);
  const { index } = at(
    batches.filter(({ offset }) => offset >= segmentBytes),
    0,
  );
  let truncation: Promise<void> | undefined;
  /** Replaces the later segments with a small entry, which fits into the padding of the first segment. */
  const truncate = (): Promise<void> => {
    log.truncate(index);
    log.own(draft(99, 100));
    return log.durable();
  };
  const disk: Disk = {
    ...systemDisk,
    async openAsync(path, mode) {
      if (mode === 'write') await (truncation ??= truncate());
      return systemDisk.openAsync(path, mode);
    },
  };
  const log = await LogDriver.open(logOptions(dir, { disk }));
  flip(dir, segmentBytes - 10);
  log.log.setCommit(toIndex(index - 1));
  log.log.repair.start(noPeers, scrubFast);
  await eventually(() => truncation !== undefined || isPastFirstSegment(log));
  await (truncation ??= truncate());
  await log.log.close();

  const reopened = await LogDriver.open(logOptions(dir));
  t.teardown(() => reopened.log.close());
  t.is(reopened.last, index);
});

test('damage that the scrubber first meets while it checks a footer does not stop the log', async (t) => {
  const { dir } = await makeLog(t, logOptions, 40);
  let isDamaged = false;
  const disk: Disk = {
    ...systemDisk,
    async openAsync(path, mode) {
      const file = await systemDisk.openAsync(path, mode);
      if (path !== paths.segment(dir, 0)) return file;
      return {
        ...file,
        async read(position, length) {
          const bytes = await file.read(position, length);
          // The scrubber has verified all entries of the segment, and reads the last ones again to derive the footer.
          if (log.log.repair.stats.scrubbedBytes < log.log.bytesBetween(0, segmentBytes) || isDamaged)
            return bytes;
          isDamaged = true;
          return bytes.fill(0xff, 500, 510);
        },
        close: () => file.close(),
      };
    },
  };
  const log = await LogDriver.open(logOptions(dir, { disk }));
  t.teardown(() => log.log.close());
  log.log.setCommit(toIndex(40));
  log.log.repair.start(noPeers, scrubFast);
  await eventually(() => log.failure !== undefined || isPastFirstSegment(log));
  t.true(isDamaged);
  t.is(log.failure, undefined);
});
