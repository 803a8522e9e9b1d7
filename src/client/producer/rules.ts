import { callback, expected, named, optional, options, shape, text } from '../arguments/expect.ts';
import { callRules } from '../arguments/rules.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Receipt } from '../messages/message.ts';
import type { RoomOptions } from './producer.ts';
import { topicOrName } from '../messages/topic.ts';

export const roomOptions = options<RoomOptions>('room', { ...callRules, topic: optional(topicOrName) });
export const sendAllOptions = options<CallOptions & { readonly each: unknown }>('sendAll', {
  ...callRules,
  each: optional(callback),
});
/**
 * Validates the iterable that is passed to `sendAll`. Strings and byte arrays are rejected, because they are iterable but are
 * never meant as a list of messages.
 */
export const values = expected(
  'an iterable of messages, such as an array or a stream',
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    !(value instanceof Uint8Array) &&
    (Symbol.iterator in value || Symbol.asyncIterator in value),
);
export const receipt = shape<Pick<Receipt, 'topic' | 'recallHandle'>>({
  topic: named('a topic'),
  recallHandle: optional(text),
});
