import { isErrorCode } from '../errors/codes.ts';
import { done, refused, unknown, type Outcome } from '../errors/outcome.ts';
import { DecodeError } from '../bytes/bytes.ts';

/** The values of the protobuf enum `flotilla.v1.Outcome`. */
export const outcomeNumber = { done: 1, refused: 2, unknown: 3 } as const;

/** Builds an `Outcome` from the decoded fields of a response. Throws `DecodeError` if `kind` is not a known outcome number. */
export function outcomeOf<T>(
  kind: number,
  { code, message }: { readonly code: string; readonly message: string },
  value: T,
): Outcome<T> {
  switch (kind) {
    case outcomeNumber.done:
      return done(value);
    case outcomeNumber.refused:
      return refused(isErrorCode(code) ? code : 'INTERNAL', message);
    case outcomeNumber.unknown:
      return unknown(message);
    default:
      throw new DecodeError(`unknown outcome ${kind}`);
  }
}
