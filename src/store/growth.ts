import type { Reader, Writer } from '../bytes/bytes.ts';

/**
 * The point in the log at which queues were added to a FIFO topic. Adding queues changes which queue each message group uses. To
 * keep message groups in order, a consumer group must consume all earlier messages before it receives any later message.
 */
export interface Growth {
  /** The CommitLog position of the command that added the queues. All earlier messages have lower positions. */
  readonly position: number;
  /** The end offset of each queue just before the new queues were added. */
  readonly ends: readonly number[];
}

/**
 * The maximum number of queue additions that a FIFO topic remembers. The topic remembers an addition until retention has deleted
 * all earlier messages.
 */
export const growthsMax = 32;

export function writeGrowths(writer: Writer, growths: readonly Growth[]): void {
  writer.varint(growths.length);
  for (const { position, ends } of growths) {
    writer.varint(position).varint(ends.length);
    for (const end of ends) writer.varint(end);
  }
}

export function readGrowths(reader: Reader): Growth[] {
  return Array.from({ length: reader.varint() }, () => ({
    position: reader.varint(),
    ends: Array.from({ length: reader.varint() }, () => reader.varint()),
  }));
}
