import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import type { ReplicatedState } from '../../state.ts';
import type { TopicState } from '../../topics/topics.ts';

/**
 * Returns the maximum number of deliveries of a message to a consumer group. Dead-letter topics have no limit, because a dead
 * letter is never dead-lettered again.
 */
export function maxAttemptsOf({ groups }: ReplicatedState, topic: TopicState, group: string): number {
  const isLast = groupOfDeadLetters(topic.config.name) !== undefined;
  return isLast ? Number.POSITIVE_INFINITY : groups.settings(group).maxAttempts;
}
