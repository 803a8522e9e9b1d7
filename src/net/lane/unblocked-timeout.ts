import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';

const stepMs = 100;

/**
 * A timeout that excludes most of the time during which this process is blocked. A handshake needs several turns of the event loop,
 * so a client that stalls in each turn would otherwise never connect to a healthy server.
 * @returns a function that cancels the timeout
 */
export function afterUnblocked(ms: number, run: () => void): () => void {
  let timer: NodeJS.Timeout;
  const wait = (leftMs: number): void => {
    const startMs = performance.now();
    const next = (): void => wait(leftMs - Math.min(performance.now() - startMs, 2 * stepMs));
    timer = leftMs > stepMs ? setTimeout(next, stepMs) : setTimeout(run, Math.max(0, leftMs));
  };
  wait(ms);
  return () => clearTimeout(timer);
}
