import type { MessageFilter } from './message-filter.ts';
import { PropertyReader } from './properties.ts';
import { jmsProperty } from './selector.ts';
import type { Condition } from './sql/ast.ts';
import { compileSql, type CompiledSql } from './sql/compile.ts';
import type { Dialect } from './sql/lexer.ts';
import { TRUE } from './sql/truth.ts';
import { impliedValues, tagName } from './sql/implied-values.ts';
import { TagHashes } from './tag-hashes.ts';
import type { Meter } from './meter.ts';

/** Matches the messages for which an SQL92 condition is TRUE, as opposed to FALSE or UNKNOWN. */
export class SqlFilter implements MessageFilter {
  readonly correlationId: string | undefined;
  readonly #properties: PropertyReader;
  readonly #compiled: CompiledSql;
  readonly #hashes: TagHashes | undefined;

  constructor(condition: Condition, dialect: Dialect) {
    this.#compiled = compileSql(condition, dialect);
    this.#properties = new PropertyReader(this.#compiled.names, dialect);
    const tags = impliedValues(condition, tagName);
    this.#hashes = tags && new TagHashes(tags);
    const ids = [...(impliedValues(condition, jmsProperty.correlationId) ?? [])];
    this.correlationId = ids.length === 1 ? ids[0] : undefined;
  }

  mayMatch(tagHash: Buffer | undefined): boolean {
    return this.#hashes?.mayHave(tagHash) ?? true;
  }

  readonly estimate = (record: Buffer): number => this.#compiled.estimate(record.length);

  matches(record: Buffer, meter?: Meter): boolean {
    const properties = this.#properties;
    properties.load(record);
    properties.meter = meter;
    if (meter !== undefined) meter.spent += this.#compiled.fixedUnits + properties.units;
    return this.#compiled.evaluate(properties) === TRUE;
  }
}
