import { slicesIn, type Placement } from '../../model/placement.ts';
import { messageView } from '../../model/message/message-record.ts';
import type { SendRequest } from '../../store/api.ts';
import { messageGroupHash } from '../../model/message/record-fields.ts';
import { messageType } from '../../model/message/fields.ts';

/**
 * Returns the slice of each message in a FIFO send, or undefined if the messages are not FIFO. The hash of the message group
 * selects a queue, and in a FIFO topic each queue is one slice.
 */
export function slicesInOrder(
  { records, count }: SendRequest,
  { owners }: Placement,
): readonly number[] | undefined {
  if (messageView.messageType(records, 0) !== messageType.FIFO) return undefined;
  const slices: number[] = [];
  for (let at = 0, i = 0; i < count; i++) {
    slices.push((messageGroupHash(records, at) ?? 0) % slicesIn(owners));
    at += messageView.bytes(records, at);
  }
  return slices;
}
