import { unreachable } from '../../errors/flotilla-error.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import type { TopicCommand } from '../commands/topics.ts';
import type { TopicTable } from './topic-table.ts';
import type { TopicState } from './topics.ts';

/** Applies the command at the CommitLog position `position`, and returns the topic that it has created or changed, if any. */
export function applyTopicCommand(
  { topics, dirtyProgress }: { readonly topics: TopicTable; readonly dirtyProgress: Set<QueueProgress> },
  command: Exclude<TopicCommand, { kind: 'deleteTopic' }>,
  position: number,
): TopicState | undefined {
  switch (command.kind) {
    case 'createTopic':
      return topics.create(command.config);
    case 'placeTopic':
      return topics.place(command.config, command.part);
    case 'updateTopic':
      return topics.change(command.change, position);
    case 'takeQueues':
      return topics.takeQueues(command.name, command.version, command.queues);
    case 'openGates':
      return topics.openGates(command.name, command.ends);
    case 'beginQueue':
      for (const progress of topics.beginQueue(command)) dirtyProgress.add(progress);
      return topics.get(command.name);
    case 'advanceCooldown':
      return topics.advanceCooldown(command.name, command.version, command.elapsedMs);
    default:
      return unreachable(command);
  }
}
