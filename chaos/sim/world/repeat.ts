import type { Stream } from '../choices.ts';
import type { EventLoop } from '../event-loop.ts';

/**
 * Calls `act` repeatedly, after random pauses of up to `pauseMs`.
 * @returns a function that stops the loop
 */
export function repeat(
  { loop, random, pauseMs }: { readonly loop: EventLoop; readonly random: Stream; readonly pauseMs: number },
  act: () => void,
): () => void {
  let isStopped = false;
  const scheduleNext = (): void => {
    if (isStopped) return;
    loop.schedule(1000 * random.between(1, pauseMs), undefined, () => {
      act();
      scheduleNext();
    });
  };
  scheduleNext();
  return () => {
    isStopped = true;
  };
}
