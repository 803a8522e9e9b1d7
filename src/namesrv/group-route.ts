import {
  formatOf,
  modeOf,
  type BrokerGroupInfo,
  type BrokerGroupMode,
  type BrokerInfo,
} from '../model/cluster.ts';
import { byName, membersOf, settleGroup } from '../gateway/view/routes.ts';
import { noTopics, type Topics } from '../gateway/view/topic-table.ts';
import type { BrokerIdentityMessage, ReplicaStateMessage } from '../proto/namesrv.ts';

/** What a broker reports about itself and its broker group. */
export interface ReplicaReport {
  readonly term: number;
  readonly role: ReplicaStateMessage['role'];
  readonly leader: string | undefined;
  readonly topics: Topics;
  /** The data format that the broker group currently uses. */
  readonly format: number;
  /** The names of all broker groups in the cluster, according to this broker. @default none */
  readonly brokerGroups?: readonly string[];
  /** The names of all members of the broker group. @default none */
  readonly members?: readonly string[];
  /** Whether the broker is drained, in which case clients should not be routed to it. */
  readonly drained: boolean;
  /** Whether the broker is a standby, which routes never list. @default false */
  readonly standby?: boolean;
  /** The mode of the broker group, such as open or draining. */
  readonly mode: BrokerGroupMode;
}

export interface RegisteredBroker {
  readonly identity: BrokerIdentityMessage;
  readonly report: ReplicaReport;
}

/**
 * A NameServer's routing information for one broker group. The leader's topic list is kept separately, so that the list is not
 * lost when the leader deregisters.
 */
export interface GroupRoute {
  readonly route: BrokerGroupInfo | undefined;
  /** The topics that the broker group's most recent leader reported, or undefined if no leader has registered yet. */
  readonly leaderTopics: Topics | undefined;
}

/**
 * Compares brokers so that the one with the most reliable report sorts first. A higher term wins, and within a term the leader
 * wins.
 */
function authority(a: RegisteredBroker, b: RegisteredBroker): number {
  const leads = (member: RegisteredBroker): number => Number(member.report.role === 'LEADER');
  return (
    b.report.term - a.report.term ||
    leads(b) - leads(a) ||
    b.report.topics.size - a.report.topics.size ||
    byName({ name: a.identity.broker }, { name: b.identity.broker })
  );
}

function brokerInfo({ identity, report }: RegisteredBroker): BrokerInfo {
  const { broker, clientAddress, peerAddress } = identity;
  return {
    name: broker,
    clientAddress,
    peerAddress,
    live: true,
    ...(report.drained ? { drained: true } : {}),
    ...(report.standby === true ? { standby: true } : {}),
  };
}

/**
 * Returns the name of the broker group's leader, according to the brokers with the highest term. Returns undefined in two cases:
 * - The leader is not registered, so clients could not reach it.
 * - The leader has been replaced, because its term is below `fence`, the highest term that any member has reported recently.
 */
function knownLeader(members: readonly RegisteredBroker[], fence: number): string | undefined {
  const top = members.find((member) => member.report.leader !== undefined);
  const highest = members[0]?.report.term ?? 0;
  if (top === undefined || top.report.term < Math.max(highest, fence)) return undefined;
  const { leader } = top.report;
  return members.some((member) => member.identity.broker === leader) ? leader : undefined;
}

/**
 * Builds a broker group's routing information from the reports of its registered brokers. The previous object is reused if
 * nothing changed. The topic list comes from the most recent leader, so that topics do not vanish when a replica lags or
 * restarts.
 * @param fence the highest term that any of the brokers has reported recently
 */
export function nextGroupRoute(
  name: string,
  registered: Iterable<RegisteredBroker>,
  known: { readonly previous: GroupRoute; readonly fence: number },
): GroupRoute {
  const { previous, fence } = known;
  const members = [...registered].sort(authority);
  const first = members[0]?.report;
  const latest: Pick<BrokerGroupInfo, 'topics' | 'format' | 'mode' | 'members'> = first ??
    previous.route ?? { topics: noTopics };
  const leads = first?.role === 'LEADER' && first.term >= fence;
  const leaderTopics = leads ? first.topics : previous.leaderTopics;
  const route = settleGroup(previous.route, {
    name,
    term: Math.max(fence, first?.term ?? 0),
    leader: knownLeader(members, fence),
    brokers: members.map(brokerInfo).sort(byName),
    ...membersOf(latest),
    topics: leaderTopics ?? latest.topics,
    format: formatOf(latest),
    hasUnknownTopics: leaderTopics === undefined,
    mode: modeOf(latest),
  });
  return { route, leaderTopics };
}
