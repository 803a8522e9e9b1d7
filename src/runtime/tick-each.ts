import type { Clock, IntervalOptions, Scheduled } from './clock.ts';

const itemsPerTurn = 256;

/** Calls `tick` on every member of a changing set every `ms`. A large set takes several turns of the event loop. */
export function tickEach(
  clock: Clock,
  ms: number,
  members: ReadonlySet<{ tick(): void }>,
  options?: IntervalOptions,
): Scheduled {
  let round: Iterator<{ tick(): void }> | undefined;
  const runSlice = (): void => {
    for (let count = 0; round !== undefined; count += 1) {
      if (count === itemsPerTurn) return clock.soon(runSlice);
      const next = round.next();
      if (next.done === true) round = undefined;
      else next.value.tick();
    }
  };
  const start = (): void => {
    if (round !== undefined) return;
    round = members.values();
    runSlice();
  };
  const timer = clock.every(ms, start, options);
  return {
    [Symbol.dispose]() {
      round = undefined;
      timer[Symbol.dispose]();
    },
  };
}
