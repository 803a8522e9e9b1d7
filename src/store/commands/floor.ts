import type { Reader, Writer } from '../../bytes/bytes.ts';

/** Advances the floor, which allows every replica to delete the segments below the new floor (S9). */
export interface AdvanceFloorCommand {
  readonly kind: 'advanceFloor';
  /** The Raft index of the last log entry before the first retained segment. */
  readonly index: number;
  /** The CommitLog position of the first retained segment. */
  readonly position: number;
}

export function writeFloorCommand(writer: Writer, command: AdvanceFloorCommand): void {
  writer.varint(command.index).varint(command.position);
}

export function readFloorCommand(kind: 'advanceFloor', reader: Reader): AdvanceFloorCommand {
  return { kind, index: reader.varint(), position: reader.varint() };
}
