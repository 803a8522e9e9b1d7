import type { Choices } from './choices.ts';

/** A period in which the disks of a healed broker group are slow. */
export interface SlowDisksPlan {
  readonly syncMs: number;
  /** The number of disks that stay fast. */
  readonly fast: number;
  /** Whether the leader then crashes and restarts, so that an election must succeed on the slow disks. */
  readonly crash: boolean;
}

export function drawSlowDisks(choices: Choices): { readonly slowDisks?: SlowDisksPlan } {
  const random = choices.stream('plan slow disks');
  if (!random.chance(0.1)) return {};
  const syncMs = random.pick([300, 800, 2500, 5000]);
  return { slowDisks: { syncMs, fast: random.pick([0, 0, 1]), crash: random.chance(0.5) } };
}
