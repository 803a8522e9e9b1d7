import { toError } from '../../../errors/flotilla-error.ts';
import { unknown, type Outcome } from '../../../errors/outcome.ts';
import type { CallLimits } from '../../../gateway/call-limits.ts';
import { CancelSignal } from '../../../gateway/cancel-signal.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { method, type Link } from '../link/link.ts';

/**
 * The deadline and cancellation of a worker's call to the core. The other `CallLimits`, including the change id, concern only the requests
 * to the leaders, which the worker makes itself.
 */
export interface SentLimits {
  /** Identifies the call if the worker cancels it. */
  readonly id: number;
  readonly remainingMs: number;
}

const cancel = method<[id: number]>('limits.cancel');

/** Runs a call with its limits in the other form. */
type Convert<From, To> = <T>(limits: From, call: (limits: To) => Promise<T>) => Promise<T>;
export type SendLimits = Convert<CallLimits, SentLimits>;
export type ReceiveLimits = Convert<SentLimits, CallLimits>;

/** Reports a change as unknown if the core fails or ends, because the change may have taken effect first. */
export function unknownIfFailed<T>(change: Promise<Outcome<T>>): Promise<Outcome<T>> {
  return change.catch((error: unknown) =>
    unknown(`the change may have taken effect: ${toError(error).message}`),
  );
}

export function limitsSender(link: Link, clock: Clock): SendLimits {
  let lastId = 0;
  return async ({ deadlineMs, signal }, call) => {
    const id = (lastId += 1);
    const onAbort = (): void => link.notify(cancel, id);
    const result = call({ id, remainingMs: deadlineMs - clock.monotonicMs() });
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort);
    try {
      return await result;
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  };
}

/** The calls of a worker that exits are cancelled, because their clients have lost their connections. */
export function limitsReceiver(link: Link, exited: AbortSignal, clock: Clock): ReceiveLimits {
  const running = new Map<number, CancelSignal>();
  link.serve(cancel, (id) => running.get(id)?.abort());
  exited.addEventListener('abort', () => {
    for (const signal of running.values()) signal.abort();
  });
  return async ({ id, remainingMs }, call) => {
    const signal = new CancelSignal();
    running.set(id, signal);
    try {
      return await call({ deadlineMs: clock.monotonicMs() + remainingMs, signal });
    } finally {
      running.delete(id);
    }
  };
}
