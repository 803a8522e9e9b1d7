import type { Fault, Victim } from '../fault.ts';
import { freeze } from './freeze.ts';
import { pidOf, signal } from './signal.ts';
import { hasEnded, processState } from './process-table.ts';
import { signalEach, workersOf } from './workers.ts';

/**
 * Pauses the process with SIGSTOP. `heal` sends SIGCONT, unless the process was killed in the meantime.
 * @param includesWorkers decides whether its workers are paused too, as on a suspended machine
 */
export function pauseProcess(victim: Victim, includesWorkers: () => boolean = () => false): Fault {
  return {
    name: 'pause',
    async inject() {
      const pid = pidOf(victim);
      await freeze(pid, { inFlight: false });
      const workers = workersOf(pid);
      const paused = workers.length > 0 && includesWorkers() ? workers : [];
      signalEach(paused, 'SIGSTOP');
      return {
        async effect() {
          const state = processState(pid)?.state ?? 'gone';
          const others = paused.length === 0 ? '' : ', and its workers are paused too';
          return { effective: state === 'T', evidence: `state of process ${pid}: ${state}${others}` };
        },
        async heal() {
          if (!hasEnded(pid)) signal(pid, 'SIGCONT');
          signalEach(paused, 'SIGCONT');
        },
      };
    },
  };
}
