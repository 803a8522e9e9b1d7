import type { Fault, Victim } from '../fault.ts';
import { ControlGroup } from './control-group.ts';
import { hasEnded } from './process-table.ts';
import { pidOf } from './signal.ts';

/**
 * Limits the new memory allocations of the process and its workers to `bytes`. At the limit, the kernel reclaims cached file
 * pages, and kills a process when none are left.
 */
export function limitMemory(
  victim: Victim,
  { groupName, bytes }: { readonly groupName: string; readonly bytes: number },
): Fault {
  return {
    name: 'memory-limit',
    async inject() {
      const pid = pidOf(victim);
      const group = await ControlGroup.around(
        pid,
        { controller: 'memory', name: groupName, scope: 'process and workers' },
        { 'memory.limit_in_bytes': bytes },
      );
      return {
        async effect() {
          const times = Number(await group.read('memory.failcnt'));
          const end = hasEnded(pid) ? ', and was killed' : '';
          return {
            effective: times > 0,
            evidence: `the process reached its memory limit ${times} times${end}`,
          };
        },
        heal: async () => group.remove(),
      };
    },
  };
}
