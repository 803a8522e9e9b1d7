import { sliceCount, sliceOf } from '../../placement.ts';
import { messageRecord } from '../message-record.ts';
import { packKind, packRecord } from './layout.ts';

/**
 * Returns the slice of a message or pack in a non-FIFO topic. A single message's slice is derived from its message id. A pack's
 * slice is chosen by the producer, which uses the choice to balance the load across the topic's broker groups. In both cases, a
 * retried send has the same slice as the original.
 */
export function sliceOfRecord(record: Buffer): number {
  const chosen = record[messageRecord.kind] === packKind ? (record[packRecord.slice] ?? 0) : 0;
  return chosen === 0 ? sliceOf(record, messageRecord.idHash) : (chosen - 1) % sliceCount;
}
