import { mark } from '../../marks/marks.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { defaultSite } from '../../model/members.ts';
import { formatOf } from '../../raft/core/membership/config-stack.ts';
import type { GroupConfig, Member, NodeId } from '../../raft/core/types.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';

const checkMs = 100;

export interface DiskBindingDeps {
  readonly clock: Clock;
  readonly node: Pick<RaftNode, 'soft' | 'status' | 'changeConfig'>;
  readonly transport: Pick<Transport, 'found' | 'formatsOf'>;
  readonly self: {
    readonly id: NodeId;
    readonly diskId: string;
    readonly format: number;
    readonly site?: string | undefined;
  };
  /** Each member's peer address (host:port), as listed in the configuration file. */
  readonly addresses: ReadonlyMap<NodeId, string>;
}

/**
 * Starts a periodic task on the leader that binds each member to its disk, by recording the member's disk id in the log. The
 * broker group rejects a bound member whose disk is wiped or cloned (R0). In a new broker group, the leader binds all members at
 * once, when it has seen every member's disk id. A new learner is bound as soon as it reports its disk id. The task also records
 * the members' addresses, so that a joining or returning broker can find every member, and their sites (R64).
 *
 * The task also raises the broker group's data format if every member's disk was created in a newer format. Raising it is safe
 * then, because no older release could open those disks anyway. In all other cases, the format changes only when an operator
 * finalizes the upgrade, which is irreversible.
 */
export function keepDisksBound(deps: DiskBindingDeps): Scheduled {
  return deps.clock.every(checkMs, () => bindDisks(deps));
}

/**
 * Runs one step of `keepDisksBound`. A leader also calls it before its first request. A new broker group would otherwise serve
 * clients in data format 1 for a moment, in which returning a prefetched message uses up a delivery attempt.
 */
export function bindDisks(deps: DiskBindingDeps): void {
  const { node } = deps;
  if (node.soft.role !== 'leader') return;
  const { config, configIndex, commit } = node.status();
  // Wait until the latest configuration is committed, because only one change may be pending (R54). Do not wait for the whole log
  // to be committed, because under load the last entries are nearly always uncommitted.
  if (configIndex > commit) return;
  const format = Math.max(formatOf(config), formatOfDisks(config, deps));
  const members = config.members.map((member) => bind(member, format, deps));
  if (format > formatOf(config)) {
    mark('formatRaised');
    void node.changeConfig({ version: config.version + 1, members, format });
    return;
  }
  const changed = members.filter((member, at) => isNewer(member, config.members[at]));
  if (changed.length === 0) return;
  if (changed.some(({ role }) => role === 'learner') || members.every(({ diskId }) => diskId !== undefined)) {
    // If the change is refused, the next check proposes it again.
    void node.changeConfig({ ...config, version: config.version + 1, members });
  }
}

/** Returns the oldest data format among the members' disks. */
function formatOfDisks({ members }: GroupConfig, { transport, self }: DiskBindingDeps): number {
  const reported = members.map(({ id }) => (id === self.id ? self.format : transport.formatsOf(id)?.disk));
  return Math.min(...reported.map((format) => format ?? dataFormats.first));
}

function bind(
  { site: recorded, ...member }: Member,
  format: number,
  { transport, self, addresses }: DiskBindingDeps,
): Member {
  const { id, diskId, address } = member;
  const configured = addresses.get(id);
  const found = id === self.id ? { ...self, address: configured } : transport.found(id);
  const site = found === undefined || format < dataFormats.sites ? recorded : found.site;
  return {
    ...member,
    diskId: diskId ?? found?.diskId,
    address: found?.address ?? address ?? configured,
    ...(site !== undefined && site !== defaultSite && { site }),
  };
}

function isNewer(member: Member, before: Member | undefined): boolean {
  return (
    member.diskId !== before?.diskId || member.address !== before?.address || member.site !== before?.site
  );
}
