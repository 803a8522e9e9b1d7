import type { Fault, Victim } from '../fault.ts';
import { hasEnded } from './process-table.ts';
import { pidOf } from './signal.ts';

/** Sends SIGKILL. Data that the process has written to the kernel survives. `heal` restarts the process. */
export function killProcess(victim: Victim): Fault {
  return {
    name: 'kill',
    async inject() {
      const pid = pidOf(victim);
      await victim.kill();
      return {
        effect: async () => ({
          effective: hasEnded(pid),
          evidence: `process ${pid} ${hasEnded(pid) ? 'has exited' : 'is still running'}`,
        }),
        heal: async () => victim.start(),
      };
    },
  };
}
