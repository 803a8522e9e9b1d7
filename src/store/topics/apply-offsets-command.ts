import type { OffsetsCommand } from '../commands/offsets.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import type { TopicTable } from './topic-table.ts';

export function applyOffsetsCommand(
  { topics, dirtyProgress }: { readonly topics: TopicTable; readonly dirtyProgress: Set<QueueProgress> },
  command: OffsetsCommand,
): void {
  const topic = topics.get(command.topic);
  if (topic === undefined) return;
  for (const progress of topic.groups.get(command.group) ?? []) {
    if (progress === undefined) continue;
    if (command.kind === 'recordIdleTime') progress.idleMs = command.idleMs;
    dirtyProgress.add(progress);
  }
  if (command.kind === 'deleteOffsets') topics.deleteOffsets(topic, command.group);
}
