import { formatOf, type ClusterView } from '../../model/cluster.ts';
import { groupsWith } from './topics.ts';

/** Whether a topic's broker groups use at least the data format. If the view lacks the topic, all broker groups must. */
export function topicHasFormat({ groups }: ClusterView, topic: string, format: number): boolean {
  const hosts = groupsWith(topic, groups);
  return (hosts.length > 0 ? hosts : groups).every((group) => formatOf(group) >= format);
}
