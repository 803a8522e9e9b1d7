import { longestTimeoutMs } from '../../net/grpc-deadline.ts';

import { clearTimeout, setTimeout } from 'node:timers';

/** Waits until the promise settles or `ms` milliseconds have passed. Reaching the time limit is not an error. */
export async function within(ms: number, promise: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<void>(
    (resolve) => (timer = setTimeout(resolve, Math.min(Math.max(0, ms), longestTimeoutMs))),
  );
  try {
    await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
