import { setTimeout as sleep } from 'node:timers/promises';

const pollMs = 10;
const backoffAfterMs = 1000;
const backoffMsMax = 1000;

type Wait = (
  ms: number,
  condition: () => boolean | Promise<boolean>,
  what: string | (() => string),
) => Promise<void>;

function polling(pauseAfter: (waitedMs: number, checkMs: number) => number): Wait {
  return async (ms, condition, what) => {
    const startedAt = performance.now();
    for (let checkedAt = startedAt; !(await condition()); checkedAt = performance.now()) {
      const waitedMs = performance.now() - startedAt;
      if (waitedMs > ms) throw new Error(`not within ${ms} ms: ${typeof what === 'string' ? what : what()}`);
      await sleep(pauseAfter(waitedMs, performance.now() - checkedAt));
    }
  };
}

/**
 * Polls until the condition holds. In a long wait, it pauses three times as long as a check takes, so that a condition that sends
 * requests does not occupy a core.
 * @throws Error after `ms`
 */
export const within: Wait = polling((waitedMs, checkMs) =>
  waitedMs < backoffAfterMs ? pollMs : Math.max(pollMs, Math.min(3 * checkMs, backoffMsMax)),
);

/** Like `within`, but backs off. Use it for a long wait whose condition sends requests, and stays true once it holds. */
export const eventually: Wait = polling((waitedMs) => Math.min(pollMs + waitedMs / 4, backoffMsMax));

/** Rejects if the promise takes longer than `ms`, so that a test cannot hang. */
export async function soon<T>(promise: Promise<T>, ms: number, what: string): Promise<T> {
  const settled = new AbortController();
  const late = sleep(ms, undefined, { signal: settled.signal }).then((): never => {
    throw new Error(`not within ${ms} ms: ${what}`);
  });
  late.catch(() => undefined);
  try {
    return await Promise.race([promise, late]);
  } finally {
    settled.abort();
  }
}
