import { z } from 'zod';

/**
 * The event types of the `tokens` profile:
 * - token-request: a probe's send has ended. The event has an `err` unless the broker acknowledged it.
 * - token-feed: a broker has acknowledged a message that a client with a valid token sent to a probe.
 * - token-delivery: a probe has received a message.
 * - key-accepted, provider-back: the time from a key rotation, or from the end of the provider's outage, until every broker
 *   accepted new tokens.
 */
export const tokenFunctions = [
  'token-request',
  'token-feed',
  'token-delivery',
  'key-accepted',
  'provider-back',
] as const;

/** The times of a probe's event, in ms since 1970. They are on the wall clock, which the harness shares with the brokers. */
export const tokenUse = z.object({
  /** The expiry time of the probe's token, plus the allowed clock skew. */
  validUntilMs: z.number(),
  /** A time before the first byte of the request, or of the delivered message, was sent. */
  startedMs: z.number(),
});
