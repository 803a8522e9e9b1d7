import { limits } from './limits.ts';
import { Rejected } from './rejected.ts';

/** Returns the client id, or throws `Rejected` if it is empty or too long. */
export function checkClientId(clientId: string): string {
  if (clientId === '') throw new Rejected('clientId', 'client id cannot be empty');
  if (clientId.length <= limits.clientIdChars) return clientId;
  throw new Rejected('badRequest', `client id is longer than ${limits.clientIdChars} characters`);
}

/** Returns a receive call's attempt id, or throws `Rejected` if it is too long. */
export function checkAttemptId(attemptId: string): string {
  if (attemptId.length <= limits.attemptIdChars) return attemptId;
  throw new Rejected('badRequest', `attempt id is longer than ${limits.attemptIdChars} characters`);
}

/**
 * Returns the lease duration `ms`, or throws `Rejected` if it is out of range. The error messages must not change, because the
 * tests of RocketMQ clients expect them exactly.
 */
export function checkInvisibleTime(ms: number, minMs: number): number {
  if (ms < minMs) throw new Rejected('invisibleTime', `the invisibleTime is too small. min is ${minMs}`);
  if (ms <= limits.invisibleMaxMs) return ms;
  throw new Rejected('invisibleTime', `the invisibleTime is too large. max is ${limits.invisibleMaxMs}`);
}
