import type { DeferralCommand, OffsetsCommand, RecoverSkippedCommand } from '../commands/offsets.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { applyDeferral } from '../consumers/apply-deferral.ts';
import type { TopicTable } from './topic-table.ts';
import type { TopicState } from './topics.ts';
import type { GroupFilters } from '../codecs/group-filters.ts';
import { isSameFilter } from '../../model/filter/message-filter.ts';

interface State {
  readonly topics: TopicTable;
  readonly dirtyProgress: Set<QueueProgress>;
  generation: number;
}

export function applyOffsetsCommand(state: State, command: OffsetsCommand): void {
  const { topics, dirtyProgress } = state;
  const topic = topics.get(command.topic);
  if (topic === undefined) return;
  if (command.kind === 'setFilters') return setFilters(state, topic, command.group, command.value);
  if (command.kind === 'recoverSkipped') return recoverSkipped(state, topic, command);
  if ('to' in command) return changeDeferred(state, topic, command);
  if (command.kind === 'countExpiredFilter' || command.kind === 'removeExpiredFilter')
    return changeExpiredFilter(state, topic, command);
  for (const progress of topic.groups.get(command.group) ?? []) {
    if (progress === undefined) continue;
    if (command.kind === 'recordIdleTime') progress.idleMs = command.idleMs;
    dirtyProgress.add(progress);
  }
  if (command.kind === 'deleteOffsets') topics.deleteOffsets(topic, command.group);
}

/** Replaces the consumer group's filters. An expired filter stays, with its counts, unless it is among the new filters. */
export function setFilters(
  { topics, dirtyProgress }: Omit<State, 'generation'>,
  topic: TopicState,
  group: string,
  value: GroupFilters,
): void {
  if (!topic.isConsumedBy(group)) return;
  const nextOf = (queueId: number): number =>
    topic.progress(group, queueId)?.next ?? topic.baseOffset(queueId);
  const ref = { group, topic: topic.config.name, queueId: topic.firstQueue };
  const progress = topics.progressFor(ref, nextOf(ref.queueId));
  if (progress === undefined) return;
  const old = progress.filters?.expired ?? [];
  const added = value.expired.filter(({ source }) => !old.some((row) => isSameFilter(row.source, source)));
  progress.filters = {
    ...value,
    from: value.from.length > 0 ? value.from : topic.queueIds.map(nextOf),
    expired: [...old, ...added].filter(
      ({ source }) => !value.filters.some((one) => isSameFilter(one, source)),
    ),
  };
  dirtyProgress.add(progress);
}

function changeExpiredFilter(
  { dirtyProgress }: State,
  topic: TopicState,
  command: Extract<OffsetsCommand, { kind: 'countExpiredFilter' | 'removeExpiredFilter' }>,
): void {
  const first = topic.progress(command.group, topic.firstQueue);
  if (first?.filters === undefined) return;
  const expired = first.filters.expired.flatMap((row) => {
    if (command.kind === 'removeExpiredFilter') return isSameFilter(row.source, command.source) ? [] : row;
    const { source, deadLetters, skipped } = command.added;
    return isSameFilter(row.source, source)
      ? { source, deadLetters: row.deadLetters + deadLetters, skipped: row.skipped + skipped }
      : row;
  });
  first.filters = { ...first.filters, expired };
  dirtyProgress.add(first);
}

/** Records that the group's filters did not skip the queue's finished messages, so that a new filter does not recover them. */
export function excludeFromRecovery(
  { topics, dirtyProgress }: Omit<State, 'generation'>,
  { ref, next }: QueueProgress,
): void {
  const topic = topics.get(ref.topic);
  const first = topic?.progress(ref.group, topic.firstQueue);
  if (topic === undefined || first?.filters === undefined) return;
  const { filters } = first;
  const from = topic.queueIds.map((queueId, at) =>
    queueId === ref.queueId ? next : (filters.from[at] ?? 0),
  );
  first.filters = { ...filters, from };
  dirtyProgress.add(first);
}

function changeDeferred(state: State, topic: TopicState, command: DeferralCommand): void {
  const progress =
    command.kind === 'deferRange'
      ? state.topics.progressFor(command, command.from)
      : topic.progress(command.group, command.queueId);
  if (progress === undefined) return;
  applyDeferral(progress, command, (state.generation += 1), topic.firstOffset(command.queueId));
  state.dirtyProgress.add(progress);
}

function recoverSkipped(state: State, topic: TopicState, command: RecoverSkippedCommand): void {
  const progress = topic.progress(command.group, command.queueId);
  if (progress?.mode !== 'leases') return;
  progress.applyRecovery(command, (state.generation += 1), topic.firstOffset(command.queueId));
  state.dirtyProgress.add(progress);
}
