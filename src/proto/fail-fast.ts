import { withHeaders, type Dialer } from '../net/dialer.ts';

/**
 * The request header with which a caller of the Admin service declines to wait for an election. With the value `1`, the server
 * reports a broker group that has no leader at once, either as missing from a partial result or with NO_LEADER.
 */
export const failFastHeader = 'flotilla-fail-fast';

/** Returns a dialer whose Admin calls do not wait for an election. */
export function failingFast(dialer: Dialer): Dialer {
  return { ...withHeaders(dialer, () => ({ [failFastHeader]: '1' })), failsFast: true };
}
