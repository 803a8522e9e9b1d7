import type { RaftNode } from '../raft/driver/raft-node.ts';
import type { Membership } from './members/membership.ts';

type ReadyNode = Pick<RaftNode, 'soft' | 'leaderCommit' | 'applied' | 'stalledFollowers'> & {
  status(): Pick<ReturnType<RaftNode['status']>, 'faulty' | 'outdated'>;
};

/** Why a member that comes back after a recovery of its group is kept out (R61). */
export const outdatedText =
  'after the loss of a majority the broker group was recovered without this broker; it stays idle and keeps its data; to take it in again, start it with an empty data directory and raft.join, then run `flotilla cluster add`';

/** What a broker outside of its group waits for. */
export const notMember = {
  none: 'not a member of its broker group; waiting for `flotilla cluster add` or `flotilla cluster replace`',
  removed: 'removed from its broker group; it stays idle and can be stopped',
  retired:
    'its broker group has left the cluster, and nothing is left in it; it stays idle and can be stopped; a new broker group needs another name',
} satisfies Partial<Record<Membership, string>>;

/**
 * A broker is ready when it has recovered, is a member, knows a leader, and has applied what was committed when it first heard
 * of that leader. Under load it would never reach what is committed now.
 */
export class Readiness {
  readonly #node: ReadyNode;
  readonly #membership: () => Membership;
  #target: number | undefined;
  #stopping = false;

  constructor(node: ReadyNode, membership: () => Membership) {
    this.#node = node;
    this.#membership = membership;
  }

  /** From now on not ready. */
  stop(): void {
    this.#stopping = true;
  }

  /** Problems that leave this broker ready. */
  warnings(): readonly string[] {
    return Array.from(
      this.#node.stalledFollowers,
      ([name, ms]) =>
        `follower "${name}" responds to heartbeats but has confirmed no entries for ${Math.round(ms / 1000)} s`,
    );
  }

  /** Why this broker is not ready; undefined when it is. */
  failure(): string | undefined {
    if (this.#stopping) return 'stopping';
    if (this.#node.status().outdated) return outdatedText;
    const membership = this.#membership();
    if (membership !== 'voter' && membership !== 'learner') return notMember[membership];
    if (this.#node.status().faulty)
      return 'stored entries are damaged or missing, and not all of them are fetched from other brokers yet';
    if (this.#node.soft.leader === undefined) return 'no leader is known';
    const { leaderCommit } = this.#node;
    if (this.#target === undefined && leaderCommit > 0) this.#target = leaderCommit;
    if (this.#target === undefined)
      return 'no entries came from the leader yet; if this lasts, see `flotilla cluster health`';
    const { applied } = this.#node;
    return applied < this.#target ? `applied ${applied} of ${this.#target}` : undefined;
  }
}
