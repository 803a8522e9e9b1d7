import type { Fault, Victim } from '../fault.ts';
import { ControlGroup } from './control-group.ts';
import { pidOf } from './signal.ts';

const periodUs = 100_000;

/** Limits the process, with all its threads and workers, to a percentage of one CPU. */
export function starveCpu(
  victim: Victim,
  { groupName, percent }: { readonly groupName: string; readonly percent: number },
): Fault {
  return {
    name: 'cpu-starvation',
    async inject() {
      const group = await ControlGroup.around(
        pidOf(victim),
        { controller: 'cpu', name: groupName, scope: 'process and workers' },
        { 'cpu.cfs_period_us': periodUs, 'cpu.cfs_quota_us': Math.round((periodUs * percent) / 100) },
      );
      return {
        async effect() {
          const statistics = await group.read('cpu.stat');
          const throttled = Number(/nr_throttled (\d+)/u.exec(statistics)?.[1] ?? 0);
          return {
            effective: throttled > 0,
            evidence: `throttled in ${throttled} periods of ${periodUs / 1000} ms`,
          };
        },
        heal: async () => group.remove(),
      };
    },
  };
}
