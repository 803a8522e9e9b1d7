import { randomFillSync } from 'node:crypto';
import { formatDuration } from '../../model/unit-syntax.ts';
import { systemNames, type ClassicContent } from '../../model/classic/content.ts';
import { classicRecord, type Handling } from '../../model/classic/record.ts';
import { isOrdered, type TopicType } from '../../model/topics.ts';
import { limits } from '../validate/limits.ts';
import { Rejected, asRefusal } from '../validate/rejected.ts';
import { mapInTurns } from '../../runtime/map-in-turns.ts';
import { done, type Checked } from '../../errors/outcome.ts';
import { withReturnAddressOf } from '../../model/classic/requests.ts';
import type { Clock } from '../../runtime/clock.ts';

/** A message from a classic producer. The front must have checked that its properties fit in a classic message. */
export interface ClassicSend {
  readonly content: ClassicContent;
  readonly handling: Handling;
}

const keyBytes = 16;
/** Random bytes are fetched in bulk, because each call to node:crypto is slow. */
const randomKeys = new Uint8Array(256 * keyBytes);
let usedBytes = randomKeys.length;

/**
 * Returns a deduplication key that no other message has. The key cannot depend on the message id, because classic applications
 * send the same id again on purpose. A retry by the gateway reuses the record, and is therefore still stored only once.
 */
export function uniqueKey(): Uint8Array {
  if (usedBytes === randomKeys.length) {
    randomFillSync(randomKeys);
    usedBytes = 0;
  }
  return randomKeys.slice(usedBytes, (usedBytes += keyBytes));
}

/**
 * @param allowsEmptyBody true for a copy of a stored message, because an MQTT message may be empty
 * @throws Rejected if the message exceeds a limit
 */
export function checkSend(
  { content, handling }: ClassicSend,
  { nowMs, delayMsMax }: { readonly nowMs: number; readonly delayMsMax: number },
  allowsEmptyBody = false,
): void {
  const { length } = content.body;
  if (length === 0 && !allowsEmptyBody) throw new Rejected('bodyEmpty', 'the body is empty');
  if (length > limits.bodyBytes)
    throw new Rejected('bodyTooLarge', `the body has ${length} bytes; the limit is ${limits.bodyBytes}`);
  if (handling.type === 'DELAY' && (handling.timeMs ?? 0) > nowMs + delayMsMax)
    throw new Rejected(
      'deliveryTime',
      `the delivery time is more than ${formatDuration(delayMsMax)} in the future; raise messages.maxDelay on the brokers`,
    );
}

/**
 * Returns how a topic of the given type stores the message. Classic producers do not declare FIFO and priority messages, so a
 * plain message takes the topic's type. In a FIFO topic, it does so only if its sharding key is a valid message group.
 */
export function handlingIn(type: TopicType, { content, handling }: ClassicSend): Handling {
  if (handling.type !== 'NORMAL') return handling;
  if (type === 'PRIORITY') return { type };
  if (!isOrdered(type)) return handling;
  const bytes = Buffer.byteLength(content.properties.get(systemNames.messageGroup) ?? '');
  return bytes > 0 && bytes < limits.messageGroupBytes ? { type: 'FIFO' } : handling;
}

const weightOf = ({ content }: ClassicSend): number => 1 + content.properties.size / 8;

/** Validates a send's messages, and builds their records. Only a large batch returns a promise. */
export function prepareSend(
  messages: readonly ClassicSend[],
  { type, user }: { readonly type: TopicType; readonly user: string },
  times: Parameters<typeof checkSend>[1],
  clock: Clock,
): Checked<Buffer[]> | Promise<Checked<Buffer[]>> {
  const recordOf = (message: ClassicSend): Buffer => {
    checkSend(message, times);
    return classicRecord(withReturnAddressOf(user, message.content), handlingIn(type, message), uniqueKey());
  };
  try {
    const records = mapInTurns(messages, weightOf, recordOf, clock);
    return Array.isArray(records)
      ? done(records)
      : records.then((value): Checked<Buffer[]> => ({ kind: 'done', value }), asRefusal);
  } catch (error) {
    return asRefusal(error);
  }
}
