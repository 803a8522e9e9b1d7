import { HostError } from '../exec.ts';
import type { Fault, Victim } from '../fault.ts';
import { waitFor } from '../wait.ts';
import { freeze } from './freeze.ts';
import { hasEnded, processState } from './process-table.ts';
import { pidOf } from './signal.ts';
import { signalEach, workersOf } from './workers.ts';

/** A core kills a worker that has been unresponsive for this long. */
const unresponsiveMs = 10_000;
const endMs = 20_000;

/** Chooses some of a broker's workers. */
type ChooseWorkers = (pids: readonly number[]) => readonly number[];

/** Sends SIGKILL to gateway workers. Their core restarts them, so there is nothing to heal. */
export function killWorkers(victim: Victim, choose: ChooseWorkers): Fault {
  return {
    name: 'kill-worker',
    async inject() {
      const pids = chosenWorkers(victim, choose);
      signalEach(pids, 'SIGKILL');
      return {
        effect: async () => ({ effective: pids.every(hasEnded), evidence: statesOf(pids) }),
        heal: async () => undefined,
      };
    },
  };
}

/** Pauses gateway workers with SIGSTOP. After a long pause, `effect` throws a WaitError unless their core kills them. */
export function pauseWorkers(victim: Victim, choose: ChooseWorkers): Fault {
  return {
    name: 'pause-worker',
    async inject() {
      const pids = chosenWorkers(victim, choose);
      for (const pid of pids) await freeze(pid, { inFlight: false });
      const pausedAt = performance.now();
      return {
        async effect() {
          if (performance.now() - pausedAt > unresponsiveMs)
            await waitFor(`end of the paused workers of ${victim.name}`, async () => pids.every(hasEnded), {
              timeoutMs: endMs,
            });
          const effective = pids.every((pid) => hasEnded(pid) || processState(pid)?.state === 'T');
          return { effective, evidence: statesOf(pids) };
        },
        heal: async () => signalEach(pids, 'SIGCONT'),
      };
    },
  };
}

function chosenWorkers(victim: Victim, choose: ChooseWorkers): readonly number[] {
  const pids = workersOf(pidOf(victim));
  if (pids.length === 0) throw new HostError(`${victim.name} has no gateway worker`);
  return choose(pids);
}

function statesOf(pids: readonly number[]): string {
  return pids
    .map((pid) => `worker ${pid} ${hasEnded(pid) ? 'has exited' : `is in state ${processState(pid)?.state}`}`)
    .join(', ');
}
