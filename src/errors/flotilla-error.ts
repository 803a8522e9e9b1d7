import { errorCodes, type ErrorCode } from './codes.ts';
import { isRetryAdvised } from './retry-policy.ts';

/** Machine-readable details of an error, such as `{ leader: 'broker-1', term: 7 }`. */
type ErrorDetails = Readonly<Record<string, string | number | boolean>>;

/** The error class for all expected failures. */
export class FlotillaError extends Error {
  override readonly name = 'FlotillaError';
  readonly code: ErrorCode;
  /**
   * Advice on what to do about the error. It is an own property rather than a getter, so that Node.js prints it for an uncaught
   * error.
   */
  readonly next: string;
  /** Machine-readable details of the error. An error without details lacks this property, so Node.js does not print `undefined`. */
  declare readonly details: ErrorDetails | undefined;
  /** The id of the message whose send failed. If you send the message again with this id, the cluster stores it only once. */
  declare readonly messageId: string | undefined;

  constructor(
    code: ErrorCode,
    message: string,
    options: {
      details?: ErrorDetails | undefined;
      cause?: unknown;
      messageId?: string | undefined;
      next?: string;
    } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.next = options.next ?? errorCodes[code].next;
    if (options.details !== undefined) this.details = options.details;
    if (options.messageId !== undefined) this.messageId = options.messageId;
  }

  /**
   * Returns whether the value is a FlotillaError. If you pass `codes`, the error's code must also be one of them. The check also
   * recognizes errors created by another copy of the package.
   */
  static is(value: unknown, ...codes: readonly ErrorCode[]): value is FlotillaError {
    if (!(value instanceof Error) || value.name !== 'FlotillaError' || !('code' in value)) return false;
    return codes.length === 0 || codes.some((code) => code === value.code);
  }

  /**
   * Whether the failed request may have taken effect. `refused` means that it did not and never will. `unknown` means that it may
   * have taken effect, or still may.
   */
  get outcome(): 'refused' | 'unknown' {
    return errorCodes[this.code].retry === 'unknown' ? 'unknown' : 'refused';
  }

  /**
   * Whether a retry can succeed: later (`yes`), on another broker (`elsewhere`), or only after you follow the advice in `next`
   * (`no`).
   */
  get retry(): 'yes' | 'elsewhere' | 'no' {
    const { retry } = errorCodes[this.code];
    return retry === 'unknown' ? 'yes' : retry;
  }

  /** Whether the error is transient, so that a retry on this or another broker may succeed. A lost response counts as transient. */
  get isPassing(): boolean {
    return isRetryAdvised(this.code);
  }
}

/** Thrown when an internal invariant is violated. This always indicates a bug, and the process must exit. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Converts a thrown value to an Error, because JavaScript can throw anything. */
export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** Converts a thrown value to a FlotillaError. A value that is not already a FlotillaError is wrapped with the code INTERNAL. */
export function asFlotillaError(thrown: unknown): FlotillaError {
  return FlotillaError.is(thrown)
    ? thrown
    : new FlotillaError('INTERNAL', toError(thrown).message, { cause: thrown });
}

/**
 * Checks an invariant, even in production. The message should say what is wrong and then name the rule, as in `commit index
 * decreased (I3)`. On hot paths, pass a function so that the message is built only on failure.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantError(typeof message === 'string' ? message : message());
}

/**
 * Call this in the default case of a switch, so that the compiler checks that all cases are handled. It throws if it is ever
 * reached.
 */
export function unreachable(value: never): never {
  throw new InvariantError(`unhandled case ${JSON.stringify(value)}`);
}
