import { ControlGroup } from '../../chaos/host/process/control-group.ts';
import { toError } from '../../src/errors/flotilla-error.ts';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { Options } from './options.ts';

/** Starts three brokers with default settings, each in a cgroup with the memory limit if the host allows it. */
export async function startCluster(
  { memory, logDir }: Options,
  resources: ResourceStack,
): Promise<LocalCluster> {
  const groups = new Map<string, ControlGroup>();
  const sets: string[] = [];
  try {
    for (const name of ['broker-0', 'broker-1', 'broker-2']) {
      const group = await ControlGroup.create('memory', `flotilla-bench-${process.pid}-${name}`);
      resources.defer(() => group.remove());
      await group.set('memory.limit_in_bytes', String(memory));
      await group.set('memory.swappiness', '0');
      groups.set(name, group);
    }
    console.log('A cgroup enforces the memory limit of each broker.');
  } catch (error) {
    console.log(
      `The limit is only compared with the peak RSS, because cgroups are unavailable: ${toError(error).message}`,
    );
    // The brokers cannot detect the limit, so they get the budget that they would derive from it.
    sets.push(`memory.budgetBytes=${Math.round(memory / 4 / 2 ** 20)}MiB`);
  }
  return resources.use(
    await LocalCluster.start({
      brokers: 3,
      mqtt: true,
      amqp: true,
      stomp: true,
      sets,
      logDir,
      place: (name) => ({ launch: groups.get(name)?.launch }),
    }),
  );
}
