import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';

/** Topics share a freeze only while they have this many queues, leases and pending messages in all, which take milliseconds to move. */
const sharedWeightMax = 4096;

/**
 * Returns the names of the whole topics to freeze next. Bound topics move together, because a commit or a session may use any two
 * of them. The others move smallest first, and a large one moves alone.
 */
export function nextBatch(context: LeaderContext, topics: readonly TopicState[]): readonly string[] {
  const bound = topics.map(({ config }) => config.name).filter((name) => context.relocation.isBound(name));
  if (bound.length > 0) return bound;
  const weighed = topics.map((topic) => ({ name: topic.config.name, weight: weightOf(context, topic) }));
  const batch: string[] = [];
  let total = 0;
  for (const { name, weight } of weighed.sort((a, b) => a.weight - b.weight)) {
    total += weight;
    if (batch.length > 0 && total > sharedWeightMax) break;
    batch.push(name);
  }
  return batch;
}

function weightOf({ state }: LeaderContext, { config, groups }: TopicState): number {
  let weight =
    config.queues + state.delayed.countOf(config.name) + state.transactions.messages.countOf(config.name);
  for (const progress of [...groups.values()].flat())
    if (progress !== undefined) weight += 1 + progress.leases.size;
  return weight;
}
