import type { PropertySource } from './sql/compile.ts';
import { tagName } from './sql/implied-values.ts';
import { keysName, type Dialect } from './sql/lexer.ts';
import type { ValueType } from './sql/type-check.ts';
import { propertyType } from './selector.ts';
import { decodeEnvelope } from '../message/jms-envelope.ts';
import { messageView } from '../message/message-record.ts';
import { messageTag, propertyTag } from '../message/fields.ts';
import { keysOf } from '../message/record-fields.ts';
import { FieldCursor } from '../../bytes/field-cursor.ts';
import { workUnits, type Meter } from './meter.ts';

const comparedNamesMax = 8;

/**
 * Reads message properties for an SQL filter. The reader decodes only the properties that the filter uses, and holds the values
 * of one message at a time. The caller must pass only records that the gateway has validated.
 */
export class PropertyReader implements PropertySource {
  meter: Meter | undefined;
  /** The work units of the latest `load`. */
  units = 0;
  readonly #names: readonly Buffer[];
  /** The slots by name, if there are too many names to compare each with every property. */
  readonly #slots: ReadonlyMap<string, number> | undefined;
  /** The names as text if the reader provides types, and otherwise undefined. */
  readonly #typedNames: readonly string[] | undefined;
  readonly #texts: (string | undefined)[];
  readonly #tagSlot: number;
  readonly #keysSlot: number;
  readonly #fields = new FieldCursor();
  readonly #entry = new FieldCursor();
  #nonStrings: readonly string[] | undefined;

  constructor(names: readonly string[], dialect: Dialect = 'sql') {
    this.#typedNames = dialect === 'jms' ? names : undefined;
    this.#names = names.map((name) => Buffer.from(name));
    this.#slots =
      names.length > comparedNamesMax ? new Map(names.map((name, slot) => [name, slot])) : undefined;
    this.#texts = names.map(() => undefined);
    this.#tagSlot = names.indexOf(tagName);
    this.#keysSlot = names.indexOf(keysName);
  }

  text(slot: number): string | undefined {
    return this.#texts[slot];
  }

  type(slot: number): ValueType | undefined {
    return propertyType(this.#typedNames?.[slot] ?? '', this.#texts[slot], this.#nonStrings);
  }

  /** Reads the properties of a stored record, without keeping a reference to the record. */
  load(record: Buffer): void {
    this.#texts.fill(undefined);
    this.#nonStrings = undefined;
    this.units = 0;
    const message = messageView.message(record, 0);
    for (const field = this.#fields.reset(message, 0, message.length); field.next();)
      if (field.tag === messageTag.userProperties) this.#property(message, field);
      else if (field.tag === messageTag.jms && this.#typedNames !== undefined)
        this.#nonStrings = decodeEnvelope(message.subarray(field.start, field.end))?.nonStrings;
    // Expose the message's tag as the property `TAGS`. The name is reserved, so no user property is overwritten.
    if (this.#tagSlot >= 0) this.#texts[this.#tagSlot] = messageView.tag(record, 0);
    if (this.#keysSlot >= 0) this.#texts[this.#keysSlot] = keysOf(record, 0).join(' ') || undefined;
  }

  #property(message: Buffer, { start, end }: FieldCursor): void {
    let keyStart = 0;
    let keyEnd = 0;
    let valueStart = 0;
    let valueEnd = 0;
    for (const entry = this.#entry.reset(message, start, end); entry.next();) {
      if (entry.tag === propertyTag.key) {
        keyStart = entry.start;
        keyEnd = entry.end;
      } else if (entry.tag === propertyTag.value) {
        valueStart = entry.start;
        valueEnd = entry.end;
      }
    }
    const slot = this.#slotOf(message, keyStart, keyEnd);
    this.units += workUnits.property;
    if (slot < 0) return;
    this.units += valueEnd - valueStart;
    this.#texts[slot] = message.toString('utf8', valueStart, valueEnd);
  }

  /**
   * Returns the index in `#names` of a property name, or -1 if the filter does not use the property. The name is at bytes [start,
   * end) of `message`. The search uses a plain loop to avoid allocating a closure per property.
   */
  #slotOf(message: Buffer, start: number, end: number): number {
    if (this.#slots !== undefined) return this.#slots.get(message.toString('utf8', start, end)) ?? -1;
    for (let slot = 0; slot < this.#names.length; slot++) {
      const name = this.#names[slot];
      if (name?.length === end - start && message.compare(name, 0, name.length, start, end) === 0)
        return slot;
    }
    return -1;
  }
}
