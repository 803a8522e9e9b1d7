import { refused, type Refusal } from '../../../errors/outcome.ts';
import { versionOf } from '../../../model/placement.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import type { Tail } from '../send/tail.ts';

/** Returns a refusal if the topic cannot hold sessions, which are positions in a single queue. */
export function sessionTopicProblem({ name, type, queues, placement }: TopicConfig): Refusal | undefined {
  const groups = placement?.groups.length ?? 1;
  if ((type === 'NORMAL' || type === 'MIXED') && queues === 1 && groups === 1) return undefined;
  return refused(
    'TOPIC_TYPE_MISMATCH',
    `topic ${name} cannot hold sessions (type: ${type}, queues: ${queues}, broker groups: ${groups}); ` +
      'use a NORMAL or MIXED topic with one queue in one broker group',
  );
}

/** Like `sessionTopicProblem`, but also considers the changes to the topic that are in flight. */
export function pendingTopicProblem(config: TopicConfig, { queues, placement }: Tail): Refusal | undefined {
  return placement === versionOf(config)
    ? sessionTopicProblem({ ...config, queues })
    : refused('CHANGE_PENDING', `the placement of topic ${config.name} is changing; retry later`);
}
