import type { QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';

/** A consumer group's progress on a queue, as the leader observed it when it prepared a command. */
interface SeenProgress {
  readonly topic: TopicState;
  readonly group: string;
  readonly queueId: number;
  /** The observed progress. Undefined if the consumer group has not consumed the queue yet and will start at the offset `fromNext`. */
  readonly progress: QueueProgress | undefined;
  readonly fromNext: number;
}

/**
 * Whether a command that the leader prepared from `seen` may still be added to the log. Returns false if the topic or the
 * consumer group has since been deleted or is being deleted. After a deletion, a lease command would recreate the consumer
 * group's progress at a stale offset. The recreated progress could skip unacknowledged messages or refer to the deleted topic.
 */
export function isAsSeen({ deleting }: LeaderContext, seen: SeenProgress): boolean {
  const { topic, group, queueId, progress, fromNext } = seen;
  const { name } = topic.config;
  if (deleting.hasOffsets(name, group) || deleting.topics.has(name) || topic.deleted) return false;
  return topic.progress(group, queueId) === progress && fromNext >= topic.baseOffset(queueId);
}
