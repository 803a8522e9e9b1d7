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
export interface TrimTopicCommand {
  readonly kind: 'trimTopic';
  readonly name: string;
  readonly firstOffsets: readonly QueueOffset[];
}

export type FloorCommand = AdvanceFloorCommand | TrimTopicCommand;

export function writeFloorCommand(writer: Writer, command: FloorCommand): void {
  if (command.kind === 'trimTopic') {
    writer.string(command.name).varint(command.firstOffsets.length);
    for (const { queueId, offset } of command.firstOffsets) writer.varint(queueId).varint(offset);
  } else writer.varint(command.index).varint(command.position);
}

export function readFloorCommand(kind: FloorCommand['kind'], reader: Reader): FloorCommand {
  if (kind !== 'trimTopic') return { kind, index: reader.varint(), position: reader.varint() };
  const name = reader.string();
  const firstOffsets = Array.from({ length: reader.count(2) }, () => ({
    queueId: reader.varint(),
    offset: reader.varint(),
  }));
  return { kind, name, firstOffsets };
}
