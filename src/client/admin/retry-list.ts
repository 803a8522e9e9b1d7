import type { RetryPolicy } from '../../model/groups.ts';
import { parseDuration } from '../../model/unit-syntax.ts';
import type { RetryList } from './types/consumer-groups.ts';

/** Converts a duration to milliseconds. Returns undefined if the value is invalid or shorter than 1 ms. */
export function durationMs(value: unknown): number | undefined {
  const given = typeof value === 'string' ? textToMs(value) : value;
  const ms = typeof given === 'number' ? Math.round(given) : Number.NaN;
  return Number.isSafeInteger(ms) && ms >= 1 ? ms : undefined;
}

/** Unlike the configuration, the SDK accepts fractions of a millisecond. */
function textToMs(text: string): number | undefined {
  return /^\d+\.\d+ms$/.test(text) ? Number.parseFloat(text) : parseDuration(text);
}

export function policyOf(retry: RetryPolicy | RetryList | undefined): RetryPolicy | undefined {
  if (retry === undefined || 'kind' in retry) return retry;
  return { kind: 'list', delaysMs: retry.map((delay) => durationMs(delay) ?? 0) };
}
