import { recordKind, recordPrefix } from '../../../commitlog/format/layout.ts';
import { deadLetterKey } from '../../../model/resource-key.ts';
import { decodeCommand, hasSubject, type Command } from '../../commands/commands.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import type { DraftBuilder } from '../work-queue.ts';

/** The commands of each log entry by topic. An entry is decoded only if somebody asks while it is in flight. */
const scans = new WeakMap<readonly Buffer[], { scanned: number; readonly byTopic: Map<string, Command[]> }>();

/** Returns the commands for a topic that precede the end of the draft in the log, but have not been applied yet. */
export function commandsInFlight(
  context: LeaderContext,
  draft: DraftBuilder,
  topic: TopicState,
): readonly Command[] {
  return [...context.workQueue.partsInFlight, draft.parts].flatMap(
    (parts) => scan(parts).get(topic.config.name) ?? [],
  );
}

function scan(parts: readonly Buffer[]): ReadonlyMap<string, readonly Command[]> {
  const entry = scans.get(parts) ?? { scanned: 0, byTopic: new Map<string, Command[]>() };
  scans.set(parts, entry);
  for (const part of parts.slice(entry.scanned)) {
    if (part[recordPrefix.kind] !== recordKind.command) continue;
    const command = decodeCommand(part, 0);
    const topic = topicOf(command);
    const commands = entry.byTopic.get(topic) ?? [];
    commands.push(command);
    entry.byTopic.set(topic, commands);
  }
  entry.scanned = parts.length;
  return entry.byTopic;
}

function topicOf(command: Command): string {
  if (command.kind === 'changeGroup') return deadLetterKey(command.change.group);
  if (command.kind === 'updateTopic') return command.change.name;
  if ('config' in command) return command.config.name;
  if ('topic' in command) return command.topic;
  return 'name' in command ? command.name : '';
}

/** Returns the first offset that a queue will have once the trims in flight have been applied. */
export function firstOffsetAhead(
  context: LeaderContext,
  draft: DraftBuilder,
  topic: TopicState,
  queueId: number,
): number {
  return commandsInFlight(context, draft, topic)
    .flatMap((command) => (command.kind === 'trimTopic' ? command.firstOffsets : []))
    .reduce(
      (first, trim) => (trim.queueId === queueId ? Math.max(first, trim.offset) : first),
      minOffset(topic, context.queues, queueId),
    );
}

export function changesSettings(command: Command): boolean {
  return hasSubject(command, 'topics') || command.kind === 'changeGroup';
}

/** Returns the lowest offset of the queue that a reader may newly need because of the command, or Infinity if there is none. */
export function neededAfter(command: Command, topic: TopicState, queueId: number): number {
  switch (command.kind) {
    case 'changeSession':
      return topic.config.unconsumed === 'drop' ? Infinity : (command.position ?? Infinity);
    case 'addAddressUses':
      return 0;
    case 'recoverSkipped':
    case 'lease':
    case 'leaseFifo':
    case 'setOffset':
    case 'reopen':
      if (!topic.isConsumedBy(command.group)) return 0;
      return command.queueId === queueId ? rewoundTo(command, topic) : Infinity;
    default:
      return Infinity;
  }
}

function rewoundTo(
  command: Extract<Command, { kind: 'lease' | 'leaseFifo' | 'setOffset' | 'reopen' | 'recoverSkipped' }>,
  topic: TopicState,
): number {
  if (command.kind === 'recoverSkipped') return command.offsets[0] ?? Infinity;
  const offset = 'next' in command ? command.next : command.offset;
  return offset < (topic.progress(command.group, command.queueId)?.committed ?? 0) ? offset : Infinity;
}
