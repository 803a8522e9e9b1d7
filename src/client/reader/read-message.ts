import type { Message } from '../messages/message.ts';
import { PlainMessage, type MessagePlace } from '../messages/plain-message.ts';

/** Decodes a message for a reader. If the codec fails, the message is still returned, and accessing its `value` throws the error. */
export function readMessage<Out>(
  topic: string,
  place: MessagePlace,
  body: Buffer,
  decode: (body: Buffer) => Out,
): Message<Out> {
  try {
    return new PlainMessage(topic, place, body, decode(body));
  } catch (error) {
    return undecodable(topic, place, body, error);
  }
}

/** Like `readMessage`, for a codec that may return a promise. */
export function readAsync<Out>(
  topic: string,
  place: MessagePlace,
  body: Buffer,
  decode: (body: Buffer) => Out | Promise<Out>,
): Message<Out> | Promise<Message<Out>> {
  try {
    const value = decode(body);
    if (!(value instanceof Promise)) return new PlainMessage(topic, place, body, value);
    return value.then(
      (decoded: Out) => new PlainMessage(topic, place, body, decoded),
      (error: unknown) => undecodable(topic, place, body, error),
    );
  } catch (error) {
    return undecodable(topic, place, body, error);
  }
}

/** Creates a message whose `value` throws the codec's error. */
function undecodable(topic: string, place: MessagePlace, body: Buffer, error: unknown): Message<never> {
  const { value: _, ...parts } = Object.assign({}, new PlainMessage(topic, place, body, undefined));
  const message = {
    ...parts,
    get value(): never {
      throw error;
    },
  };
  return Object.defineProperty(message, 'value', { enumerable: false });
}
