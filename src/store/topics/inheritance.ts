import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { QueueAlias } from '../../model/queue-aliases.ts';
import { readAliases, writeAliases } from '../codecs/queue-ends.ts';

/** The hidden copy of another broker group's part of a topic. Its queues follow the visible ones. */
export interface PartCopy {
  readonly source: string;
  /** The id of the source's history, or 0. */
  readonly history: number;
  /** One alias for each of the source's queues, in queue id order. */
  readonly aliases: readonly QueueAlias[];
  /** The part's encoded state, which the activation applies. It is empty until the source has frozen the part. */
  readonly staged: Buffer;
}

/** The queues that a topic has inherited from other broker groups (data format 8). They are consumed as usual, but get no sends. */
export interface Inheritance {
  /** The aliases of the visible queues, oldest first. */
  readonly aliases: readonly QueueAlias[];
  readonly copy: PartCopy | undefined;
}

export const noInheritance: Inheritance = { aliases: [], copy: undefined };

export function hasInheritance({ aliases, copy }: Inheritance): boolean {
  return aliases.length > 0 || copy !== undefined;
}

export function writeInheritance(writer: Writer, { aliases, copy }: Inheritance): void {
  writeAliases(writer, aliases);
  writer.string(copy?.source ?? '');
  if (copy !== undefined) writeAliases(writer.varint(copy.history).bytes(copy.staged), copy.aliases);
}

export function readInheritance(reader: Reader): Inheritance {
  const [aliases, source] = [readAliases(reader), reader.string()];
  if (source === '') return { aliases, copy: undefined };
  return {
    aliases,
    copy: { source, history: reader.varint(), staged: reader.bytes(), aliases: readAliases(reader) },
  };
}
