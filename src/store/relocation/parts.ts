// The replicated side of moving one broker group's part of a multi-group topic. The target stores the part in additional queues, so
// that each queue keeps its order, store times and consumer progress.
import { Reader, Writer } from '../../bytes/bytes.ts';
import { mergeDeparted, type QueueAlias } from '../../model/queue-aliases.ts';
import type { InheritCommand } from '../commands/relocations.ts';
import { retryKindOf } from '../consumers/lease.ts';
import { QueueProgress } from '../consumers/progress.ts';
import { excludeFromRecovery } from '../topics/apply-offsets-command.ts';
import { applyCopied, copyTopicState } from '../topics/copy-topic-state.ts';
import type { TopicTable } from '../topics/topic-table.ts';
import { TopicState } from '../topics/topics.ts';
import { importProgress } from '../consumers/progress-transfer.ts';
import { skipsStored, type GroupTable } from '../settings/groups.ts';
import { shiftRows } from '../consumers/retry-table.ts';

interface State {
  readonly topics: TopicTable;
  readonly dirtyTopics: Set<TopicState>;
  readonly dirtyProgress: Set<QueueProgress>;
  readonly touched: Set<TopicState>;
}

const nothing = Buffer.alloc(0);

/** Whether other broker groups host parts of the topic, or once did. */
export function isPart({ config }: TopicState): boolean {
  return (config.placement?.groups.length ?? 1) > 1;
}

/** Returns the topics that have a hidden copy of the source's part. */
export function inheritingFrom(topics: TopicTable, source: string): readonly TopicState[] {
  return topics.filter(({ deleted, inheritance }) => !deleted && inheritance.copy?.source === source);
}

export function applyInheritCommand(state: State, topic: TopicState, command: InheritCommand): void {
  state.dirtyTopics.add(topic);
  if (command.kind === 'discardQueues') return topic.discardCopy();
  if (command.kind === 'redirectBarriers') return topic.barriers.redirect(command.aliases);
  if (command.kind === 'recordDeparted')
    return void (topic.departed = mergeDeparted([...topic.departed, ...command.departed]));
  const { source, history, aliases, starts } = command;
  topic.inherit({ copy: { source, history, aliases, staged: nothing } });
  for (const [at, { to }] of aliases.entries()) topic.startCopyAt(to, starts[at] ?? 0);
}

export function encodePart(topic: TopicState, progress: readonly Buffer[]): Buffer {
  const writer = new Writer().string(topic.config.name).bytes(topic.encode());
  for (const encoded of progress) writer.bytes(encoded);
  return writer.finish();
}

/** Keeps the state of a part until its activation. Without `staged`, it removes the state of an interrupted attempt. */
export function stagePart(state: State, name: string, staged: Buffer = nothing): void {
  const topic = state.topics.get(name);
  if (topic?.inheritance.copy === undefined) return;
  topic.inherit({ copy: { ...topic.inheritance.copy, staged } });
  state.dirtyTopics.add(topic);
}

/**
 * Makes the queues of a hidden copy visible, if the current attempt has staged their state.
 * @param isStoredMove whether the command was written in data format 9, which merges filters and starts new consumer groups
 */
export function activatePart(
  state: State & { readonly groups: GroupTable },
  topic: TopicState,
  position: number,
  isStoredMove: boolean,
): void {
  const { copy, aliases } = topic.inheritance;
  if (copy === undefined || copy.staged.length === 0) return;
  const reader = new Reader(copy.staged);
  const original = TopicState.decode(reader.bytes());
  const aliasOf = (queueId: number): QueueAlias | undefined => copy.aliases[queueId - original.firstQueue];
  const earlier = original.inheritance.aliases.flatMap(({ from, to, shift }) => {
    const next = aliasOf(to);
    return next === undefined ? [] : { from, to: next.to, shift: shift + next.shift };
  });
  inheritOrder(topic, original, copy.aliases, position);
  topic.inherit({ aliases: [...aliases, ...earlier, ...copy.aliases], copy: undefined });
  const moved: QueueProgress[] = [];
  while (reader.remaining > 0) {
    const progress = importProgress(reader.bytes());
    const { group, queueId } = progress.ref;
    if (queueId === original.firstQueue) original.groups.set(group, [progress]);
    const alias = aliasOf(queueId);
    if (alias !== undefined) moved.push(movedProgress(progress, alias, topic.baseOffset(alias.to)));
  }
  if (isStoredMove) moved.push(...progressOfNewGroups(state.groups, topic, copy.aliases, moved));
  const commands = copyTopicState({
    original,
    target: topic,
    groupOf: (group) => group,
    mergesFilters: isStoredMove,
  });
  for (const progress of moved) {
    state.topics.restoreProgress(progress);
    state.dirtyProgress.add(progress);
  }
  applyCopied(state, topic, commands);
  for (const progress of moved) excludeFromRecovery(state, progress);
  state.topics.restore(topic);
  state.dirtyTopics.add(topic);
  state.touched.add(topic);
}

/** A `latest` consumer group that the source never saw would have started at the end there, so it starts at the end of the copies. */
function progressOfNewGroups(
  groups: GroupTable,
  topic: TopicState,
  aliases: readonly QueueAlias[],
  moved: readonly QueueProgress[],
): readonly QueueProgress[] {
  const { name } = topic.config;
  const known = new Set(moved.map(({ ref }) => ref.group));
  return [...topic.groups.keys()]
    .filter((group) => !known.has(group) && skipsStored(groups, name, group))
    .filter((group) => topic.progress(group, topic.firstQueue)?.mode === 'leases')
    .flatMap((group) =>
      aliases.map(({ to }) => new QueueProgress({ group, topic: name, queueId: to }, topic.maxOffset(to))),
    );
}

function inheritOrder(
  topic: TopicState,
  original: TopicState,
  aliases: readonly QueueAlias[],
  position: number,
): void {
  for (const alias of aliases) topic.barriers.inherit(original.barriers, alias);
  const own = topic.queueIds.map((_queueId, at) => topic.growths.at(-1)?.ends[at] ?? 0);
  for (const { ends } of original.growths)
    topic.growths.push({
      position,
      ends: [...own, ...ends.map((end, at) => end + (aliases[at]?.shift ?? 0))],
    });
}

/** Receipt handles name the original queue, so their leases can no longer be settled, and expire. */
function movedProgress(
  { ref, next, leases, mode, idleMs, finishedAhead, deferred }: QueueProgress,
  { to, shift }: QueueAlias,
  base: number,
): QueueProgress {
  const moved = new QueueProgress({ ...ref, queueId: to }, Math.max(next + shift, base));
  Object.assign(moved, { mode, idleMs, finishedAhead: finishedAhead?.shifted(shift, base) });
  moved.deferred = deferred?.shifted(shift, base);
  moved.skipFinished();
  for (const [offset, lease] of leases.active) {
    // A retry keeps its delay, and so does a deadline that a consumer has changed, which may be one.
    const deadlineMs = lease.operationId === '' && retryKindOf(lease) === undefined ? 0 : lease.deadlineMs;
    if (offset + shift >= base)
      moved.restoreLease(offset + shift, { ...lease, deadlineMs, autoRenew: false, attemptId: '' });
  }
  while (leases.parked.nextFrom(0) + shift < base) leases.parked.delete(leases.parked.nextFrom(0));
  const rows = Buffer.concat(leases.parked.capture());
  shiftRows(rows, shift, (ms) => ms);
  moved.restoreParked(rows);
  return moved;
}

/** Removes the messages and leases of a part that the target has activated. */
export function emptyPart(state: State, topic: TopicState): void {
  topic.trim(topic.queueIds.map((queueId) => ({ queueId, offset: topic.maxOffset(queueId) })));
  for (const progress of [...topic.groups.values()].flat()) {
    if (progress === undefined) continue;
    progress.clearLeases();
    state.topics.retries.update(progress);
    progress.next = topic.maxOffset(progress.ref.queueId);
    progress.skipFinished();
    state.dirtyProgress.add(progress);
  }
  state.dirtyTopics.add(topic);
}
