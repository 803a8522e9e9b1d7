import { dataFormats } from '../../model/data-formats.ts';
import {
  formatOf,
  modeOf,
  type BrokerGroupInfo,
  type BrokerInfo,
  type ClusterView,
} from '../../model/cluster.ts';
import { noTopics, sameTopics } from './topic-table.ts';

export function emptyView(clusterName: string): ClusterView {
  return { clusterName, groups: [] };
}

/** Compares names by UTF-16 code unit, so that the order does not depend on the machine's locale. */
export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  if (a.name === b.name) return 0;
  return a.name < b.name ? -1 : 1;
}

function sameBroker(a: BrokerInfo, b: BrokerInfo | undefined): boolean {
  return (
    b !== undefined &&
    a.name === b.name &&
    a.clientAddress === b.clientAddress &&
    a.peerAddress === b.peerAddress &&
    a.live === b.live &&
    (a.drained ?? false) === (b.drained ?? false) &&
    (a.standby ?? false) === (b.standby ?? false)
  );
}

function sameBrokers(a: readonly BrokerInfo[], b: readonly BrokerInfo[]): boolean {
  return a === b || (a.length === b.length && a.every((broker, at) => sameBroker(broker, b[at])));
}

/**
 * Returns `{ members }`, or `{}` if the list is empty, so that a caller can spread the result into an object and omit an empty
 * list.
 */
export function membersOf({
  members = [],
}: Pick<BrokerGroupInfo, 'members'>): Pick<BrokerGroupInfo, 'members'> {
  return members.length === 0 ? {} : { members };
}

/** Whether two descriptions of a broker group are equal apart from their topics. */
export function sameBesidesTopics(a: BrokerGroupInfo, b: BrokerGroupInfo): boolean {
  return (
    a.name === b.name &&
    a.term === b.term &&
    a.leader === b.leader &&
    a.format === b.format &&
    a.hasUnknownTopics === b.hasUnknownTopics &&
    modeOf(a) === modeOf(b) &&
    a.members?.join() === b.members?.join() &&
    sameBrokers(a.brokers, b.brokers)
  );
}

/** Whether some topics have changed, and the broker groups are otherwise equal. */
export function differsOnlyInTopics(
  { groups: before }: ClusterView,
  { groups: after }: ClusterView,
): boolean {
  return (
    before.length === after.length &&
    before.some(({ topics }, at) => topics !== after[at]?.topics) &&
    before.every((group, at) => sameBesidesTopics(group, after[at] ?? group))
  );
}

/**
 * Returns the new description of a broker group (`next`), but reuses the objects of `previous` for the unchanged parts. Returns
 * `previous` itself if nothing changed. Reusing objects prevents spurious updates, because cluster views are compared by
 * identity.
 */
export function settleGroup(previous: BrokerGroupInfo | undefined, next: BrokerGroupInfo): BrokerGroupInfo {
  if (previous === undefined || previous === next) return next;
  const topics = sameTopics(previous.topics, next.topics) ? previous.topics : next.topics;
  if (topics === previous.topics && sameBesidesTopics(previous, next)) return previous;
  const brokers = sameBrokers(previous.brokers, next.brokers) ? previous.brokers : next.brokers;
  return { ...next, brokers, topics };
}

/**
 * Returns a placeholder for a broker group that is recorded in this broker's log but that no NameServer reports. The placeholder
 * has data format 3, because older formats do not record broker groups in the log.
 */
export function silentGroup(name: string): BrokerGroupInfo {
  const unknown = { leader: undefined, brokers: [], topics: noTopics, hasUnknownTopics: true };
  return { name, term: 0, ...unknown, format: dataFormats.spread };
}

/**
 * Returns the report `group`. If the report marks its topics as unknown, they are filled in from the earlier report `before`.
 * This is needed after a NameServer restarts, until the brokers have sent it their topics again.
 */
export function withKnownTopics(
  group: BrokerGroupInfo,
  before: BrokerGroupInfo | undefined,
): BrokerGroupInfo {
  if (group.hasUnknownTopics !== true || before === undefined || before.hasUnknownTopics === true)
    return group;
  return { ...group, topics: before.topics, hasUnknownTopics: false };
}

/**
 * Returns a cluster view that contains these broker groups, sorted by name. Returns `previous` itself if it already contains
 * exactly the same objects.
 */
export function settleView(previous: ClusterView, groups: Iterable<BrokerGroupInfo>): ClusterView {
  const sorted = [...groups].sort(byName);
  const same =
    sorted.length === previous.groups.length && sorted.every((group, at) => group === previous.groups[at]);
  return same ? previous : { clusterName: previous.clusterName, groups: sorted };
}

/**
 * Merges two reports about the same broker group. If the rules below do not decide, `preferred` wins.
 * - The leader comes from the report with the higher term.
 * - The topics come from a report that names a leader, because only leaders change topics.
 * - A broker is live if either report says so, and its address comes from that report.
 * - The data format is the lower of the two.
 */
export function mergeGroups(preferred: BrokerGroupInfo, other: BrokerGroupInfo): BrokerGroupInfo {
  const brokers = new Map(other.brokers.map((broker) => [broker.name, broker]));
  for (const broker of preferred.brokers) {
    const reported = brokers.get(broker.name);
    // Prefer the report in which the broker is live, because the address in that report is known to work.
    if (reported?.live !== true) brokers.set(broker.name, broker);
    else if (broker.live) brokers.set(broker.name, withDrain(broker, reported));
  }
  const knowsBetter =
    other.leader !== undefined && (preferred.leader === undefined || other.term > preferred.term);
  const { topics, hasUnknownTopics = false } = knowsBetter ? other : withKnownTopics(preferred, other);
  return {
    name: preferred.name,
    term: Math.max(preferred.term, other.term),
    leader: mergedLeader(preferred, other),
    brokers: [...brokers.values()].sort(byName),
    ...membersOf(other),
    ...membersOf(knowsBetter ? other : preferred),
    topics,
    format: Math.min(formatOf(preferred), formatOf(other)),
    hasUnknownTopics,
    mode: modeOf(knowsBetter ? other : preferred),
  };
}

/** A stopping broker reports its drain only to the NameServers, so the other members do not find it in their Raft configuration. */
function withDrain(broker: BrokerInfo, { drained }: BrokerInfo): BrokerInfo {
  return drained === true ? { ...broker, drained } : broker;
}

function mergedLeader(preferred: BrokerGroupInfo, other: BrokerGroupInfo): string | undefined {
  if (preferred.term > other.term) return preferred.leader;
  if (preferred.term < other.term) return other.leader;
  return preferred.leader ?? other.leader;
}
