import { Choices } from '../choices.ts';
import { drawPlan, type SimPlan } from '../plan.ts';

export const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;
export const maxAgeMs = 3 * dayMs;
export const diskBytes = 4 << 20;
export const segmentBytes = 128 << 10;
/** Every boundary snapshot contains the deduplication window, so the window is scaled down with the disk. */
export const dedupWindow = 256;

export interface YearPlan extends SimPlan {
  /** The share of the working days that have faults. In a year without faults, no restart can hide a memory leak. */
  readonly faultyShare: number;
  /** The day from which a topic with an abandoned consumer group fills the disk. */
  readonly floodDay: number;
}

export function drawYear(seed: number): YearPlan {
  const random = new Choices(seed).stream('year');
  const faultyShare = random.pick([0, 0.1, 0.25]);
  const maxBytes = random.pick([diskBytes / 4, Number.MAX_SAFE_INTEGER]);
  return {
    seed,
    faults: [],
    faultyShare,
    floodDay: random.between(30, 250),
    options: {
      ...drawPlan(seed).options,
      nodes: random.pick([1, 3, 3, 3]),
      segmentBytes,
      cacheBytes: 64 << 10,
      retention: { maxAgeMs, maxBytes, minSegments: 2 },
      checkpointMs: 5000,
      electionTimeoutMs: 1500,
      heartbeatIntervalMs: 300,
      readMode: 'readIndex',
      drift: [],
      preferredLeader: null,
      forwarding: false,
      upgradeAtMs: undefined,
      dedupWindow,
    },
  };
}
