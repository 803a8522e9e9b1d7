import type { Reader, Writer } from '../../bytes/bytes.ts';

/** The commands that let sessions release the messages that they will not receive (S40, data format 7). */
export type SweepCommand = { readonly topic: string } & (
  | { readonly kind: 'sweepSessions'; readonly offset: number; readonly blockedBy: string }
  | { readonly kind: 'rewindSweep'; readonly offset: number }
  | { readonly kind: 'saveMessage'; readonly offset: number; readonly record: Buffer }
  | { readonly kind: 'dropSaved'; readonly offsets: readonly number[] }
);

export function writeSweepCommand(writer: Writer, command: SweepCommand): void {
  writer.string(command.topic);
  if (command.kind === 'dropSaved') {
    writer.varint(command.offsets.length);
    for (const offset of command.offsets) writer.varint(offset);
    return;
  }
  writer.varint(command.offset);
  if (command.kind === 'sweepSessions') writer.string(command.blockedBy);
  else if (command.kind === 'saveMessage') writer.bytes(command.record);
}

export function readSweepCommand(kind: SweepCommand['kind'], reader: Reader): SweepCommand {
  const topic = reader.string();
  if (kind === 'dropSaved')
    return { kind, topic, offsets: Array.from({ length: reader.count(1) }, () => reader.varint()) };
  const offset = reader.varint();
  if (kind === 'sweepSessions') return { kind, topic, offset, blockedBy: reader.string() };
  return kind === 'saveMessage' ? { kind, topic, offset, record: reader.bytes() } : { kind, topic, offset };
}
