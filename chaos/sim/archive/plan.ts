import type { Stream } from '../choices.ts';
import type { StoreConditions } from '../platform/sim-bucket.ts';

/** A period of the load. */
interface Period {
  readonly atMs: number;
  readonly forMs: number;
}

/** The archive of a run, which all broker groups share, and the faults of its object store. */
export interface ArchivePlan {
  readonly intervalMs: number;
  readonly restoreWindowMs: number;
  /** Each broker draws its `archive.maxLocalBytes` from these values. */
  readonly maxLocalBytes: readonly number[];
  readonly store: StoreConditions;
  /** How far the store's clock is ahead of the true time. */
  readonly clockOffsetMs: number;
  readonly outages: readonly Period[];
  /** The store is replaced by an empty one in these periods. */
  readonly vanishings: readonly Period[];
  /** Consumers pause in these periods, so that their backlog moves to the archive. */
  readonly consumerPauses: readonly Period[];
  /** Whether restored brokers archive beside the original cluster. */
  readonly drill: boolean;
}

/** The store's faults return for this long when a new history starts. */
export const disturbedMs = 1500;
const hourMs = 3_600_000;

/** The interval and the restore window are short, so that a few seconds of load upload several bases and delete the older ones. */
export function drawArchive(random: Stream, loadMs: number): ArchivePlan {
  const share = (most: number): number => (random.chance(0.5) ? (most * random.below(1000)) / 1000 : 0);
  const periods = (count: number, durations: readonly number[]): Period[] =>
    Array.from({ length: count }, () => ({ atMs: random.below(loadMs >> 1), forMs: random.pick(durations) }));
  return {
    intervalMs: random.pick([100, 100, 300, 1000]),
    restoreWindowMs: random.pick([1000, 2000, 5000]),
    store: {
      delayUs: random.pick([300, 2000, 15_000]),
      failure: share(0.15),
      lostResponse: share(0.1),
      late: share(0.1),
      lateMs: random.pick([100, 2000, 8000]),
    },
    clockOffsetMs: random.pick([0, 0, -hourMs, hourMs]),
    outages: periods(random.geometric(0.4, 3), [300, 1500, 4000]),
    consumerPauses: periods(random.chance(0.7) ? 1 : 0, [2000, 4000, 7000]),
    drill: random.chance(0.4),
    maxLocalBytes: random.pick([[0], [0, 32 * 1024, 2 ** 40], [2 ** 40]]),
    vanishings: periods(random.geometric(0.4, 2), [1500, 4000]),
  };
}
