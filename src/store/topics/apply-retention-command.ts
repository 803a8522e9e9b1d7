import type { TopicRetentionCommand } from '../commands/floor.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { hasOtherGroups } from './implicit-queue.ts';
import type { TopicTable } from './topic-table.ts';
import type { TopicState } from './topics.ts';

/** Applies the command, and returns the topic that it has changed, if any. */
export function applyRetentionCommand(
  { topics, dirtyProgress }: { readonly topics: TopicTable; readonly dirtyProgress: Set<QueueProgress> },
  command: TopicRetentionCommand,
): TopicState | undefined {
  if (command.kind === 'forgetTopic') return topics.forget(command.name);
  const topic = topics.get(command.name);
  if (topic === undefined) return undefined;
  if (command.kind === 'addAddressUses') topic.addressUses |= command.uses;
  else if (command.kind !== 'trimTopic') topic.markImplicitGroup();
  else if (topic.trim(command.firstOffsets) && hasOtherGroups(topic))
    for (const progress of topics.removeImplicitGroup(topic)) dirtyProgress.add(progress);
  return topic;
}
