import type { ClassicContent } from '../../model/classic/content.ts';
import { classicRecord } from '../../model/classic/record.ts';
import type { MessageType } from '../../model/message/fields.ts';
import { messageRecord } from '../../model/message/message-record.ts';
import { deadLetterTopicOf } from '../../model/resource-key.ts';
import { deadLetterRecord, type DeadLetterFacts } from './dead-letter.ts';

/**
 * Converts the retry of a classic consumer into a dead letter of the same form as those of gRPC consumers, so that it can be
 * listed and redriven.
 * @param original the topic to which a redrive sends the message, and a message type that this topic accepts
 * @param key the dead letter's 16-byte deduplication key
 */
export function deadLetterOfRetry(
  retry: ClassicContent,
  { topic, type }: { readonly topic: string; readonly type: MessageType },
  facts: DeadLetterFacts,
  key: Uint8Array,
): Buffer {
  const properties = new Map(retry.properties);
  for (const name of ['RECONSUME_TIME', 'MAX_RECONSUME_TIMES']) properties.delete(name);
  if (topic !== retry.topic) properties.delete('RETRY_TOPIC');
  const original = classicRecord(
    { ...retry, topic, properties, reconsumeTimes: 0, origin: undefined },
    { type },
    key,
  );
  const record = deadLetterRecord(original, deadLetterTopicOf(facts.group), facts);
  record.set(key, messageRecord.idHash);
  return record;
}
