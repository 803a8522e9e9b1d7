import type { MemberMode } from '../model/members.ts';
import type { RaftNode } from '../raft/driver/raft-node.ts';
import type { Membership } from './members/membership.ts';

type ReadyNode = Pick<RaftNode, 'soft' | 'leaderCommit' | 'applied' | 'stalledFollowers'> & {
  status(): Pick<ReturnType<RaftNode['status']>, 'faulty' | 'outdated'>;
};

/** The status text of a broker that cannot rejoin, because its broker group lost its majority and was recovered without it (R61). */
export const outdatedText =
  'the broker group lost its majority and was recovered without this broker; it stays idle and keeps its data; to add it again, stop it, run `flotilla broker rejoin DATA_DIR --save FILE`, start it and run `flotilla cluster add`';

/** The status text for each way in which a broker can be outside its broker group or the cluster. */
export const notMember = {
  none: 'not a member of its broker group; waiting for `flotilla cluster add` or `flotilla cluster replace`',
  removed: 'removed from its broker group; it stays idle and can be stopped',
  retired:
    'its broker group has left the cluster and has no messages left to deliver; it stays idle and can be stopped; a new broker group must use a different name',
} satisfies Partial<Record<Membership, string>>;

/** Returns why a load balancer should not send clients to this broker, or undefined if it should. */
export function unroutedReason(mode: MemberMode, { isStandby }: { isStandby: boolean }): string | undefined {
  if (isStandby) return 'the broker is a standby';
  return mode === 'open' ? undefined : 'the broker is drained';
}

/**
 * Decides whether a broker is ready to serve clients. The broker must have recovered its data, be a member of its broker group,
 * know the leader, and have caught up.
 *
 * A broker has caught up once it has applied the log up to the first commit index that it received from a leader. This target
 * stays fixed, because under load the broker would never reach the latest commit index.
 */
export class Readiness {
  readonly #node: ReadyNode;
  readonly #membership: () => Membership;
  readonly #lineage: { readonly problem?: string | undefined };
  #target: number | undefined;
  #stopping = false;

  constructor(
    node: ReadyNode,
    membership: () => Membership,
    lineage: { readonly problem?: string | undefined } = {},
  ) {
    this.#lineage = lineage;
    this.#node = node;
    this.#membership = membership;
  }

  /** Marks the broker as not ready from now on, because it is shutting down. */
  stop(): void {
    this.#stopping = true;
  }

  /** Returns a warning for each follower whose replication has stalled. The warnings do not affect this broker's readiness. */
  warnings(): readonly string[] {
    return Array.from(
      this.#node.stalledFollowers,
      ([name, ms]) =>
        `follower "${name}" responds to heartbeats but has confirmed no entries for ${Math.round(ms / 1000)} s`,
    );
  }

  /** Returns why this broker is not ready, or undefined if it is ready. */
  failure(): string | undefined {
    if (this.#stopping) return 'stopping';
    if (this.#node.status().outdated) return outdatedText;
    const membership = this.#membership();
    const { problem } = this.#lineage;
    if (problem !== undefined) return membership === 'none' ? `${notMember.none}; ${problem}` : problem;
    if (membership !== 'voter' && membership !== 'learner') return notMember[membership];
    if (this.#node.status().faulty)
      return 'stored entries are damaged or missing, and have not all been repaired from other brokers yet';
    return this.#node.soft.leader === undefined ? 'no leader is known' : this.#lag();
  }

  #lag(): string | undefined {
    const { leaderCommit } = this.#node;
    if (this.#target === undefined && leaderCommit > 0) this.#target = leaderCommit;
    if (this.#target === undefined)
      return 'no entries received from the leader yet; if this persists, run `flotilla cluster health`';
    const { applied } = this.#node;
    return applied < this.#target ? `applied ${applied} of ${this.#target}` : undefined;
  }
}
