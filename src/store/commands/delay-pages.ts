import type { Reader, Writer } from '../../bytes/bytes.ts';

/** The place of a record in the internal topic that stores the pages of delayed messages. */
export interface PageRef {
  readonly queueId: number;
  readonly offset: number;
}

/** Removes the messages of a page, which is the next record, from the table of delayed messages. */
export interface PageOutCommand {
  readonly kind: 'pageOut';
  readonly page: PageRef;
  /** The offset at which the page's run starts, and the number of blocks in the run's id index. */
  readonly runOffset: number;
  readonly indexBlocks: number;
  /** Whether the page holds one topic's messages and must not delay other topics. */
  readonly isDedicated: boolean;
}

/** Deletes a page, and returns its pending messages, which are the next records, to the table of delayed messages. */
export interface PageInCommand {
  readonly kind: 'pageIn';
  readonly page: PageRef;
  /** Each record's index in the page, and its `DuePlace.number`. */
  readonly entries: readonly { readonly index: number; readonly number: number }[];
}

/** Cancels a delayed message in a page. It has no effect if the page has been deleted. */
export interface RecallPagedCommand {
  /** `dropPaged` removes a relocation's copy, and does not record its id as recalled (data format 9). */
  readonly kind: 'recallPaged' | 'dropPaged';
  readonly page: PageRef;
  readonly index: number;
  readonly topic: string;
  readonly idHash: Buffer;
  readonly bytes: number;
}

export type PageCommand = PageOutCommand | PageInCommand | RecallPagedCommand;

export function writePageCommand(writer: Writer, command: PageCommand): void {
  writer.varint(command.page.queueId).varint(command.page.offset);
  if (command.kind === 'pageOut')
    writer.varint(command.runOffset).varint(command.indexBlocks).u8(Number(command.isDedicated));
  else if (command.kind === 'pageIn') {
    writer.varint(command.entries.length);
    for (const { index, number } of command.entries) writer.varint(index).varint(number);
  } else writer.varint(command.index).string(command.topic).bytes(command.idHash).varint(command.bytes);
}

export function readPageCommand(kind: PageCommand['kind'], reader: Reader): PageCommand {
  const page = { queueId: reader.varint(), offset: reader.varint() };
  if (kind === 'pageOut')
    return {
      kind,
      page,
      runOffset: reader.varint(),
      indexBlocks: reader.varint(),
      isDedicated: reader.u8() === 1,
    };
  if (kind !== 'pageIn')
    return {
      kind,
      page,
      index: reader.varint(),
      topic: reader.string(),
      idHash: reader.bytes(),
      bytes: reader.varint(),
    };
  const entries = Array.from({ length: reader.count(2) }, () => ({
    index: reader.varint(),
    number: reader.varint(),
  }));
  return { kind, page, entries };
}
