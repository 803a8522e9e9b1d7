import { DecodeError, Reader } from '../bytes/bytes.ts';
import { skipField, wireType } from '../bytes/protobuf.ts';

/** The fields of a protobuf type by number. A field that is itself a message has that message's shape. */
export type Shape = ReadonlyMap<number, FieldShape>;
export type FieldShape = Shape | 'bytes' | 'number' | 'numbers';

/** The maximum number of parts of a request, at all depths. */
export interface PartLimits {
  /** Four bytes of a packed list count as one field. */
  readonly fields: number;
  /** The number of fields that are messages, which cost the most to decode. */
  readonly messages: number;
}

/**
 * Checks that a message is within the limits, without decoding it. It also checks which fields have a length,
 * because protobufjs ignores wire types and could otherwise find fields that were not counted.
 * @throws DecodeError
 */
export function checkFieldCount(message: Buffer, shape: Shape, limits: PartLimits): void {
  let { fields: remaining, messages } = limits;
  const visit = (reader: Reader, fields: Shape): void => {
    while (reader.remaining > 0 && --remaining >= 0) {
      const tag = reader.varint();
      const field = fields.get(tag >>> 3);
      const hasLength = tag % 8 === wireType.bytes;
      if (field === 'numbers' && hasLength) remaining -= reader.bytes().length / 4;
      else if (field === undefined || field === 'numbers') skipField(reader, tag);
      else if (hasLength === (field === 'number')) throw new DecodeError('a field has the wrong type');
      else if (typeof field === 'string') skipField(reader, tag);
      else if (--messages < 0)
        throw new DecodeError(`the request has more than ${limits.messages} embedded messages`);
      else visit(reader.sub(reader.varint()), field);
    }
  };
  visit(new Reader(message), shape);
  if (remaining < 0) throw new DecodeError(`the request has more than ${limits.fields} fields`);
}
