import { expected, isObject, milliseconds, optional, options, type Rules } from './expect.ts';
import type { CallOptions } from './options.ts';

/** Validation rules for the option types of the public API. */

/** The longest delay, in milliseconds, that a Node.js timer supports. */
const timerMaxMs = 2 ** 31 - 1;
const hourMs = 3_600_000;
export const longestMs = 12 * hourMs;

const signal = expected(
  'an AbortSignal',
  (value) => isObject(value) && typeof value['aborted'] === 'boolean',
);
export const wait = milliseconds(0, timerMaxMs);
export const callRules = {
  signal: optional(signal),
  timeoutMs: optional(milliseconds(1, timerMaxMs)),
} satisfies Rules<CallOptions>;
export const callOptions = options<CallOptions>('this call', callRules);
export const closeOptions = options('close', { drainMs: optional(wait) });
