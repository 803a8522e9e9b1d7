import { slicesIn, type Placement } from '../../model/placement.ts';
import { messageView } from '../../model/message/message-record.ts';
import type { SendRequest } from '../../store/api.ts';
import { messageGroupHash } from '../../model/message/record-fields.ts';
import { messageType } from '../../model/message/fields.ts';
import { hasJmsGroup, jmsGroupHash } from '../../model/message/jms-group.ts';

/**
 * Returns the slice of each message in a send, or undefined if no message has a message group. The hash of the message group
 * selects the slice, and in a FIFO topic each queue is one slice.
 */
export function slicesInOrder(
  { records, count }: SendRequest,
  { owners }: Placement,
): readonly number[] | undefined {
  if (messageView.messageType(records, 0) !== messageType.FIFO && !includesJmsGroup(records))
    return undefined;
  const slices: number[] = [];
  for (let at = 0, i = 0; i < count; i++) {
    slices.push((messageGroupHash(records, at) ?? jmsGroupHash(records, at) ?? 0) % slicesIn(owners));
    at += messageView.bytes(records, at);
  }
  return slices;
}

function includesJmsGroup(records: Buffer): boolean {
  for (let at = 0; at < records.length; at += messageView.bytes(records, at))
    if (hasJmsGroup(records, at)) return true;
  return false;
}
