import type {
  InheritCommand,
  PrepareTopicCommand,
  RelocationCommand,
  SourceCommand,
} from '../commands/relocations.ts';
import { applyOffsetsCommand } from '../topics/apply-offsets-command.ts';
import type { PendingMessages } from '../delays-and-transactions/pending-messages.ts';
import { applyItems, topicTables, type TransferredState } from './state-items.ts';
import { activatePart, applyInheritCommand, emptyPart, inheritingFrom, isPart, stagePart } from './parts.ts';
import type { TopicState } from '../topics/topics.ts';
import type { GroupTable } from '../settings/groups.ts';
import type { DelayedMessages } from '../delay-pages/delayed-messages.ts';

interface State extends TransferredState {
  readonly groups: GroupTable;
  readonly delayed: DelayedMessages;
  readonly transactions: { readonly messages: PendingMessages };
  copiedIdsSinceMs: number | undefined;
  deleteTopic(name: string): void;
}

export function applyRelocationCommand(
  state: State,
  command: RelocationCommand,
  position: number,
  nowMs: number,
): void {
  if ('topic' in command) return applyToTopic(state, command, nowMs);
  if (command.kind === 'prepareTopic') return prepare(state, command);
  if (command.kind === 'beginCopies') return void (state.copiedIdsSinceMs = command.idsSinceMs);
  const { relocations, topics } = state;
  const transfer = relocations.transferOf(command.source);
  if (command.kind === 'stageState') {
    const partial = applyItems(state, Buffer.concat([transfer.partial, command.state]), position);
    relocations.transfers.set({ ...transfer, partial });
  } else if (command.kind === 'clearStaged') {
    for (const name of relocations.arrivingFrom(command.source)) clearStaged(state, name);
    for (const { config } of inheritingFrom(topics, command.source)) stagePart(state, config.name);
    relocations.transfers.set({ ...transfer, partial: Buffer.alloc(0) });
  } else {
    for (const name of relocations.dueFrom(command.source)) {
      relocations.deselect(name);
      relocations.update(name, { phase: 'bound' });
      topics.onChanged(name);
    }
    for (const topic of inheritingFrom(topics, command.source))
      activatePart(state, topic, position, command.mergesFilters === true);
    relocations.transfers.set({ ...transfer, activated: command.attempt });
    topics.version += 1;
  }
}

function applyToTopic(state: State, command: SourceCommand | InheritCommand, nowMs: number): void {
  const topic = state.topics.get(command.topic);
  if (command.kind === 'discardQueues' || 'aliases' in command || 'departed' in command) {
    if (topic === undefined) return;
    applyInheritCommand(state, topic, command);
    state.archive.trim(topic);
  } else if (
    (command.kind === 'leaveTopic' || command.kind === 'leavePart') &&
    topic !== undefined &&
    isPart(topic)
  )
    leavePart(
      state,
      topic,
      command.kind === 'leavePart' ? topic.queueIds.map((queueId) => topic.maxOffset(queueId)) : [],
    );
  else applyAtSource(state, command, nowMs);
}

/** The placement still lists this broker group, so it keeps serving the empty part. */
function leavePart(state: State, topic: TopicState, movedEnds: readonly number[]): void {
  const { name } = topic.config;
  if (state.relocations.rowOf(name)?.phase !== 'frozen') return;
  emptyPart(state, topic);
  state.archive.trim(topic);
  state.relocations.update(name, { phase: 'bound', movedEnds });
}

function applyAtSource(state: State, command: SourceCommand, nowMs: number): void {
  const { relocations, topics } = state;
  const { topic } = command;
  const row = relocations.rowOf(topic);
  if (command.kind === 'endRelocation' && row?.phase === 'moved') relocations.remove(topic);
  if (topics.get(topic) === undefined) return;
  if (command.kind === 'freezeTopic')
    relocations.update(topic, { phase: 'frozen', target: command.target, attempt: command.attempt });
  else if (command.kind === 'bindTopic' || command.kind === 'unbindTopic') {
    relocations.update(topic, { isBound: command.kind === 'bindTopic' });
    state.topics.onChanged(topic);
  } else if (row?.phase === 'frozen') {
    const hasMoved = command.kind === 'leaveTopic';
    if (hasMoved) state.deleteTopic(topic);
    relocations.set(hasMoved ? { ...row, phase: 'moved', movedMs: nowMs } : { ...row, phase: 'bound' });
  }
}

function prepare(state: State, { source, history, starts, config }: PrepareTopicCommand): void {
  const { topics, relocations } = state;
  // A client may have created a topic of this name in an earlier entry that the leader had not applied yet.
  if (topics.live.has(config.name) && relocations.rowOf(config.name)?.phase !== 'arriving') return;
  const topic = topics.create(config);
  topic.mirror(config, starts);
  topics.restore(topic);
  topics.version += 1;
  relocations.update(config.name, { phase: 'arriving', source, history });
  state.dirtyTopics.add(topic);
}

/** Removes everything but the queued messages from a hidden copy. */
function clearStaged(state: State, topic: string): void {
  for (const group of state.topics.get(topic)?.groups.keys() ?? [])
    applyOffsetsCommand(state, { kind: 'deleteOffsets', topic, group });
  for (const [, table] of topicTables(state)) table.removeTopic(topic);
  state.relocations.deselect(topic);
  state.delayed.removeTopic(topic);
  state.transactions.messages.removeTopic(topic);
}
