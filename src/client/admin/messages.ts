import { performance } from 'node:perf_hooks';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { searchLimits, type MessageSearch } from '../../model/message-search.ts';
import { storedMessage } from '../../model/message/stored-message.ts';
import { delayedKind, messageKind, messageRecord } from '../../model/message/message-record.ts';
import type { Message, Position } from '../messages/message.ts';
import { MessageFields } from '../../model/message/decode-message.ts';

/** Search criteria. A message must match all criteria that are set. */
export interface FindMessages {
  readonly topic: string;
  /** Matches messages with this message id. */
  readonly id?: string | undefined;
  readonly key?: string | undefined;
  readonly tag?: string | undefined;
  /** Matches messages stored at or after this time. */
  readonly from?: Date | undefined;
  /** Matches messages stored before this time. */
  readonly to?: Date | undefined;
  /** The maximum number of messages to return, 1 to 1,000. @default 100 */
  readonly max?: number | undefined;
  /** Continues an earlier search. Pass the `next` value from the earlier result. */
  readonly after?: string | undefined;
}

export interface FoundMessages {
  readonly messages: readonly FoundMessage[];
  /** The cursor for continuing the search: pass it as the `after` option of the next call. Undefined if the search is complete. */
  readonly next: string | undefined;
  /** The names of the broker groups that could not be queried. Messages in these broker groups are missing from the result. */
  readonly missing: readonly string[];
}

/** A stored message that a search has found. */
export interface FoundMessage extends Omit<Message, 'value' | keyof Position> {
  readonly brokerGroup: string;
  /** The message's queue and offset. Undefined while the message is delayed or its transaction is open. */
  readonly place: Position | undefined;
  /** What the message is waiting for: its delivery time, or the end of its transaction. Undefined if it is already in a queue. */
  readonly waitsFor: 'delivery' | 'transaction' | undefined;
  readonly storedAt: Date;
  /** Set to the error text if the compressed body cannot be decompressed. `body` then contains the bytes as they are stored. */
  readonly bodyError?: string;
}

/** One page of search results, as returned by a server. */
export interface SearchedMessages {
  readonly messages: readonly { readonly brokerGroup: string; readonly record: Buffer }[];
  /** The cursor for the next request, or '' if the search is complete. */
  readonly next: string;
  readonly missing: readonly string[];
}

/** Sends the requests of a message search to the cluster, one page at a time. */
export interface MessageSource {
  /** The deadline of the search, as a `performance.now()` time. After the deadline, the search returns the results it has so far. */
  readonly untilMs: number;
  search(step: MessageSearch & { readonly after: string }): Promise<SearchedMessages>;
}

/** Fetches pages of search results until `max` messages are found, the search is complete, or the deadline has passed. */
export async function findMessages(search: FindMessages, source: MessageSource): Promise<FoundMessages> {
  const { max = searchLimits.defaultMessages, after = '' } = search;
  const wanted = wantedBy(search);
  const messages: FoundMessage[] = [];
  const missing = new Set<string>();
  let next = after;
  do {
    const step = await source.search({ ...wanted, max: max - messages.length, after: next });
    for (const { brokerGroup, record } of step.messages) messages.push(foundMessage(brokerGroup, record));
    for (const group of step.missing) missing.add(group);
    ({ next } = step);
  } while (next !== '' && messages.length < max && performance.now() < source.untilMs);
  return { messages, next: next === '' ? undefined : next, missing: [...missing] };
}

function wantedBy({
  topic,
  id = '',
  key = '',
  tag = '',
  from,
  to,
}: FindMessages): Omit<MessageSearch, 'max'> {
  return { topic, messageId: id, key, tag, fromMs: from?.getTime() ?? 0, toMs: to?.getTime() ?? 0 };
}

/**
 * Returns the first stored message with this id.
 * @param topic the topic to search, or '' to search all topics
 */
export async function firstWithId(id: string, topic: string, source: MessageSource): Promise<FoundMessage> {
  const { messages, next, missing } = await findMessages({ topic, id, max: 1 }, source);
  const [first] = messages;
  if (first !== undefined) return first;
  if (next !== undefined)
    throw new FlotillaError('UNREACHABLE', `the search for message ${id} timed out before it finished`);
  if (missing.length > 0)
    throw new FlotillaError(
      'NO_LEADER',
      `no message ${id} was found, but broker group ${missing.join(', ')} does not respond`,
    );
  throw new FlotillaError('MESSAGE_NOT_FOUND', `no stored message has the id ${id}`);
}

export function foundMessage(brokerGroup: string, record: Buffer): FoundMessage {
  const {
    topic,
    messageId: id,
    queueId,
    queueOffset: offset,
    storeTimestamp,
    message,
  } = storedMessage(record);
  const fields = new MessageFields(message);
  const { tag, keys, priority, bornMs, traceContext } = fields;
  const kind = record[messageRecord.kind];
  const waitsFor = kind === messageKind ? undefined : kind === delayedKind ? 'delivery' : 'transaction';
  return {
    brokerGroup,
    topic,
    id,
    place: waitsFor === undefined ? { queueId, offset } : undefined,
    waitsFor,
    storedAt: new Date(storeTimestamp),
    bornAt: new Date(bornMs),
    tag,
    keys,
    properties: fields.properties,
    messageGroup: fields.messageGroup,
    priority,
    traceContext,
    ...fields.readableBody(),
  };
}
