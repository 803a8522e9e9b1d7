import { inspectLog } from '../../../src/commitlog/offline/inspect.ts';
import { verifyLog } from '../../../src/commitlog/offline/verify.ts';
import { systemDisk } from '../../../src/runtime/disk.ts';
import { IndexCheck } from '../../../src/store/search/index-check.ts';

/** The result of verifying a stopped broker's message index. */
interface DiskIndex {
  /** Number of blocks that match the log. */
  readonly blocks: number;
  readonly problems: readonly string[];
}

export function readDiskIndex(dataDir: string): DiskIndex {
  const home = { disk: systemDisk, dir: dataDir };
  const check = new IndexCheck(home, inspectLog(home).identity.segmentBytes);
  const { last } = verifyLog(home, undefined, (entry) => check.add(entry));
  const { blocks, problems } = check.report(last.end);
  return { blocks, problems: problems.map(({ position, what }) => `at ${position}: ${what}`) };
}
