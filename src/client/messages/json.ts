import { isPromise } from 'node:util/types';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { expect, isObject, optional, shown, type Rule } from '../arguments/expect.ts';
import type { Codec } from './topic.ts';

/** The interface that zod, valibot, arktype and other schema libraries implement: https://standardschema.dev, version 1. */
export interface StandardSchema<In, Out> {
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly input: In; readonly output: Out } | undefined;
  };
}

/**
 * Returns a codec that encodes values as JSON. With a schema, which may be asynchronous, values are validated both when they are
 * sent and when they are received.
 */
export function json<T>(): Codec<T>;
export function json<In, Out>(schema: StandardSchema<In, Out>): Codec<In, Out>;
export function json(schema?: StandardSchema<unknown, unknown>): Codec<unknown> {
  expect('schema', schema, optional(standardSchema));
  if (schema === undefined) return { encode: written, decode: parsed };
  const encodeAsync = (value: unknown): string | Promise<string> => {
    const text = written(value);
    // Validate the value as parsed back from JSON, because that is what consumers will see. A Date, a Map or NaN does not survive
    // the conversion to JSON.
    return validated(schema, JSON.parse(text), (result) => {
      if (result.issues === undefined) return text;
      return validated(schema, value, (original) => {
        throw invalid(
          original.issues ??
            `${result.issues} after conversion to JSON; use a type that survives a JSON round trip, or a schema that coerces the value`,
        );
      });
    });
  };
  const decodeAsync = (body: Buffer): unknown =>
    validated(schema, parsed(body), ({ value, issues }) => {
      if (issues !== undefined) throw invalid(issues);
      return value;
    });
  // Make the async functions non-enumerable. Otherwise `{ ...json(schema), encode }` would copy them, and the client would call
  // the copied `encodeAsync` instead of the application's own `encode`.
  return Object.defineProperties(
    { encode: (value: unknown) => now(encodeAsync(value)), decode: (body: Buffer) => now(decodeAsync(body)) },
    { encodeAsync: { value: encodeAsync }, decodeAsync: { value: decodeAsync } },
  );
}

function parsed(body: Buffer): unknown {
  return JSON.parse(body.toString());
}

function invalid(message: string, cause?: unknown): FlotillaError {
  return new FlotillaError('INVALID_ARGUMENT', message, { cause });
}

function now<T>(result: T | Promise<T>): T {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw invalid('the schema is asynchronous; call encodeAsync or decodeAsync');
}

/** Checks that an argument is a Standard Schema. Depending on the schema library, a schema is either an object or a function. */
const standardSchema: Rule = (value) => {
  const standard: unknown =
    typeof value === 'function' ? Reflect.get(value, '~standard') : isObject(value) && value['~standard'];
  const isRight = isObject(standard) && typeof standard['validate'] === 'function';
  return isRight ? undefined : `: expected a Standard Schema, such as a zod schema, not ${shown(value)}`;
};

function written(value: unknown): string {
  let text: unknown;
  try {
    text = JSON.stringify(value);
  } catch (error) {
    // Keep only the first line, because for a circular structure V8 lists the whole cycle on the following lines.
    const [reason = ''] = toError(error).message.split('\n', 1);
    throw new FlotillaError('INVALID_ARGUMENT', `value: cannot be serialized as JSON: ${reason}`, {
      cause: error,
    });
  }
  if (typeof text === 'string') return text;
  throw new FlotillaError('INVALID_ARGUMENT', `value: JSON cannot represent the type ${typeof value}`);
}

interface Validation {
  readonly value?: unknown;
  /** A description of the validation errors, or undefined if the value is valid. */
  readonly issues?: string;
}

/**
 * Validates a value against the schema, and passes the result to `use`. Returns a promise only if the schema's `validate`
 * function returns one. Note that even a synchronous zod schema returns a promise when one of its transforms throws.
 */
function validated<T>(
  schema: StandardSchema<unknown, unknown>,
  value: unknown,
  use: (result: Validation) => T | Promise<T>,
): T | Promise<T> {
  const result = schema['~standard'].validate(value);
  if (!isPromise(result)) return use(validationOf(result));
  return Promise.resolve(result).then(
    (later) => use(validationOf(later)),
    (error: unknown) => Promise.reject(invalid(`the schema threw: ${toError(error).message}`, error)),
  );
}

function validationOf(result: unknown): Validation {
  if (!isObject(result)) throw invalid('the schema is not a Standard Schema');
  const { issues, value } = result;
  return Array.isArray(issues) ? { issues: issues.map(issueText).join('; ') } : { value };
}

/** Formats one validation error from a schema, for example as `items.0.price: expected a number`. */
function issueText(issue: unknown): string {
  if (typeof issue !== 'object' || issue === null || !('message' in issue)) return 'the value is invalid';
  const path = 'path' in issue && Array.isArray(issue.path) ? issue.path.map(keyText).join('.') : '';
  return path === '' ? String(issue.message) : `${path}: ${String(issue.message)}`;
}

function keyText(segment: unknown): string {
  return String(typeof segment === 'object' && segment !== null && 'key' in segment ? segment.key : segment);
}
