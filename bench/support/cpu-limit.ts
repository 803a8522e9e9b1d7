import { ControlGroup, type GroupScope } from '../../chaos/host/process/control-group.ts';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { workerPids } from './proc.ts';

/** A short CPU quota period makes a broker uniformly slow instead of pausing it periodically. */
const periodMicros = 20_000;
/** A high weight gives a broker its whole quota even if the host is busy. */
const shares = 100_000;

interface LimitOptions {
  /** @default 'process' */
  readonly scope?: GroupScope | undefined;
  /** The limit of each gateway worker. @default that of its broker */
  readonly workerPercent?: number;
}

/**
 * Limits each broker, and each of its gateway workers, to this percentage of one core, until `resources` is disposed.
 * @throws HostError if the host cannot set the limit
 */
export async function limitCpu(
  cluster: LocalCluster,
  percent: number,
  resources: ResourceStack,
  { scope = 'process', workerPercent = percent }: LimitOptions = {},
): Promise<void> {
  for (const { name, pid } of cluster.brokers) {
    if (pid === undefined) throw new Error(`${name} is not running`);
    for (const member of [pid, ...workerPids(pid)]) {
      const around = { controller: 'cpu', name: `flotilla-bench-${process.pid}-${member}`, scope } as const;
      const group = await ControlGroup.around(member, around, {
        'cpu.cfs_period_us': periodMicros,
        'cpu.cfs_quota_us': Math.round((periodMicros * (member === pid ? percent : workerPercent)) / 100),
        'cpu.shares': shares,
      });
      resources.defer(() => group.remove());
    }
  }
}
