import { Writer } from '../../bytes/bytes.ts';
import type { EncodedMessages } from '../../model/message/record-encoder.ts';
import { checkPack } from './check-pack.ts';
import { limits } from './limits.ts';
import { messagesTag, prepareRequest, type PreparedMessages, type PrepareOptions } from './prepare.ts';

/**
 * Validates a pack or one encoded message. Empty bodies are allowed by default, as in MQTT and JMS.
 * @throws Rejected
 */
export function prepareEncoded(
  encoded: EncodedMessages,
  nowMs: number,
  {
    delayMsMax = limits.delayMs,
    allowsEmptyBody = true,
  }: Pick<PrepareOptions, 'delayMsMax' | 'allowsEmptyBody'> = {},
): PreparedMessages {
  if ('pack' in encoded) return checkPack(encoded.pack, nowMs, { allowsEmptyBody });
  const { message } = encoded;
  const request = new Writer({ capacity: message.length + 16 }).u8(messagesTag).bytes(message).finish();
  const prepared = prepareRequest(request, { namespace: '', nowMs, delayMsMax, allowsEmptyBody });
  if (!prepared.ok) throw prepared.rejected;
  return prepared;
}
