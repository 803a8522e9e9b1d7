import { dataFormats } from '../../model/data-formats.ts';
import { windowEntriesOf } from '../../raft/core/leader/progress.ts';
import { formatOf, isStandby } from '../../raft/core/membership/config-stack.ts';
import {
  toIndex,
  toMillis,
  type Index,
  type LogSizes,
  type Member,
  type NodeId,
} from '../../raft/core/types.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { GroupMember, GroupMembers } from '../../model/members.ts';
import { siteOf } from './membership.ts';

export interface MemberSources {
  readonly node: Pick<RaftNode, 'soft' | 'status' | 'options' | 'stalledFollowers'>;
  readonly transport: Pick<Transport, 'diskOf' | 'formatsOf' | 'reachable'>;
  readonly log: LogSizes;
  /** The number of members that the configuration file lists for a new broker group. */
  readonly configuredVoters?: number;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The replica's time, in which the node records acknowledgements. @default `clock` */
  readonly time?: { readonly clock: Pick<Clock, 'monotonicMs'> };
  readonly self: { readonly id: NodeId; readonly diskId: string };
}

type Status = ReturnType<RaftNode['status']>;

/** Returns the broker group's members and their replication state, except for `lagMs`. This broker must be the leader. */
export function groupMembers(group: string, sources: MemberSources): GroupMembers {
  const status = sources.node.status();
  const { config, configIndex, term, commit, last } = status;
  return {
    group,
    term,
    leader: sources.self.id,
    version: config.version,
    index: configIndex,
    committed: configIndex <= commit,
    commitIndex: commit,
    lastIndex: last,
    format: formatOf(config),
    peakVoters: Math.max(status.peakVoters, sources.configuredVoters ?? 0),
    members: config.members.map((member) =>
      member.id === sources.self.id ? ownSeat(member, sources, status) : seat(member, sources, status),
    ),
  };
}

function ownSeat(member: Member, { self }: MemberSources, status: Status): GroupMember {
  return {
    name: member.id,
    role: member.role,
    site: siteOf(member),
    isStandby: false,
    address: member.address,
    diskId: member.diskId,
    seenDiskId: self.diskId,
    leads: true,
    state: 'leader',
    matchIndex: status.durable,
    lagEntries: 0,
    lagBytes: 0,
    lagMs: 0,
    lastContactMs: 0,
    alive: true,
    busy: status.stalled || status.diskFull !== 'none',
    caughtUp: true,
    stalledMs: 0,
    knownFormat: dataFormats.newest,
    mode: member.mode ?? 'open',
  };
}

function seat(member: Member, sources: MemberSources, status: Status): GroupMember {
  const { node, transport, log } = sources;
  const { electionTimeoutMs, windowBytesMax } = node.options;
  const peer = status.peers.find(({ id }) => id === member.id) ?? unknownPeer;
  const lagEntries = Math.max(0, status.last - peer.match);
  const lagBytes = bytesAbove(peer.match, log, status);
  const leader = status.config.members.find(({ id }) => id === sources.self.id);
  const near = lagEntries <= windowEntriesOf(member, leader, node.options) && lagBytes <= windowBytesMax;
  const seenDiskId = transport.diskOf(member.id);
  // A new leader starts with a recent contact time for every member, even one that has never responded. A member therefore counts
  // as alive only if it is also connected and reports the expected disk id.
  const linked = transport.reachable(member.id) && (member.diskId ?? seenDiskId) === seenDiskId;
  const lastContactMs = Math.max(0, Math.round(nodeTimeMs(sources) - peer.lastAckAt));
  const stalledMs = node.stalledFollowers.get(member.id) ?? 0;
  return {
    name: member.id,
    role: member.role,
    site: siteOf(member),
    isStandby: isStandby(status.config, member),
    address: member.address,
    diskId: member.diskId,
    seenDiskId,
    leads: false,
    state: peer.state,
    matchIndex: peer.match,
    lagEntries,
    lagBytes,
    lagMs: 0,
    lastContactMs,
    alive: lastContactMs <= electionTimeoutMs && linked,
    busy: peer.busy,
    caughtUp: isReplicating(peer) && near && stalledMs === 0,
    stalledMs,
    // Report no format for an unreachable member, because it may be running a different release when it reconnects.
    knownFormat: transport.reachable(member.id) ? transport.formatsOf(member.id)?.known : undefined,
    mode: member.mode ?? 'open',
  };
}

/** The default replication state for a member that was just added, and that the leader does not track yet. */
const unknownPeer: Pick<Status['peers'][number], 'match' | 'lastAckAt' | 'state' | 'busy' | 'incomplete'> = {
  match: toIndex(0),
  lastAckAt: toMillis(0),
  state: 'probe',
  busy: false,
};

/** Whether the member receives entries normally and has all its queue files (S34). */
function isReplicating({ state, incomplete }: typeof unknownPeer): boolean {
  return state === 'replicate' && incomplete !== true;
}

/** Returns the total size in bytes of the log entries after index `match`. Entries that retention has deleted are not counted. */
function bytesAbove(match: Index, log: LogSizes, { floor, last }: Status): number {
  const from = toIndex(Math.max(match, floor) + 1);
  return from > last ? 0 : log.fit(from, last, Number.MAX_SAFE_INTEGER).bytes;
}

function nodeTimeMs({ clock, time }: MemberSources): number {
  return (time?.clock ?? clock).monotonicMs();
}
