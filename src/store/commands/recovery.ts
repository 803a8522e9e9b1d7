import type { Reader, Writer } from '../../bytes/bytes.ts';

/** The first entry after a restore or a forced recovery. */
export interface BeginHistoryCommand {
  readonly kind: 'beginHistory';
  readonly id: number;
}

export function writeBeginHistory(writer: Writer, { id }: BeginHistoryCommand): void {
  writer.varint(id);
}

export function readBeginHistory(kind: BeginHistoryCommand['kind'], reader: Reader): BeginHistoryCommand {
  return { kind, id: reader.varint() };
}
