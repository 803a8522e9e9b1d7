import { sliceCount, sliceOf } from '../../placement.ts';
import { messageRecord } from '../message-record.ts';
import { packKind, packRecord } from './layout.ts';

/**
 * Returns the slice that a message or pack belongs to in a non-FIFO topic. A producer chooses the slice of each pack, so that it
 * can give the topic's broker groups equal shares. The slice of a single message is derived from its message id. In both cases, a
 * retried send has the same slice as the original.
 */
export function sliceOfRecord(record: Buffer): number {
  const chosen = record[messageRecord.kind] === packKind ? (record[packRecord.slice] ?? 0) : 0;
  return chosen === 0 ? sliceOf(record, messageRecord.idHash) : (chosen - 1) % sliceCount;
}
