import { formatDuration, parseDuration } from './units.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/** The shape of the model's `RetryPolicy`, which this layer may not import. */
type RetryPolicy =
  | { readonly kind: 'list'; readonly delaysMs: readonly number[] }
  | {
      readonly kind: 'exponential';
      readonly initialMs: number;
      readonly maxMs: number;
      readonly multiplier: number;
    };

const exponential = /^([^.,*]+)\.\.([^.,*]+)\*(\d+(?:\.\d+)?)$/;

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
      multiplier: Number(multiplier),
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
