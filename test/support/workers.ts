import { workersOf } from '../../chaos/host/process/workers.ts';
import { gatewayWorkerKeys, resolveWorkers, thisMachine } from '../../src/config/gateway-workers.ts';
import { resolve } from '../../src/config/resolve.ts';
import { eventually } from './wait.ts';

/** Returns the number of gateway workers of a broker that inherits this process's environment. */
export function inheritedWorkers(): number {
  const { values } = resolve(gatewayWorkerKeys, { env: process.env });
  return resolveWorkers(values['gateway.workers'], thisMachine());
}

/** Waits until the broker has this many worker processes. It needs Linux. */
export async function hasWorkers(
  { pid = 0 }: { readonly pid?: number | undefined },
  count: number,
): Promise<void> {
  await eventually(
    60_000,
    () => workersOf(pid).length === count,
    `process ${pid} has ${count} gateway workers`,
  );
}
