import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { RowFormat, RowKey } from '../codecs/session-rows.ts';

/**
 * The user that started the consumer group `name` on a topic or, if the name is '', created the topic. If the topic is '',
 * the user gave the consumer group its own settings (data format 8).
 */
export interface OwnerRow extends RowKey {
  readonly user: string;
  /** How much of the user's quota it takes. */
  readonly rows: number;
}

/** Follows the command that creates the topic or consumer group (data format 7). */
export interface OwnerCommand extends OwnerRow {
  readonly kind: 'setOwner';
}

export const ownerFormat: RowFormat<OwnerRow> = {
  write: writeOwner,
  read: (reader) => ({
    topic: reader.string(),
    name: reader.string(),
    user: reader.string(),
    rows: reader.varint(),
  }),
  sizeOf: () => 0,
};

export function writeOwner(writer: Writer, { topic, name, user, rows }: OwnerRow): void {
  writer.string(topic).string(name).string(user).varint(rows);
}

export function readOwnerCommand(kind: OwnerCommand['kind'], reader: Reader): OwnerCommand {
  return { kind, ...ownerFormat.read(reader) };
}
