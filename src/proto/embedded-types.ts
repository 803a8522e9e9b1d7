import type { PackageDefinition } from '@grpc/proto-loader';
import { z } from 'zod';
import { assert } from '../errors/flotilla-error.ts';
import type { EmbeddedMessage, EmbeddedMessages } from '../bytes/embedded-parts.ts';
import type { FieldShape, Shape } from './field-count.ts';

/** The parts of a protobuf DescriptorProto that `EmbeddedTypes` reads. */
const descriptor = z.object({
  name: z.string(),
  field: z.array(z.object({ number: z.number(), label: z.string(), type: z.string(), typeName: z.string() })),
  nestedType: z.array(z.looseObject({ name: z.string() })),
});
const lengthDelimited = 2;

/**
 * Finds, for each message type in a protobuf schema, the fields whose values are themselves messages. Recursive types are
 * supported.
 */
export class EmbeddedTypes {
  readonly #types: PackageDefinition;
  readonly #known = new Map<object, Map<number, EmbeddedMessage>>();

  constructor(types: PackageDefinition) {
    this.#types = types;
  }

  /**
   * Returns the type's embedded-message fields, keyed by tag.
   * @param type the type's DescriptorProto
   */
  of(type: object): EmbeddedMessages {
    const known = this.#known.get(type);
    if (known !== undefined) return known;
    const embedded = new Map<number, EmbeddedMessage>();
    this.#known.set(type, embedded);
    const { field, nestedType } = descriptor.parse(type);
    for (const { number, label, type: kind, typeName } of field) {
      // Skip nested types. The only nested types in the schemas are map entries, which contain no embedded messages.
      if (kind !== 'TYPE_MESSAGE' || nestedType.some(({ name }) => name === typeName)) continue;
      const isRepeated = label === 'LABEL_REPEATED';
      const inner = this.of(this.#find(typeName));
      embedded.set(number * 8 + lengthDelimited, { isRepeated, embedded: inner });
    }
    return embedded;
  }

  /** Describes all fields of a type, which must not be recursive. */
  shapeOf(type: object): Shape {
    const { field, nestedType } = descriptor.parse(type);
    return new Map(
      field.map(({ number, label, type: kind, typeName }): [number, FieldShape] => {
        if (kind === 'TYPE_MESSAGE')
          return [
            number,
            this.shapeOf(nestedType.find(({ name }) => name === typeName) ?? this.#find(typeName)),
          ];
        if (kind === 'TYPE_STRING' || kind === 'TYPE_BYTES') return [number, 'bytes'];
        return [number, label === 'LABEL_REPEATED' ? 'numbers' : 'number'];
      }),
    );
  }

  /**
   * Returns the DescriptorProto of the named message type.
   * @param name the type of a field as the descriptor gives it, which may be a fully qualified or a relative name
   */
  #find(name: string): object {
    const found = Object.entries(this.#types).filter(
      ([whole, definition]) => 'format' in definition && (whole === name || whole.endsWith(`.${name}`)),
    );
    const [only] = found;
    assert(only !== undefined && found.length === 1, `the schema has ${found.length} types ${name}`);
    const [, definition] = only;
    assert('format' in definition, `${name} is a type`);
    return definition.type;
  }
}
