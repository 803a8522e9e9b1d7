import type { Reader, Writer } from '../../bytes/bytes.ts';

/** Sets how far the leader's clock is ahead of the store times (S50). The command is the first record of its log entry. */
export interface ClockCommand {
  readonly kind: 'correctClock';
  readonly offsetMs: number;
}

export function writeClockCommand(writer: Writer, { offsetMs }: ClockCommand): void {
  writer.varint(offsetMs);
}

export function readClockCommand(kind: ClockCommand['kind'], reader: Reader): ClockCommand {
  return { kind, offsetMs: reader.varint() };
}
