import type { Clock } from '../runtime/clock.ts';

/** A long-running task on the log, written as a generator so that it can pause. Each step yields the CommitLog position reached. */
export type Steps<T> = Generator<number, T, void>;

/** How long `inTurns` runs a task before it yields to the event loop. A slow step can overrun this limit. */
const turnMs = 20;

/** Runs a generator task to its end without pausing, and returns the task's result. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/**
 * Runs a generator task to its end, but yields to the event loop about every 20 ms so that the process stays responsive. At each
 * pause, reports the task's CommitLog position to `onPosition`.
 */
export async function inTurns<T>(
  steps: Steps<T>,
  clock: Pick<Clock, 'monotonicMs' | 'soon'>,
  onPosition: (position: number) => void,
): Promise<T> {
  let turn = clock.monotonicMs();
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (clock.monotonicMs() - turn < turnMs) continue;
    onPosition(step.value);
    await new Promise<void>((resolve) => clock.soon(resolve));
    turn = clock.monotonicMs();
  }
}
