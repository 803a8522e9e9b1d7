import { dataFormats } from '../../model/data-formats.ts';
import { defaultSite, type MemberMode } from '../../model/members.ts';
import { formatOf } from '../../raft/core/membership/config-stack.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Store } from '../../store/store.ts';

/**
 * A broker's own view of its membership in its broker group.
 * - `none`: the broker, with its current disk, is not a member or has not been added yet.
 * - `removed`: the broker was notified of its removal.
 * - `retired`: the whole broker group has left the cluster.
 */
export type Membership = 'voter' | 'learner' | 'none' | 'removed' | 'retired';

interface MembershipSource {
  readonly node: Pick<RaftNode, 'soft' | 'config'>;
  readonly self: { readonly id: NodeId; readonly diskId: string; readonly site?: string | undefined };
}

export function membershipOf({
  node,
  self,
  store,
}: MembershipSource & { readonly store: Pick<Store, 'groupName' | 'state'> }): Membership {
  if (node.soft.removed) return 'removed';
  if (store.state.brokerGroups.modeOf(store.groupName) === 'retired') return 'retired';
  const own = node.config.members.find(({ id }) => id === self.id);
  const ours = own?.diskId === undefined || own.diskId === self.diskId;
  return own !== undefined && ours ? own.role : 'none';
}

/** Returns whether an operator has drained or closed this broker. The mode is `open` by default. */
export function modeOf({ node, self }: MembershipSource): MemberMode {
  return node.config.members.find(({ id }) => id === self.id)?.mode ?? 'open';
}

/** Whether this broker is a standby. It uses its configured site, so it refuses clients even before the leader has recorded the site. */
export function standsBy({ node: { config }, self }: MembershipSource): boolean {
  const own = config.members.find(({ id }) => id === self.id);
  if (own?.role !== 'learner' || formatOf(config) < dataFormats.sites) return false;
  return config.members.every((member) => member.role !== 'voter' || siteOf(member) !== siteOf(self));
}

export function siteOf({ site = defaultSite }: { readonly site?: string | undefined }): string {
  return site;
}
