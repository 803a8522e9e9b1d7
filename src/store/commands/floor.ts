import type { Reader, Writer } from '../../bytes/bytes.ts';

/**
 * Raises the floor, which allows every replica to delete the segments below it (S9). `advanceFloor` deletes the messages in those
 * segments. `moveFloor` deletes no message, because replicas first copy the readable ones into queue files (S25).
 */
export interface AdvanceFloorCommand {
  readonly kind: 'advanceFloor' | 'moveFloor';
  /** The Raft index of the last log entry before the first retained segment. */
  readonly index: number;
  /** The CommitLog position of the first retained segment. */
  readonly position: number;
}

export interface QueueOffset {
  readonly queueId: number;
  readonly offset: number;
}

/** Raises the first offsets of a topic's queues, which deletes the messages below them. */
interface TrimTopicCommand {
  readonly kind: 'trimTopic';
  readonly name: string;
  readonly firstOffsets: readonly QueueOffset[];
}

export type TopicRetentionCommand =
  | TrimTopicCommand
  /** Removes the tombstone of a deleted topic. */
  | { readonly kind: 'forgetTopic'; readonly name: string }
  /** Adds bits of `addressUse` to the topic. */
  | { readonly kind: 'addAddressUses'; readonly name: string; readonly uses: number }
  /** Records that the consumer group of the topic's JMS queue was started for a sender, and has had no consumer yet. */
  | { readonly kind: 'markImplicitGroup'; readonly name: string };

/** Changes no state. A segment ends only when an entry starts the next one, and an idle leader has nothing else to write. */
interface BeginSegmentCommand {
  readonly kind: 'beginSegment';
}

export type FloorCommand = BeginSegmentCommand | AdvanceFloorCommand | TopicRetentionCommand;

export function writeFloorCommand(writer: Writer, command: FloorCommand): void {
  if (command.kind === 'beginSegment') return;
  if ('position' in command) writer.varint(command.index).varint(command.position);
  else writer.string(command.name);
  if (command.kind === 'addAddressUses') writer.u8(command.uses);
  if (command.kind !== 'trimTopic') return;
  writer.varint(command.firstOffsets.length);
  for (const { queueId, offset } of command.firstOffsets) writer.varint(queueId).varint(offset);
}

export function readFloorCommand(kind: FloorCommand['kind'], reader: Reader): FloorCommand {
  if (kind === 'beginSegment') return { kind };
  if (kind === 'advanceFloor' || kind === 'moveFloor')
    return { kind, index: reader.varint(), position: reader.varint() };
  const name = reader.string();
  if (kind === 'addAddressUses') return { kind, name, uses: reader.u8() };
  if (kind !== 'trimTopic') return { kind, name };
  const firstOffsets = Array.from({ length: reader.count(2) }, () => ({
    queueId: reader.varint(),
    offset: reader.varint(),
  }));
  return { kind, name, firstOffsets };
}
