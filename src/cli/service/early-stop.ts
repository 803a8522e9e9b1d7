import { exitCodes } from '../shared/exit-codes.ts';

export const stopSignals = ['SIGTERM', 'SIGINT'] as const;

function end(): void {
  // oxlint-disable-next-line unicorn/no-process-exit -- nothing is open yet
  process.exit(exitCodes.done);
}

/**
 * Makes SIGTERM and SIGINT exit the process while the code of the broker or NameServer is loading, which can take a second.
 * Without a handler, a process that runs as PID 1 in a container would ignore these signals.
 */
export function handleEarlyStops(): void {
  for (const signal of stopSignals) process.on(signal, end);
}

/** Removes the signal handlers that `handleEarlyStops` installed. The caller must first install the server's own handlers. */
export function leaveStopsToService(): void {
  for (const signal of stopSignals) process.off(signal, end);
}
