import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { MessageType } from '../../model/message/fields.ts';

const byOptions = {
  NORMAL:
    'to send another type, use messageGroup (FIFO), delayMs or deliverAt (DELAY), priority (PRIORITY) or transactions() (TRANSACTION)',
  FIFO: 'messageGroup makes this a FIFO message',
  DELAY: 'delayMs or deliverAt makes this a DELAY message',
  PRIORITY: 'priority makes this a PRIORITY message',
  TRANSACTION: 'transactions() makes this a TRANSACTION message',
} as const satisfies Record<MessageType, string>;

/**
 * Adds a hint to a TOPIC_TYPE_MISMATCH error that explains which send options select the message type. The server's text only
 * names the types, but SDK users never set a type directly. Other errors are returned unchanged.
 */
export function withReason(error: unknown, type: MessageType): unknown {
  if (!FlotillaError.is(error, 'TOPIC_TYPE_MISMATCH')) return error;
  const { code, message, messageId } = error;
  return new FlotillaError(code, `${message}; ${byOptions[type]}`, { cause: error, messageId });
}
