import type { Reader, Writer } from '../../bytes/bytes.ts';

/**
 * The point in the log at which queues were added to a FIFO topic. Adding queues can move a message group to a different queue.
 * To preserve order, a consumer group must therefore consume all messages before this point before it receives any message after
 * this point. Opening a closed MIXED_FIFO topic records such a point too, because imported messages keep their queues.
 */
export interface Growth {
  /** The CommitLog position of the command that added the queues. All earlier messages have lower positions. */
  readonly position: number;
  /** The end offset of each queue just before the new queues were added. */
  readonly ends: readonly number[];
}

/**
 * The maximum number of queue count increases that a FIFO topic tracks at once. Further increases are refused. An increase stops
 * counting once retention has deleted all messages that were stored before the increase.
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
