import type { Clock } from './clock.ts';

/** Returns a function that schedules the task for the end of this turn of the event loop, unless it is already scheduled. */
export function oncePerTurn(clock: Pick<Clock, 'soon'>, task: () => void): () => void {
  let isScheduled = false;
  const run = (): void => {
    isScheduled = false;
    task();
  };
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    clock.soon(run);
  };
}
