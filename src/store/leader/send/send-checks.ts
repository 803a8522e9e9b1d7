import { refused, type Outcome } from '../../../errors/outcome.ts';
import { notInQueue, type SendRequest } from '../../api.ts';
import { packRecord, isPack } from '../../../model/message/pack/layout.ts';
import { hasTopic, messageEnd, priorityOf } from '../../../model/message/record-fields.ts';
import { messageType, type MessageType } from '../../../model/message/fields.ts';
import { isWholePack } from '../../messages/packed-message.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import type { TopicState } from '../../topics/topics.ts';
import { messageRecord } from '../../../model/message/message-record.ts';
import type { PendingType } from './dedup.ts';
import { acceptedTypes, accepts, isOrdered, typeAdvice, type TopicConfig } from '../../../model/topics.ts';

const typeNames: readonly MessageType[] = ['NORMAL', 'FIFO', 'DELAY', 'TRANSACTION', 'PRIORITY'];
const typesByCode = new Map<number, MessageType>(typeNames.map((name) => [messageType[name], name]));

/** Returns a refusal if the messages do not fit in one log entry. */
export function tooLarge({ length }: Pick<Buffer, 'length'>, max: number): Outcome<never> | undefined {
  if (length <= max) return undefined;
  return refused(
    'LIMIT_EXCEEDED',
    `the messages need ${length} bytes, but the segment size of this broker group allows at most ${max}`,
  );
}

/** Returns a refusal if the messages are malformed or the topic does not accept them. */
export function checkMessages(request: SendRequest, topic: TopicState): Outcome<never> | undefined {
  const { permission, name } = topic.config;
  if (permission === 'NONE' || permission === 'READ') {
    return refused('TOPIC_FORBIDDEN', `topic ${name} is not writable`);
  }
  // Clients may not write to dead-letter topics. A dead letter names the topic that a redrive writes to, so a forged dead letter
  // would let a client write to a forbidden topic.
  if (name.includes('%DLQ%') && groupOfDeadLetters(name) !== undefined)
    return refused(
      'TOPIC_FORBIDDEN',
      `topic ${name} is a dead-letter topic; only the server can write to it`,
    );
  return isPack(request.records) ? packRefusal(request, topic) : recordsRefusal(request, topic);
}

function recordsRefusal(request: SendRequest, topic: TopicState): Outcome<never> | undefined {
  const { name } = topic.config;
  let at = 0;
  for (let i = 0; i < request.count; i++) {
    const end = messageEnd(request.records, at);
    if (end < 0 || !hasTopic(request.records, at, topic.nameBytes)) {
      return refused('INVALID_ARGUMENT', `message ${i} is malformed or does not belong to topic ${name}`);
    }
    const refusal =
      request.allowsAnyType === true ? undefined : typeRefusal(topic.config, request.records, at);
    if (refusal !== undefined) return refusal;
    at = end;
  }
  const whole = at === request.records.length && request.count > 0;
  return whole
    ? undefined
    : refused('INVALID_ARGUMENT', 'the number of records does not match the count in the request');
}

/**
 * Checks a send whose message id is already stored. Returns a refusal if the id belongs to a recalled message or an ended
 * transaction, and undefined if the send is an ordinary duplicate.
 */
export function endedId(type: PendingType | undefined, queueId: number): Outcome<never> | undefined {
  if (type !== 'TRANSACTION' && queueId !== notInQueue) return undefined;
  const ended = queueId === notInQueue ? 'was rolled back' : 'was committed';
  const earlier = type === 'TRANSACTION' ? `a transaction that ${ended}` : 'a message that was recalled';
  return refused('INVALID_ARGUMENT', `the message id belongs to ${earlier}; give a new message a new id`);
}

function packRefusal({ records, count }: SendRequest, topic: TopicState): Outcome<never> | undefined {
  const isWhole = isWholePack(records) && records.readUInt32LE(packRecord.count) === count;
  if (!isWhole || !hasTopic(records, 0, topic.nameBytes))
    return refused(
      'INVALID_ARGUMENT',
      `the pack is malformed or does not belong to topic ${topic.config.name}`,
    );
  const { type } = topic.config;
  return accepts(type, 'NORMAL') && !isOrdered(type) ? undefined : wrongType(topic.config, 'NORMAL');
}

function typeRefusal(config: TopicConfig, records: Buffer, at: number): Outcome<never> | undefined {
  const declared = typesByCode.get(records.readUInt8(at + messageRecord.messageType) || messageType.NORMAL);
  // Any other topic would silently ignore the priority of a delayed message.
  const type = declared === 'DELAY' && priorityOf(records, at) > 0 ? 'PRIORITY' : declared;
  return type !== undefined && accepts(config.type, type) ? undefined : wrongType(config, type);
}

function wrongType(config: TopicConfig, sent: MessageType | undefined): Outcome<never> {
  const text = `topic ${config.name} accepts only messages of type ${acceptedTypes(config.type).join(', ')}`;
  const advice = sent === undefined ? '' : `; for ${sent} messages, ${typeAdvice(config, sent)}`;
  return refused('TOPIC_TYPE_MISMATCH', text + advice);
}
