import { z } from 'zod';
import type { Key } from '../../config/key.ts';
import { printLines } from '../shared/format.ts';
import { tableOf } from './run.ts';

/** The schema of one nested mapping in the configuration file. */
interface Section {
  readonly type: 'object';
  readonly additionalProperties: false;
  readonly properties: Record<string, object>;
}

/** Prints the JSON Schema of the configuration file. No key is required, because any key can be set in the environment instead. */
export function printSchema(kind: string): void {
  const keys = Object.entries(tableOf(kind)).map(([name, key]) => [name.split('.'), key] as const);
  const schema = { $schema: 'http://json-schema.org/draft-07/schema#', ...sectionOf(keys) };
  printLines(JSON.stringify(schema, undefined, 2));
}

type PlacedKey = readonly [path: readonly string[], key: Key<unknown>];

function sectionOf(keys: readonly PlacedKey[]): Section {
  const properties: Record<string, object> = {};
  for (const [[name = ''], key] of keys) {
    const inside = keys.filter(([path]) => path.length > 1 && path[0] === name);
    properties[name] =
      inside.length > 0 ? sectionOf(inside.map(([path, one]) => [path.slice(1), one])) : valueOf(key);
  }
  return { type: 'object', additionalProperties: false, properties };
}

function valueOf({ schema, type, about, fallback }: Key<unknown>): object {
  return {
    description: `${about} (${type})`,
    ...(schema instanceof z.ZodEnum && { enum: schema.options }),
    ...(fallback !== undefined && { default: fallback }),
  };
}
