import { waitFor } from '../wait.ts';
import type { Fault, Victim } from '../fault.ts';
import { pidOf, signal } from './signal.ts';

const endMs = 30_000;

/** Stops the process gracefully with SIGTERM, as in an upgrade. `heal` restarts it. */
export function stopProcess(victim: Victim): Fault {
  return {
    name: 'stop',
    async inject() {
      const pid = pidOf(victim);
      const signalledAt = performance.now();
      signal(pid, 'SIGTERM');
      // Wait until the cluster has seen the exit, because it does not restart a process that it considers running.
      const ended = async (): Promise<boolean> => victim.pid !== pid;
      await waitFor(`end of ${victim.name} after SIGTERM`, ended, { timeoutMs: endMs });
      const evidence = `process ${pid} ended ${(performance.now() - signalledAt).toFixed(0)} ms after SIGTERM`;
      return { effect: async () => ({ effective: true, evidence }), heal: async () => victim.start() };
    },
  };
}
