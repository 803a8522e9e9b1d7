import { DecodeError, Reader } from '../bytes/bytes.ts';
import { skipField, wireType } from '../bytes/protobuf.ts';

/** The fields of a protobuf type by number. A field that is itself a message has that message's shape. */
export type Shape = ReadonlyMap<number, FieldShape>;
export type FieldShape = Shape | 'bytes' | 'number' | 'numbers';

/**
 * Checks that a message has at most `limit` fields at all depths, without decoding it. It also checks which fields have a length,
 * because protobufjs ignores wire types and could otherwise find fields that were not counted.
 * @throws DecodeError
 */
export function checkFieldCount(message: Buffer, shape: Shape, limit: number): void {
  let remaining = limit;
  const visit = (reader: Reader, fields: Shape): void => {
    while (reader.remaining > 0 && --remaining >= 0) {
      const tag = reader.varint();
      const field = fields.get(tag >>> 3);
      const hasLength = tag % 8 === wireType.bytes;
      if (field === 'numbers' && hasLength) remaining -= reader.bytes().length;
      else if (field === undefined || field === 'numbers') skipField(reader, tag);
      else if (hasLength === (field === 'number')) throw new DecodeError('a field has the wrong type');
      else if (typeof field === 'string') skipField(reader, tag);
      else visit(reader.sub(reader.varint()), field);
    }
  };
  visit(new Reader(message), shape);
  if (remaining < 0) throw new DecodeError(`the request has more than ${limit} fields`);
}
