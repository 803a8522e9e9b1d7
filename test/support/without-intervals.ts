import { systemClock, type Clock } from '../../src/runtime/clock.ts';

/** The real clock without periodic timers, such as pings. The first run of a real periodic timer can come at any moment. */
export const clockWithoutIntervals: Clock = {
  ...systemClock,
  every: () => ({ [Symbol.dispose]: () => undefined }),
};
