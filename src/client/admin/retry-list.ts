import type { RetryPolicy } from '../../model/groups.ts';
import type { RetryList } from './types/consumer-groups.ts';

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** Converts a duration to milliseconds. Returns undefined if the value is invalid or shorter than 1 ms. */
export function durationMs(value: unknown): number | undefined {
  const [, amount, unit = ''] =
    (typeof value === 'string' ? /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(value) : null) ?? [];
  const ms = Math.round(typeof value === 'number' ? value : Number(amount) * (unitMs[unit] ?? Number.NaN));
  return Number.isSafeInteger(ms) && ms >= 1 ? ms : undefined;
}

export function policyOf(retry: RetryPolicy | RetryList | undefined): RetryPolicy | undefined {
  if (retry === undefined || 'kind' in retry) return retry;
  return { kind: 'list', delaysMs: retry.map((delay) => durationMs(delay) ?? 0) };
}
