import { isDrained } from '../../raft/core/membership/config-stack.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import { delay, type Clock } from '../../runtime/clock.ts';

interface HandOverDeps {
  readonly clock: Clock;
  readonly node: Pick<RaftNode, 'soft' | 'status' | 'transferTo'>;
  readonly transport: Pick<Transport, 'reachable'>;
  readonly self: NodeId;
}

/**
 * Returns the reachable voters that can take over leadership, best candidate first. Healthy voters come first, ordered by how
 * much of the log they have. Voters that are busy or not replicating normally come next, and drained voters come last.
 */
export function handOverTargets({
  node,
  transport,
  self,
}: Pick<HandOverDeps, 'node' | 'transport' | 'self'>): readonly NodeId[] {
  const { config, peers } = node.status();
  const voters = new Set(config.members.filter(({ role }) => role === 'voter').map(({ id }) => id));
  const drained = new Set(config.members.filter(isDrained).map(({ id }) => id));
  const rank = (peer: (typeof peers)[number]): number => {
    if (drained.has(peer.id)) return -2;
    return peer.busy || peer.state !== 'replicate' ? -1 : peer.match;
  };
  return peers
    .filter(({ id }) => id !== self && voters.has(id) && transport.reachable(id))
    .toSorted((a, b) => rank(b) - rank(a))
    .map(({ id }) => id);
}

/**
 * Transfers leadership to another voter, typically before this broker stops. Clients then wait for one round trip instead of an
 * election (R52).
 * @returns true if this broker is no longer the leader
 */
export async function handOver(deps: HandOverDeps, withinMs: number): Promise<boolean> {
  const { clock, node } = deps;
  const leads = (): boolean => node.soft.role === 'leader';
  if (!leads()) return true;
  const late = new AbortController();
  const limit = delay(clock, withinMs, late.signal).then(() => undefined);
  for (const target of handOverTargets(deps)) {
    const result = await Promise.race([node.transferTo(target), limit]);
    if (result === undefined || !leads()) break;
  }
  late.abort();
  return !leads();
}
