import { entryBytes } from '../../src/commitlog/message-index/index-block.ts';
import { consumeQueueUnit } from '../../src/commitlog/format/layout.ts';
import type { FileSystemSpace } from '../../src/runtime/file-system-space.ts';

const gib = 2 ** 30;
/** The default size of the ballast file, rounded up. */
const ballastBytes = 0.1 * gib;
/** No consumer group holds the backlog, so the broker deletes it above this disk usage. The default limit is lower. */
export const cleanupLimitPercent = 89;
const reservedPercent = 100 - cleanupLimitPercent;
export const messagesPerKey = 10;
/** The fewest messages in the smaller backlog. */
export const minMessages = 100_000;

/** Throws unless a broker can store `diskBytes` on a file system without reaching its disk limit. */
export function requireSpace(diskBytes: number, { freeBytes, totalBytes }: FileSystemSpace): void {
  const usableBytes = Math.max(0, freeBytes - (reservedPercent / 100) * totalBytes - ballastBytes);
  if (diskBytes <= usableBytes) return;
  throw new Error(
    `cannot fill ${inGib(diskBytes)}: the disk has ${inGib(freeBytes)} free, of which ${inGib(usableBytes)} remain after ` +
      `the ballast file and the ${reservedPercent} % that the broker keeps free; lower --disk, or choose another disk with --data-dir`,
  );
}

/**
 * Returns the number of messages in two backlogs a factor of ten apart. The larger one fills `diskBytes`.
 * @param logBytes the average size of a message in the CommitLog, without its entries in the ConsumeQueue and the message index
 */
export function backlogSizes(diskBytes: number, logBytes: number): readonly [small: number, large: number] {
  const messageBytes = logBytes + consumeQueueUnit.bytes + entryBytes / messagesPerKey;
  const small = Math.floor(diskBytes / messageBytes / 10);
  if (small >= minMessages) return [small, 10 * small];
  const minMib = Math.ceil((10 * minMessages * messageBytes) / 2 ** 20);
  throw new Error(`the backlog would be too small to measure; raise --disk to at least ${minMib}MiB`);
}

function inGib(bytes: number): string {
  return `${(bytes / gib).toFixed(1)} GiB`;
}
