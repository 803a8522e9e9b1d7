import { bytes, count } from '../../proto/admin/figures.ts';
import type { BrokerStatus } from '../../proto/admin/brokers.ts';
import type { BrokerGroupInfo } from '../../proto/admin/cluster.ts';
import type { GroupMember, GroupMembers } from '../../proto/admin/members.ts';

/** A problem of a broker group, and what to do about it. */
export interface Finding {
  readonly group: string;
  /** critical: no writes. warning: writes work, but the broker group tolerates fewer failures than it should. */
  readonly level: 'critical' | 'warning';
  readonly what: string;
  readonly next: string;
}

/** What is known about a broker group; undefined: nobody could tell. */
export interface BrokerGroupFacts {
  readonly group: BrokerGroupInfo;
  /** Of the brokers that answer. */
  readonly statuses: readonly BrokerStatus[];
  readonly members: GroupMembers | undefined;
}

/** All problems, critical ones first. */
export function findingsOf(facts: BrokerGroupFacts): readonly Finding[] {
  const found = [...leadership(facts), ...quorum(facts), ...seats(facts), ...replicas(facts)];
  return found.toSorted((a, b) => Number(a.level === 'warning') - Number(b.level === 'warning'));
}

export function finding(
  facts: BrokerGroupFacts,
  level: Finding['level'],
  [what, next]: [string, string],
): Finding {
  return { group: facts.group.name, level, what, next };
}

export function leadership(facts: BrokerGroupFacts): Finding[] {
  if (facts.members !== undefined) return [];
  const { group, statuses } = facts;
  if (group.brokers.length + statuses.length === 0) {
    const next = `start its brokers; if their disks are gone for ever, run \`flotilla cluster forget ${group.name}\``;
    return [finding(facts, 'critical', ['none of its brokers runs', next])];
  }
  const answering = facts.statuses.map(({ name }) => name).join(', ') || 'none';
  const what =
    facts.group.leader === undefined
      ? `no leader; brokers that answer: ${answering}`
      : `the leader "${facts.group.leader}" does not answer`;
  const next =
    'start the brokers that do not answer, and read their logs; if a majority of the disks is lost, see `flotilla broker recover --dry-run`';
  return [finding(facts, 'critical', [what, next])];
}

function quorum(facts: BrokerGroupFacts): Finding[] {
  const { members } = facts;
  if (members === undefined) return [];
  const voters = members.members.filter(({ role }) => role === 'voter');
  const alive = voters.filter((voter) => voter.alive).length;
  const majority = Math.floor(voters.length / 2) + 1;
  const next = 'start the voters that do not answer, or replace them with `flotilla cluster replace`';
  if (alive < majority)
    return [
      finding(facts, 'critical', [
        `${alive} of ${voters.length} voters answer, ${majority} are needed`,
        next,
      ]),
    ];
  const found: Finding[] = [];
  if (alive === majority && voters.length > 1)
    found.push(
      finding(facts, 'warning', [
        `no further voter may fail: ${alive} of ${voters.length} answer, and ${majority} are needed`,
        alive < voters.length ? next : 'add and promote another broker with `flotilla cluster add --promote`',
      ]),
    );
  else if (voters.length > 1 && voters.length % 2 === 0)
    found.push(
      finding(facts, 'warning', [
        `${voters.length} voters tolerate no more failures than ${voters.length - 1}`,
        'add or remove a voter, so that their number is odd',
      ]),
    );
  return found;
}

function seats(facts: BrokerGroupFacts): Finding[] {
  const { members } = facts;
  if (members === undefined) return [];
  const found = members.members.flatMap((member) => {
    const trouble = troubleOf(member);
    return trouble === undefined ? [] : [finding(facts, 'warning', trouble)];
  });
  if (!members.committed)
    found.push(
      finding(facts, 'warning', [
        'a change of members is not committed yet',
        'wait, or start the voters that do not answer',
      ]),
    );
  return found;
}

/** The worst problem of one member. */
function troubleOf(member: GroupMember): [string, string] | undefined {
  const { name, address, diskId, seenDiskId, stalledMs = 0 } = member;
  const place = address ?? 'HOST:PORT';
  if (diskId !== undefined && seenDiskId !== undefined && diskId !== seenDiskId)
    return [
      `"${name}" has another disk than before: its data was lost or replaced`,
      `start it with \`raft.join: true\` in its configuration, then run \`flotilla cluster replace ${name} ${name} ${place}\``,
    ];
  if (!member.alive)
    return [
      `"${name}" does not answer the leader`,
      member.role === 'learner'
        ? `start it with \`raft.join: true\` in its configuration, or remove it with \`flotilla cluster remove ${name}\``
        : `start it; if its address has changed, run \`flotilla cluster add ${name} HOST:PORT\`; if its disk is lost, run \`flotilla cluster replace ${name} NEW_NAME HOST:PORT\``,
    ];
  if (member.busy)
    return [`"${name}" is busy: its memory or disk is full, or its disk hangs`, 'check its disk and its log'];
  if (stalledMs > 0)
    return [
      `"${name}" responds to heartbeats but has confirmed no entries for ${count(Math.round(stalledMs / 1000))} s`,
      'the leader resets its connections to it; if that does not help, check whether the network drops or damages large packets, then restart the follower',
    ];
  if (!member.caughtUp)
    return [
      `"${name}" is ${count(member.lagEntries)} entries behind (${bytes(member.lagBytes)}), ${member.state}`,
      'wait until it has caught up; if it falls further behind, check its disk and network',
    ];
  return undefined;
}

function replicas(facts: BrokerGroupFacts): Finding[] {
  const names = new Set(facts.members?.members.map(({ name }) => name));
  return facts.statuses.flatMap((status) => {
    const troubles: [string, string][] = status.problems.map((problem) => [
      `"${status.name}": ${problem}`,
      'read its log; check its data with `flotilla log verify DIR`',
    ]);
    if (!status.ready && names.has(status.name) && troubles.length === 0)
      troubles.push([`"${status.name}" is not ready`, 'see the reason at /readyz?verbose of its admin port']);
    return troubles.map((trouble) => finding(facts, 'warning', trouble));
  });
}
