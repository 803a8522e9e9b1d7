import { inlineCommand } from '../../errors/command.ts';
import type { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import { absentMembers, type BrokerGroupInfo } from '../../model/cluster.ts';
import { bytes, count } from '../../model/util/figures.ts';
import type { GroupMember, GroupMembers } from '../../model/members.ts';
import { diskFullProblem, waitsForSpace } from '../../model/disk-usage.ts';
import { abandonedProblem, rejoinSteps } from '../../model/lineage.ts';
import { divergedProblem, rolledBackProblem } from '../../model/rollback.ts';
import { fullDiskAdvice, refusedTopics } from './disk-findings.ts';
import {
  problemAdvice,
  processFindings,
  processProblems,
  registrationAdvice,
  spaceAdvice,
  tlsAdvice,
} from './process-findings.ts';
import type { Finding } from './types/cluster.ts';

/** The lag up to which a standby counts as healthy. */
const standbyLagMsMax = 5000;

/** Matches the causes that the leader's links and this client's calls report after a timeout. */
const timeoutPattern = /timed out|did not respond in time|no TCP connection within|Deadline exceeded/;

/** The problems that a broker reports together with their remedy. */
const problemsWithAdvice = [abandonedProblem, rolledBackProblem, divergedProblem];

/** The state that a health check has collected from one broker group. `members` is undefined if no leader responded. */
export interface BrokerGroupFacts {
  readonly group: BrokerGroupInfo;
  /** The statuses of the brokers that responded. */
  readonly statuses: readonly BrokerStatus[];
  readonly members: GroupMembers | undefined;
  /** The error of each failed status request, keyed by broker name. */
  readonly errors?: ReadonlyMap<string, FlotillaError>;
}

/** Returns all problems of a broker group, critical ones first. */
export function findingsOf(facts: BrokerGroupFacts): readonly Finding[] {
  if (isForbidden(facts)) return publicFindings(facts.group);
  const found = [
    leadership,
    quorum,
    shrinkage,
    seats,
    replicas,
    strayStandbys,
    registrations,
    processes,
    clientPorts,
  ].flatMap((check) => check(facts));
  return found.toSorted((a, b) => Number(a.level === 'warning') - Number(b.level === 'warning'));
}

/** Returns true if a broker refused to report its status because the caller is not an administrator. */
export function isForbidden({ errors }: BrokerGroupFacts): boolean {
  return [...(errors?.values() ?? [])].some(({ code }) => code === 'FORBIDDEN');
}

/**
 * Returns the problems that are visible in a broker group's routing information, such as a missing leader. This is the health
 * check for users who are not administrators and so cannot query the brokers.
 */
export function publicFindings(info: BrokerGroupInfo): readonly Finding[] {
  const { name: group, leader, brokers } = info;
  const next = 'ask an administrator';
  const down = [...brokers.filter(({ live }) => !live).map(({ name }) => name), ...absentMembers(info)];
  const found = down.map((name): Finding => ({
    group,
    level: 'warning',
    what: `"${name}" does not respond`,
    next,
  }));
  return leader === undefined
    ? [{ group, level: 'critical', what: 'no leader is known', next }, ...found]
    : found;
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
    const next = `start its brokers; if they run on empty disks, their logs show how to restore the group; if their disks are permanently lost and there is no archive or backup, run ${inlineCommand`flotilla cluster forget ${group.name}`}`;
    return [finding(facts, 'critical', ['none of its brokers is running', next])];
  }
  if (isOutOfReach(facts)) {
    const what = `its health is unknown: the cluster reports "${group.leader}" as the leader, but no broker responds to this client`;
    const next = "resolve the other findings, or run this check inside the cluster's network";
    return [finding(facts, 'warning', [what, next])];
  }
  const responding = facts.statuses.map(({ name }) => name).join(', ') || 'none';
  const running = new Set([...statuses.map(({ name }) => name), ...unregisteredMembers(facts)]);
  const silent = brokersOf(facts).filter((name) => !running.has(name));
  const others = silent.length === 0 ? '' : `; brokers that do not: ${silent.join(', ')}`;
  const what =
    facts.group.leader === undefined
      ? `no leader; brokers that respond: ${responding}${others}`
      : `the leader "${facts.group.leader}" does not respond`;
  const next =
    silent.length === 0
      ? 'all brokers are running; resolve the other findings, and read the broker logs'
      : `${revivalAdvice(facts, silent, 'start the brokers that do not respond')}, and read their logs, which show how to restore if the disks are empty; ${recoveryAdvice(group)}`;
  return [finding(facts, 'critical', [what, next])];
}

function recoveryAdvice({ brokers }: BrokerGroupInfo): string {
  return brokers.some(({ standby }) => standby === true)
    ? 'if the active site is lost, see `flotilla site failover SITE --dry-run`'
    : 'if a majority of the disks is lost, see `flotilla broker recover --dry-run`';
}

/** Whether the cluster is in contact with the broker group's leader, although this client can reach none of the group's brokers. */
function isOutOfReach({ group, statuses, errors }: BrokerGroupFacts): boolean {
  const isLeaderLive = group.brokers.some(({ name, live }) => live && name === group.leader);
  return (
    isLeaderLive &&
    statuses.length === 0 &&
    group.brokers.every(({ name }) => errors?.get(name)?.code === 'UNREACHABLE')
  );
}

/** Returns the names of all brokers in the broker group, including brokers that are down. */
export function brokersOf({ group, members }: BrokerGroupFacts): readonly string[] {
  const others = members?.members.map(({ name }) => name) ?? absentMembers(group);
  return [...new Set([...group.brokers.map(({ name }) => name), ...others])];
}

function shrinkage(facts: BrokerGroupFacts): Finding[] {
  const { members = [], peakVoters = 0 } = facts.members ?? {};
  // Warn only if the broker group has shrunk from three or more voters to one. Shrinking from two voters is normal, because a
  // single-broker group briefly has two voters while its broker is being replaced. The text omits the peak, which includes such extra voters.
  if (peakVoters < 3 || members.filter(({ role }) => role === 'voter').length !== 1) return [];
  const what =
    'the group has shrunk from three or more voters to one, so the loss of one disk would lose its data';
  return [
    finding(facts, 'warning', [what, 'add two brokers with `flotilla cluster add NAME HOST:PORT --promote`']),
  ];
}

function quorum(facts: BrokerGroupFacts): Finding[] {
  const { members } = facts;
  if (members === undefined) return [];
  const voters = members.members.filter(({ role }) => role === 'voter');
  const alive = voters.filter((voter) => voter.alive).length;
  const majority = Math.floor(voters.length / 2) + 1;
  const down = voters.filter((voter) => !voter.alive).map(({ name }) => name);
  const next = `${revivalAdvice(facts, down, 'start the voters that do not respond')}, or replace them with \`flotilla cluster replace\``;
  if (alive < majority)
    return [
      finding(facts, 'critical', [
        `${alive} of ${voters.length} voters respond, but ${majority} are needed`,
        next,
      ]),
    ];
  const found: Finding[] = [];
  if (alive === majority && voters.length > 1)
    found.push(
      finding(facts, 'warning', [
        `the group cannot tolerate another failure: ${alive} of ${voters.length} voters respond, and ${majority} are needed`,
        alive < voters.length ? next : 'add and promote another broker with `flotilla cluster add --promote`',
      ]),
    );
  else if (voters.length > 1 && voters.length % 2 === 0)
    found.push(
      finding(facts, 'warning', [
        `${voters.length} voters tolerate no more failures than ${voters.length - 1}`,
        new Set(voters.map(({ site }) => site)).size === 2
          ? 'if `flotilla site switch` was interrupted, run it again; otherwise, add or remove a voter'
          : 'add or remove a voter, so that their number is odd',
      ]),
    );
  return found;
}

function seats(facts: BrokerGroupFacts): Finding[] {
  const { members } = facts;
  if (members === undefined) return [];
  const found = members.members.flatMap((member) => {
    if (isDiverged(facts, member.name)) return [];
    const trouble = troubleOf(facts, member);
    return trouble === undefined ? [] : [finding(facts, 'warning', trouble)];
  });
  if (!members.committed)
    found.push(
      finding(facts, 'warning', [
        'a membership change is not committed yet',
        'wait, or start the voters that do not respond',
      ]),
    );
  return found;
}

/** Such a broker does not respond to the leader, and reports the reason itself. */
function isDiverged({ statuses }: BrokerGroupFacts, broker: string): boolean {
  const status = statuses.find(({ name }) => name === broker);
  return status?.problems.some((problem) => problem.startsWith(divergedProblem)) === true;
}

/** Returns why the leader cannot connect to a broker. */
function linkCause({ statuses, members }: BrokerGroupFacts, broker: string): string | undefined {
  const leader = statuses.find(({ name }) => name === members?.leader);
  return leader?.diagnostics?.failedConnections.find(({ peer }) => peer === broker)?.cause;
}

/** Whether connections to a broker time out. Only a refused connection shows that its process is not running. */
function timesOut(facts: BrokerGroupFacts, broker: string): boolean {
  const causes = `${linkCause(facts, broker)} ${facts.errors?.get(broker)?.message}`;
  return !causes.includes('ECONNREFUSED') && timeoutPattern.test(causes);
}

/** @param start the advice for brokers that are not running */
function revivalAdvice(facts: BrokerGroupFacts, brokers: readonly string[], start: string): string {
  const frozen = brokers.filter((name) => timesOut(facts, name));
  if (frozen.length === 0) return start;
  const check = `connections to ${frozen.map((name) => `"${name}"`).join(', ')} time out instead of being refused, so check for a frozen process, a lack of CPU or memory, and a failed machine or network`;
  const others = frozen.length < brokers.length ? ', start the other brokers that do not respond' : '';
  return `${check}; restart the brokers that stay frozen${others}`;
}

/** Returns a broker's most serious problem, as a pair of description and advice. Returns undefined if the broker is healthy. */
function troubleOf(facts: BrokerGroupFacts, member: GroupMember): [string, string] | undefined {
  const { name, address, diskId, seenDiskId, stalledMs = 0 } = member;
  const place = address ?? 'HOST:PORT';
  if (diskId !== undefined && seenDiskId !== undefined && diskId !== seenDiskId)
    return [
      `"${name}" has a different disk than before: its data was lost or replaced`,
      `run ${inlineCommand`flotilla cluster replace ${name} ${name} ${place}`}`,
    ];
  if (!member.alive) return silence(facts, member);
  if (member.busy)
    return [`"${name}" is busy: its memory or disk is full, or its disk hangs`, 'check its disk and its log'];
  if (stalledMs > 0)
    return [
      `"${name}" responds to heartbeats but has confirmed no entries for ${count(Math.round(stalledMs / 1000))} s`,
      'wait for the leader to reconnect to this follower automatically; if that does not help, check whether the network drops or damages large packets, then restart the follower',
    ];
  if (!member.caughtUp && !isFollowingStandby(member))
    return [
      `"${name}" is ${count(member.lagEntries)} entries behind (${bytes(member.lagBytes)}), ${member.state}`,
      'wait until it has caught up; if it falls further behind, check its disk and network',
    ];
  return undefined;
}

/** A distant standby always has a round trip's worth of data in flight, so its lag is judged by time. */
function isFollowingStandby({ isStandby, state, lagEntries, lagMs }: GroupMember): boolean {
  return isStandby && state === 'replicate' && lagEntries > 0 && lagMs <= standbyLagMsMax;
}

function silence(facts: BrokerGroupFacts, { name, role, isStandby, site }: GroupMember): [string, string] {
  const cause = linkCause(facts, name) ?? '';
  const revive = (start: string): string => revivalAdvice(facts, [name], start);
  if (cause.includes(waitsForSpace)) return [`"${name}": ${waitsForSpace}`, spaceAdvice];
  if (isStandby)
    return [
      `the standby "${name}" at site "${site}" does not respond to the leader${cause === '' ? '' : `: ${cause}`}`,
      tlsAdvice(cause) ??
        `clients are not affected; ${revive('start it')}, and check the link between the sites; if it reports that the group was recovered without it, run \`flotilla broker rejoin\` on it`,
    ];
  const next =
    role === 'learner'
      ? `${revive('start it with `raft.join: true` in its configuration')}, or remove it with ${inlineCommand`flotilla cluster remove ${name}`}`
      : `${revive('start it')}; if its address has changed, run ${inlineCommand`flotilla cluster add ${name} HOST:PORT`}; if its disk is lost, run ${inlineCommand`flotilla cluster replace ${name} NEW_NAME HOST:PORT`}`;
  return [
    `"${name}" does not respond to the leader${cause === '' ? '' : `: ${cause}`}`,
    tlsAdvice(cause) ?? next,
  ];
}

function replicas(facts: BrokerGroupFacts): Finding[] {
  const names = new Set(facts.members?.members.map(({ name }) => name));
  return facts.statuses.flatMap((status) => {
    const troubles: [string, string][] = status.problems.map((problem) => {
      const start = problemsWithAdvice.find((each) => problem.startsWith(each));
      if (start !== undefined) return [`"${status.name}": ${start}`, problem.slice(`${start}; `.length)];
      const next =
        problem === diskFullProblem ? fullDiskAdvice(status, facts.statuses) : problemAdvice(problem);
      return [`"${status.name}": ${problem}`, next];
    });
    if (!status.ready && names.has(status.name) && troubles.length === 0)
      troubles.push([
        `"${status.name}" is not ready`,
        'see /readyz?verbose on its admin port for the reason',
      ]);
    return [...troubles, ...refusedTopics(status)].map((trouble) => finding(facts, 'warning', trouble));
  });
}

/** Reports the registered standbys that the leader does not replicate to, unless they report that themselves. */
export function strayStandbys(facts: BrokerGroupFacts): Finding[] {
  const { group, members, statuses } = facts;
  if (members === undefined) return [];
  const aware = statuses.filter(({ problems }) => problems.some((each) => each.startsWith(abandonedProblem)));
  const covered = new Set([...members.members, ...aware].map(({ name }) => name));
  return group.brokers
    .filter(({ name, standby }) => standby === true && !covered.has(name))
    .map(({ name, peerAddress: address }) =>
      finding(facts, 'warning', [
        `the standby "${name}" is not a member of the broker group, so it replicates nothing`,
        `unless you have just removed it, ${rejoinSteps({ name, address, group: group.name, dir: 'DATA_DIR' })}`,
      ]),
    );
}

/**
 * Returns the names of the brokers that take part in replication but are not registered with the NameServer. If one of these
 * brokers is the leader, clients cannot reach it.
 */
export function unregisteredMembers({ group, statuses, members }: BrokerGroupFacts): readonly string[] {
  const running =
    members?.members.filter(({ alive }) => alive).map(({ name }) => name) ??
    statuses.flatMap(({ leader }) => leader ?? []);
  const listed = new Set([...group.brokers, ...statuses].map(({ name }) => name));
  return [...new Set(running)].filter((name) => !listed.has(name));
}

function registrations(facts: BrokerGroupFacts): Finding[] {
  return unregisteredMembers(facts).map((name) =>
    finding(facts, 'warning', [
      `"${name}" replicates, but is not registered with the NameServer`,
      registrationAdvice,
    ]),
  );
}

/**
 * Reports the brokers' certificate, key and connection problems. Omits failed connections to brokers that are down, because a
 * broker that is down already gets a finding of its own.
 */
function processes(facts: BrokerGroupFacts): Finding[] {
  const down = new Set(facts.members?.members.filter(({ alive }) => !alive).map(({ name }) => name));
  const problems = facts.statuses.flatMap(({ name, diagnostics, clockMs }) => {
    if (diagnostics === undefined) return [];
    const failedConnections = diagnostics.failedConnections.filter(({ peer }) => !down.has(peer));
    return [[name, processProblems({ ...diagnostics, failedConnections }, clockMs)] as const];
  });
  return processFindings(facts.group.name, problems);
}

/** Reports brokers that did not answer this client's status request, even though they are running and registered. */
function clientPorts(facts: BrokerGroupFacts): Finding[] {
  const { group, members, errors } = facts;
  return group.brokers.flatMap(({ name, live }) => {
    const error = errors?.get(name);
    const isDown = !live || members?.members.some((member) => member.name === name && !member.alive) === true;
    if (error === undefined || isDown) return [];
    const next = tlsAdvice(error.message) ?? 'check that its client address is reachable from here';
    return [finding(facts, 'warning', [`"${name}" does not respond to this client: ${error.message}`, next])];
  });
}
