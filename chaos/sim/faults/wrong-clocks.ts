import type { SimNode } from '../world/node.ts';
import type { FaultContext } from './context.ts';

/** Restarts the victim, or all brokers, with a wrong clock. Half of these errors last until the run heals. */
export function wrongClocks({ cluster, random, victim, amount, later }: FaultContext): void {
  cluster.effect('wrongClocks');
  const isLasting = random.chance(0.5);
  for (const node of random.chance(0.6) ? cluster.nodes : [victim]) {
    restartWithClock(node, amount);
    if (!isLasting) later(random.between(2000, 5000), () => correctClock(node, random.chance(0.5)));
  }
}

/** A clock that is behind always needs a restart, because a running broker ignores a forward jump for ten minutes. */
export function correctClock(node: SimNode, restarts: boolean): void {
  if (restarts || node.hardware.wallOffsetMs < 0) restartWithClock(node, 0);
  else node.hardware.wallOffsetMs = 0;
}

export function restartWithClock(node: SimNode, offsetMs: number): void {
  node.crash();
  node.hardware.wallOffsetMs = offsetMs;
  node.start();
}
