import { exitCodes } from '../shared/exit-codes.ts';

/**
 * Returns an AbortSignal that is aborted by the first SIGINT or SIGTERM, or when the terminal closes. A second SIGINT or SIGTERM
 * exits this process immediately, and the child processes then stop on their own.
 */
export function stopRequested(): AbortSignal {
  const controller = new AbortController();
  const stop = (signal: NodeJS.Signals): void => {
    if (!controller.signal.aborted) controller.abort();
    // When a terminal closes, both the terminal and its shell may send SIGHUP. A second SIGHUP therefore does not force an exit.
    // oxlint-disable-next-line unicorn/no-process-exit -- the user asked to exit immediately, even with open resources
    else if (signal !== 'SIGHUP') process.exit(exitCodes.interrupted);
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, stop);
  return controller.signal;
}
