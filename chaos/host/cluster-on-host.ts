import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import type { LocalPlace } from '../../src/local-cluster/options.ts';
import type { ChaosHost } from './chaos-host.ts';
import type { Victim } from './fault.ts';
import { clients } from './layout.ts';
import { interrupts } from './process/signal.ts';

/** Places each broker of a local cluster in its own network and on its own disk, and all other processes in the client network. */
export function placesOn(host: ChaosHost): (name: string) => LocalPlace {
  return (name) => {
    if (!host.layout.brokers.includes(name)) {
      return { host: host.layout.address(clients), launch: host.launch(clients) };
    }
    const dataDir = join(host.layout.mountPoint(name), 'data');
    return { host: host.layout.address(name), dataDir, launch: host.launch(name) };
  };
}

/** Wraps a local cluster's process as a fault target. Its `start` does not wait for readiness. */
export function victimOf(cluster: LocalCluster, name: string): Victim {
  return {
    name,
    get pid() {
      const found = [...cluster.brokers, ...cluster.namesrvs].find((each) => each.name === name);
      return found?.running === true ? found.pid : undefined;
    },
    kill: async () => cluster.kill(name, 'SIGKILL'),
    async start() {
      cluster.restart(name);
    },
  };
}

/**
 * Creates the host, runs a command in its client network, and removes the host. Brokers are reachable only from that network. The
 * command creates its own `ChaosHost` with the same names.
 * @returns the command's exit code, or 1 if a signal terminated it
 */
export async function runOnHost(
  host: Pick<ChaosHost, 'create' | 'launch'>,
  command: readonly string[],
  options?: { readonly diskBytes?: number },
): Promise<number> {
  await using _ = await host.create(options);
  const [tool = '', ...args] = [...host.launch(clients), ...command];
  const child = spawn(tool, args, { stdio: 'inherit' });
  // Forward interrupts, so that the command shuts down cleanly before the host is removed.
  const forwardSignal = (signal: NodeJS.Signals): void => void child.kill(signal);
  for (const name of interrupts) process.on(name, forwardSignal);
  try {
    await once(child, 'exit');
    return child.exitCode ?? 1;
  } finally {
    for (const name of interrupts) process.off(name, forwardSignal);
  }
}
