import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { GroupTopic } from '../../model/groups.ts';
import type { FilterExpression } from '../../model/filter/message-filter.ts';
import {
  readExpiredFilter,
  readFilter,
  readGroupFilters,
  writeExpiredFilter,
  writeFilter,
  writeGroupFilters,
  type ExpiredFilterRow,
  type GroupFilters,
} from '../codecs/group-filters.ts';
import { readNumbers, writeNumbers } from '../codecs/numbers.ts';

/** The commands that apply to a consumer group's offsets on one topic. */
export type OffsetsCommand =
  | (GroupTopic & { readonly kind: 'deleteOffsets' })
  /** Records a lower bound for how long the consumer group has had no consumer on the topic. */
  | (GroupTopic & { readonly kind: 'recordIdleTime'; readonly idleMs: number })
  /** An empty `from` stands for the consumer group's next offsets when the command is applied. `expired` adds to the stored list. */
  | (GroupTopic & { readonly kind: 'setFilters'; readonly value: GroupFilters })
  /** Adds to the counts of an expired filter (data format 9). */
  | (GroupTopic & { readonly kind: 'countExpiredFilter'; readonly added: ExpiredFilterRow })
  | (GroupTopic & { readonly kind: 'removeExpiredFilter'; readonly source: FilterExpression })
  | RecoverSkippedCommand
  | DeferralCommand;

interface QueueSpan extends GroupTopic {
  readonly queueId: number;
  readonly from: number;
  readonly to: number;
}

/** The commands for unreadable messages (S170, data format 9). */
export type DeferralCommand =
  /** Moves the consumer group's next offset from `from` to `to`, and keeps the messages between them unfinished. */
  | (QueueSpan & { readonly kind: 'deferRange' })
  /** Makes deferred messages wait for their first delivery. `members` has the format of `Grouping.members`. */
  | (QueueSpan & { readonly kind: 'resumeRange'; readonly members: readonly number[] });

/** Makes messages that a filter has skipped wait for their first delivery (data format 8). */
export interface RecoverSkippedCommand extends GroupTopic {
  readonly kind: 'recoverSkipped';
  readonly queueId: number;
  readonly offsets: readonly number[];
  /** In a FIFO topic, the hash of each message's group. Otherwise empty. */
  readonly messageGroups: readonly number[];
}

export function writeOffsetsCommand(writer: Writer, command: OffsetsCommand): void {
  writer.string(command.group).string(command.topic);
  if (command.kind === 'recordIdleTime') writer.varint(command.idleMs);
  else if (command.kind === 'setFilters') writeGroupFilters(writer, command.value);
  else if (command.kind === 'countExpiredFilter') writeExpiredFilter(writer, command.added);
  else if (command.kind === 'removeExpiredFilter') writeFilter(writer, command.source);
  else if (command.kind === 'recoverSkipped') {
    writeNumbers(writer.varint(command.queueId), command.offsets);
    writeNumbers(writer, command.messageGroups);
  } else if (command.kind === 'deferRange' || command.kind === 'resumeRange') {
    writer.varint(command.queueId).varint(command.from).varint(command.to);
    if (command.kind === 'resumeRange') writeNumbers(writer, command.members);
  }
}

export function readOffsetsCommand(kind: OffsetsCommand['kind'], reader: Reader): OffsetsCommand {
  const [group, topic] = [reader.string(), reader.string()];
  if (kind === 'setFilters') return { kind, group, topic, value: readGroupFilters(reader) };
  if (kind === 'countExpiredFilter') return { kind, group, topic, added: readExpiredFilter(reader) };
  if (kind === 'removeExpiredFilter') return { kind, group, topic, source: readFilter(reader) };
  if (kind === 'recoverSkipped')
    return {
      kind,
      group,
      topic,
      queueId: reader.varint(),
      offsets: readNumbers(reader),
      messageGroups: readNumbers(reader),
    };
  if (kind === 'deferRange' || kind === 'resumeRange') {
    const span = { group, topic, queueId: reader.varint(), from: reader.varint(), to: reader.varint() };
    return kind === 'deferRange' ? { kind, ...span } : { kind, ...span, members: readNumbers(reader) };
  }
  return kind === 'deleteOffsets' ? { kind, group, topic } : { kind, group, topic, idleMs: reader.varint() };
}
