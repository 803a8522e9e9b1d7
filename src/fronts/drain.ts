import type { Clock } from '../runtime/clock.ts';

interface Drainable {
  checkDrain(): void;
}

const checkEveryMs = 1000;
/** Each check visits this fraction of the connections, but at least `connectionsPerCheckMin`. */
const checksPerRound = 10;
const connectionsPerCheckMin = 100;

/** Visits the connections in turn, so that a drained broker closes them over about 10 seconds instead of all at once. */
export function watchDrain(clock: Clock, connections: () => ReadonlySet<Drainable> | undefined): Disposable {
  let round: Drainable[] = [];
  let perCheck = 0;
  return clock.every(checkEveryMs, () => {
    if (round.length === 0) {
      round = [...(connections() ?? [])];
      perCheck = Math.max(connectionsPerCheckMin, Math.ceil(round.length / checksPerRound));
    }
    for (const connection of round.splice(-perCheck)) connection.checkDrain();
  });
}
