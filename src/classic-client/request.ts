import { z } from 'zod';
import { responseCodes } from '../proto/remoting/codes.ts';
import { type Command, type Fields, noBody } from '../proto/remoting/command.ts';
import { parseFastjson } from '../proto/remoting/fastjson.ts';
import { type FieldValues, toFields } from '../proto/remoting/fields.ts';
import { RemotingFormatError } from '../proto/remoting/format-error.ts';

/** A request, and how to read its response. The functions in `requests` create these. */
export interface ClassicRequest<Result> {
  readonly code: number;
  readonly fields: Fields;
  readonly body: Buffer;
  /** The time for which the server may hold the request. It is added to the default timeout. */
  readonly holdMs?: number;
  /** Whether the response code is a result instead of an error. */
  accepts(responseCode: number): boolean;
  read(response: Command): Result;
}

/** A request whose result is the response itself, whatever its code. */
export function rawRequest(code: number, values: FieldValues = {}, body = noBody): ClassicRequest<Command> {
  return { code, fields: toFields(values), body, accepts: () => true, read: (response) => response };
}

/** A request that fails unless the response code is 0. */
export function typedRequest<Result>(
  code: number,
  values: FieldValues,
  read: (response: Command) => Result,
  body = noBody,
): ClassicRequest<Result> {
  return { code, fields: toFields(values), body, accepts: (given) => given === responseCodes.success, read };
}

/** Makes the request return undefined for the response code that means "not found". */
export function orUndefined<Result>(
  notFoundCode: number,
  request: ClassicRequest<Result>,
): ClassicRequest<Result | undefined> {
  return {
    ...request,
    accepts: (code) => code === notFoundCode || request.accepts(code),
    read: (response) => (response.code === notFoundCode ? undefined : request.read(response)),
  };
}

export function noResult(): void {}

export function jsonBody(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}

/** Returns a reader of a JSON response body. */
export function bodyOf<Result>(schema: z.ZodType<Result>): (response: Pick<Command, 'body'>) => Result {
  return (response) => {
    const parsed = schema.safeParse(parseFastjson(response.body));
    if (parsed.success) return parsed.data;
    throw new RemotingFormatError(z.prettifyError(parsed.error));
  };
}

/** Parses a JSON object into a map. Unlike `z.record`, it keeps the key `__proto__`, which is a valid topic name. */
export function mapOf<Key, Value>(key: z.ZodType<Key>, value: z.ZodType<Value>): z.ZodType<Map<Key, Value>> {
  return z.preprocess(
    (table) => (typeof table === 'object' && table !== null ? new Map(Object.entries(table)) : table),
    z.map(key, value),
  );
}

export const queueSchema = z.object({ brokerName: z.string(), queueId: z.int(), topic: z.string() });
