import type { Profile } from '../profile.ts';
import type { Round } from '../round.ts';
import { faultRound } from '../rounds/fault-round.ts';
import { appRounds } from './app-rounds.ts';

/** This fault has no round, because it is active for the whole run. */
export const redeliverFault = 'redeliver';
export const appFaults: readonly string[] = [redeliverFault, ...appRounds.map(({ name }) => name)];

/** The round sends no burst, which would take the CPU from the application. */
function atLeader(fault: string, brokersMin = 1): Round {
  const round = faultRound(fault, { hits: 'leader', lasts: [1_500, 1_000] });
  return {
    ...round,
    brokersMin,
    run: async (context) => round.run({ ...context, load: { burst: () => undefined } }),
  };
}

export const ci: Profile = {
  name: 'ci',
  summary: 'your own test command and application, with redeliveries, kills and network faults',
  workload: 'plain',
  hasFixedSetup: true,
  rate: 30,
  // A message that a fault interrupts may wait for a lease of a minute, and that can happen several times.
  duration: 300,
  rounds: [...appRounds, atLeader('kill'), atLeader('isolate'), atLeader('latency', 3)],
  // `chaos prove` has no test command to run.
  proofs: [],
  maxUnavailableMs: 30_000,
  pauseMs: [1_000, 1_000],
  skipsUnsupported: true,
  usesRelays: true,
};
