import { noRedirects, type Profile } from '../../../chaos/live/profile.ts';
import { mixed } from '../../../chaos/live/workloads/mixed/mixed.ts';

export const profile = {
  name: 'moves',
  summary: 'topics get other broker groups',
  workload: mixed.name,
  maxUnavailableMs: 10_000,
  pauseMs: [500, 500],
  cluster: { sets: [noRedirects] },
} satisfies Omit<Profile, 'rounds'>;
export const cluster = { brokers: 1, groups: 2, sets: [noRedirects] } as const;
