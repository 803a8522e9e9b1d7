import { formatDuration, parseDuration } from './unit-syntax.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/** The backoff before a failed message is redelivered, as a function of the attempt number. */
export type RetryPolicy =
  /** One delay for each retry. If there are more retries than delays, the last delay is reused. */
  | { readonly kind: 'list'; readonly delaysMs: readonly number[] }
  | {
      readonly kind: 'exponential';
      readonly initialMs: number;
      readonly maxMs: number;
      /** The factor by which the delay grows after each attempt, rounded to two decimal places. */
      readonly multiplier: number;
    };

const exponential = /^([^,*]+)\.\.([^,*]+)\*\s*(\d+(?:\.\d+)?)$/;

/**
 * Parses a list such as `1s,5s,10s`, or a backoff such as `5s..2h*2`, which starts at 5 s and doubles up to 2 h.
 * @throws FlotillaError USAGE
 */
export function parseRetryPolicy(text: string): RetryPolicy {
  const [, initial = '', max = '', multiplier = ''] = exponential.exec(text) ?? [];
  if (multiplier !== '')
    return {
      kind: 'exponential',
      initialMs: duration(initial),
      maxMs: duration(max),
      // The brokers store two decimal places.
      multiplier: Math.round(Number(multiplier) * 100) / 100,
    };
  return { kind: 'list', delaysMs: text.split(',').map(duration) };
}

function duration(text: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined) return ms;
  throw new FlotillaError('USAGE', `"${text}": expected delays, for example 1s,5s,10s or 5s..2h*2`);
}

/** Formats a policy in the syntax that `parseRetryPolicy` accepts. */
export function formatRetryPolicy(retry: RetryPolicy): string {
  if (retry.kind === 'list') return retry.delaysMs.map(formatDuration).join(',');
  return `${formatDuration(retry.initialMs)}..${formatDuration(retry.maxMs)}*${retry.multiplier}`;
}
