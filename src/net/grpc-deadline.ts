import type { Deadline } from '@grpc/grpc-js';

// gRPC expresses deadlines in the system's wall-clock time. Code that runs on an injected clock converts them through durations.

/** Returns the time until a call's deadline, or Infinity if it has none. */
export function remainingMs(call: { getDeadline(): Deadline }): number {
  return Number(call.getDeadline()) - Date.now();
}

/** Returns the gRPC deadline of a call that may take `ms`. */
export function grpcDeadline(ms: number): number {
  return Date.now() + ms;
}
