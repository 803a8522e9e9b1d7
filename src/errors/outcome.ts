import type { ErrorCode } from './codes.ts';

/**
 * The outcome of a request that changes state. `done` means that it took effect. `refused` means that it did not and will not.
 * `unknown` means that it may have taken effect, or still may.
 */
export type Outcome<T> =
  | { readonly kind: 'done'; readonly value: T }
  | {
      readonly kind: 'refused';
      readonly code: ErrorCode;
      readonly message: string;
      /** The configuration key of the limit that caused the refusal, if any. */
      readonly limit?: string;
    }
  | { readonly kind: 'unknown'; readonly message: string };

export type Failure = Exclude<Outcome<never>, { readonly kind: 'done' }>;
export type Refusal = Extract<Outcome<never>, { readonly kind: 'refused' }>;

/** An outcome that is either `done` or `refused`. Validation within a process returns this type, because no response can be lost. */
export type Checked<T> = Exclude<Outcome<T>, { readonly kind: 'unknown' }>;

export function done<T>(value: T): Checked<T> {
  return { kind: 'done', value };
}

export function refused(code: ErrorCode, message: string): Refusal {
  return { kind: 'refused', code, message };
}

export function refusedAtLimit(limit: string, code: ErrorCode, message: string): Refusal {
  return { kind: 'refused', code, message, limit };
}

export function unknown(message: string): Failure {
  return { kind: 'unknown', message };
}

export function mapDone<T, U>(outcome: Outcome<T>, map: (value: T) => U): Outcome<U> {
  return outcome.kind === 'done' ? done(map(outcome.value)) : outcome;
}
