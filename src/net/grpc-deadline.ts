import type { Deadline } from '@grpc/grpc-js';

// gRPC expresses deadlines in the system's wall-clock time. Code that runs on an injected clock converts them through durations.

/**
 * The longest timeout of a call, 24 days. Node.js timers and the deadlines of a grpc-js server overflow at 24.8 days, and callers
 * add margins.
 */
export const longestTimeoutMs: number = 24 * 24 * 3_600_000;

/** Shortens a deadline that a grpc-js server, such as a broker of an earlier release, would treat as expired. */
export function cappedDeadline(deadline: number): number {
  return deadline === Infinity ? deadline : Math.min(deadline, grpcDeadline(longestTimeoutMs));
}

/** Returns the time until a call's deadline, or Infinity if it has none. */
export function remainingMs(call: { getDeadline(): Deadline }): number {
  return Number(call.getDeadline()) - Date.now();
}

/** Returns the gRPC deadline of a call that may take `ms`. */
export function grpcDeadline(ms: number): number {
  return Date.now() + ms;
}
