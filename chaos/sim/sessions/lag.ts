import type { SimCluster } from '../world/cluster.ts';

/** Whether the leader has messages that the consumer group has not finished. Also true if there is no leader. */
export function hasLag(cluster: SimCluster, topic: string, group: string): boolean {
  const state = cluster.leader?.replica?.store.state.topics.get(topic);
  if (state === undefined) return true;
  return state.queueIds.some((id) => (state.progress(group, id)?.committed ?? 0) < state.maxOffset(id));
}
