import { compileSql, type CompiledSql } from './sql/compile.ts';
import { parseSql } from './sql/parser.ts';
import { TRUE } from './sql/truth.ts';
import type { ValueType } from './sql/type-check.ts';
import type { Meter } from './meter.ts';

/** The user properties that the leader interprets in selective receives. The expiration is in ms since 1970, and 0 means never. */
export const jmsProperty = { correlationId: 'JMSCorrelationID', expiration: 'JMSExpiration' } as const;

/** The numeric properties that the broker derives, and that `Envelope.nonStrings` therefore omits. */
const numericHeaders = new Set(['JMSPriority', 'JMSTimestamp', 'JMSExpiration', 'JMSXGroupSeq']);

/** Returns a property's type, or undefined if it has none. @param nonStrings from the message's envelope */
export function propertyType(
  name: string,
  text: string | undefined,
  nonStrings: readonly string[] | undefined,
): ValueType | undefined {
  if (text === undefined || nonStrings === undefined || name.startsWith('DLQ_')) return undefined;
  if (!numericHeaders.has(name) && !nonStrings.includes(name)) return 'string';
  return text === 'true' || text === 'false' ? 'boolean' : 'number';
}

export interface Selector extends Pick<CompiledSql, 'estimate'> {
  (properties: Readonly<Record<string, string>>, nonStrings?: readonly string[], meter?: Meter): boolean;
}

/** Compiles a JMS selector to a test of a message's properties. @throws FilterSyntaxError */
export function compileSelector(expression: string): Selector {
  const { names, evaluate, fixedUnits, estimate } = compileSql(parseSql(expression, 'jms'), 'jms');
  const matches = (...[properties, nonStrings, meter]: Parameters<Selector>): boolean => {
    const text = (slot: number): string | undefined => {
      const name = names[slot] ?? '';
      return Object.hasOwn(properties, name) ? properties[name] : undefined;
    };
    const type = (slot: number): ValueType | undefined =>
      propertyType(names[slot] ?? '', text(slot), nonStrings);
    if (meter !== undefined) meter.spent += fixedUnits;
    return evaluate({ text, type, meter }) === TRUE;
  };
  return Object.assign(matches, { estimate });
}
