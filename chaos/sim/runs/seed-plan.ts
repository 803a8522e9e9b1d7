import { drawPlan, withArchive, type SimPlan } from '../plan.ts';
import { withOnly, withSessions } from '../sessions/workloads.ts';
import type { SeedJob } from './pool.ts';

/** Returns a seed's plan as the command line requests it. It includes the workload of C60, unless `only` selects others. */
export function planOf(
  seed: number,
  { sessions, archive, only }: Pick<SeedJob, 'sessions' | 'archive' | 'only'>,
): SimPlan {
  const drawn = only === undefined ? { ...drawPlan(seed), accounting: true } : withOnly(drawPlan(seed), only);
  const plan = archive === true ? withArchive(drawn) : drawn;
  return sessions === true ? withSessions(plan) : plan;
}
