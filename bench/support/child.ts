import type { ChildProcess } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { HeldPorts } from '../../src/local-cluster/ports.ts';

export async function kill(child: ChildProcess): Promise<void> {
  const running = child.exitCode === null && child.signalCode === null;
  const ended = running ? once(child, 'exit') : undefined;
  child.kill('SIGKILL');
  await ended;
}

/** A running broker would recreate its folders while an interrupted benchmark deletes them. */
export function killOnAbort(cluster: LocalCluster, signal: AbortSignal): Disposable {
  return addAbortListener(signal, () => {
    for (const { name, running } of cluster.brokers) if (running) void cluster.kill(name, 'SIGKILL');
  });
}

export async function freePorts(count: number): Promise<number[]> {
  await using held = new HeldPorts();
  const ports: number[] = [];
  while (ports.length < count) ports.push(await held.hold());
  return ports;
}

const children = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of children) child.kill('SIGKILL');
});

/** Waits until a child process has started, and rejects if it cannot start. The child is killed when this process exits. */
export async function started<Child extends ChildProcess>(child: Child): Promise<Child> {
  await once(child, 'spawn');
  children.add(child);
  child.once('exit', () => children.delete(child));
  return child;
}

/** Kills every running child that was passed to `started`, and waits until all have exited. */
export async function killStarted(): Promise<void> {
  await Promise.all([...children].map(kill));
}
