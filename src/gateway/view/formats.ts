import type { BrokerGroupInfo, ClusterView } from '../../model/cluster.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { groupsWith } from './topics.ts';

/** Returns the data format that a broker group has reported, or the first data format if it has reported none. */
export function formatOf({ format = dataFormats.first }: Pick<BrokerGroupInfo, 'format'>): number {
  return format;
}

/** Whether a topic's broker groups use at least the data format. If the view lacks the topic, all broker groups must. */
export function topicHasFormat({ groups }: ClusterView, topic: string, format: number): boolean {
  const hosts = groupsWith(topic, groups);
  return (hosts.length > 0 ? hosts : groups).every((group) => formatOf(group) >= format);
}

/**
 * Checks that the named broker groups use at least the given data format. Returns undefined if they do, and otherwise an error
 * message that names the first outdated broker group. The check also fails if a NameServer is outdated, because NameServers relay
 * the formats. Leaders and gateways run this check before they use a feature that older versions do not support.
 */
export function formatGap(
  { groups }: ClusterView,
  names: Iterable<string>,
  format: number,
): string | undefined {
  for (const name of names) {
    const group = groups.find((each) => each.name === name);
    if (group === undefined)
      return `broker group "${name}" is unknown to this server; check that its brokers are running`;
    if (formatOf(group) < format && group.hasUnknownTopics === true && group.brokers.length === 0)
      return `broker group "${name}" has not reported its data format; check that its brokers are running`;
    if (formatOf(group) < format)
      return (
        `broker group "${name}" does not use data format ${format} yet: upgrade its brokers and all NameServers, ` +
        `then run flotilla cluster finalize-upgrade --group ${name}`
      );
  }
  return undefined;
}
