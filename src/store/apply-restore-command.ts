import type { FinishOffsetsCommand, RestoreCommand } from './commands/restores.ts';
import { FinishedRanges } from './consumers/finished-ranges.ts';
import type { QueueProgress } from './consumers/progress.ts';
import type { SessionState } from './sessions/session-state.ts';
import type { TopicTable } from './topics/topic-table.ts';
import type { TopicState } from './topics/topics.ts';

interface State extends Pick<SessionState, 'sessions' | 'retained'> {
  readonly topics: TopicTable;
  readonly dirtyTopics: Set<TopicState>;
  readonly dirtyProgress: Set<QueueProgress>;
}

export function applyRestoreCommand(state: State, command: RestoreCommand): void {
  const topic = state.topics.get(command.topic);
  if (topic === undefined) return;
  state.dirtyTopics.add(topic);
  if (command.kind === 'recordRestore') topic.restore = command.progress;
  else if (command.kind === 'finishOffsets') finish(state, topic, command);
  else if (command.kind === 'forgetFinished') {
    const progress = topic.progress(command.group, command.queueId);
    if (progress === undefined) return;
    progress.finishedAhead = undefined;
    progress.rewinds += 1;
    state.dirtyProgress.add(progress);
  } else if (state.retained.get(command.topic, command.name) === undefined) {
    state.retained.set(command);
    state.sessions.pin(command.topic);
  }
}

function finish(state: State, topic: TopicState, command: FinishOffsetsCommand): void {
  const { group, queueId, ranges } = command;
  const isNew = topic.progress(group, queueId) === undefined;
  const progress = state.topics.progressFor(command, topic.firstOffset(queueId));
  if (progress === undefined) return;
  if (isNew && command.isClassic) progress.mode = 'offsets';
  for (let at = 0; at < ranges.length; at += 2)
    (progress.finishedAhead ??= new FinishedRanges()).add(ranges[at] ?? 0, ranges[at + 1] ?? 0);
  progress.skipFinished();
  state.dirtyProgress.add(progress);
  // These acknowledged messages look like skipped ones, so a new filter must no longer recover any.
  const first = topic.progress(group, topic.firstQueue);
  if (first?.filters === undefined || first.filters.startupEndMs === 0) return;
  first.filters = { ...first.filters, startupEndMs: 0 };
  state.dirtyProgress.add(first);
}
