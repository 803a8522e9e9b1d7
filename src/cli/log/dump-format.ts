import { MessageFields } from '../../model/message/decode-message.ts';
import { bodyText } from '../message/message-printer.ts';

/** Returns a deep copy of the value, with every Buffer replaced by a hex string. */
export function plain(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_key, field: unknown) =>
      isBufferJson(field) ? Buffer.from(field.data).toString('hex') : field,
    ),
  );
}

/**
 * Whether the value is the result of `Buffer.toJSON`. `JSON.stringify` calls `toJSON` before its replacer function, so the
 * replacer never receives the Buffer itself.
 */
function isBufferJson(value: unknown): value is { data: readonly number[] } {
  return (
    typeof value === 'object' &&
    value !== null &&
    'type' in value &&
    value.type === 'Buffer' &&
    'data' in value
  );
}

/** Decodes the fields of a stored message that a dump shows. */
export function contentOf(message: Buffer): object {
  const fields = new MessageFields(message);
  const { tag, keys, properties, messageGroup } = fields;
  const { body, bodyError } = fields.readableBody();
  return { tag, keys, properties, messageGroup, ...bodyText(body), bodyError };
}
