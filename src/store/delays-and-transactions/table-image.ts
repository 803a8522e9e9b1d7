import { Reader, Writer } from '../../bytes/bytes.ts';
import type { Steps } from '../../runtime/steps.ts';
import type { Capture } from '../copy-on-write.ts';
import { blockSlots, type PendingMessages } from './pending-messages.ts';

/** The width of each column in `PendingMessages.encode`, and where the sizes and the topics start, in bytes per slot. */
const widths = [8, 8, 8, 4, 4, 16] as const;
const layout = { sizes: 24, topics: 28, end: 48 } as const;

/** Captures the table, and returns a function that encodes a block as it was then. Blocks beyond the end are undefined. */
export function captureBlocks(
  table: Pick<PendingMessages, 'end' | 'blocks' | 'encode'>,
  capture: Capture,
): (block: number) => Buffer | undefined {
  const { end } = table;
  const view = capture.view(table.blocks, (block) =>
    block * blockSlots < end
      ? table.encode(block * blockSlots, Math.min((block + 1) * blockSlots, end))
      : undefined,
  );
  return (block) => view.get(block);
}

/** Captures the table, and returns the steps that produce the same bytes as `table.encode(0, table.end)`. */
export function captureTable(table: PendingMessages, capture: Capture): Steps<readonly [Buffer, Buffer]> {
  return joinBlocks(table.end, captureBlocks(table, capture));
}

function* joinBlocks(
  end: number,
  blockAt: (block: number) => Buffer | undefined,
): Steps<readonly [Buffer, Buffer]> {
  const columns = Buffer.alloc(end * layout.end);
  const names = new Map<string, number>();
  const numberOf = (name: string): number => names.get(name) ?? names.set(name, names.size).size - 1;
  for (
    let from = 0, block = blockAt(0);
    block !== undefined;
    from += blockSlots, block = blockAt(from / blockSlots)
  ) {
    const reader = new Reader(block);
    const count = reader.varint();
    const numbers = Array.from({ length: reader.varint() }, () => numberOf(reader.string()));
    let start = 0;
    for (const width of widths) {
      columns.set(reader.raw(count * width), start + from * width);
      start += end * width;
    }
    for (let slot = from; slot < from + count; slot++) {
      const at = end * layout.topics + slot * 4;
      if (columns.readUInt32LE(end * layout.sizes + slot * 4) > 0)
        columns.writeUInt32LE(numbers[columns.readUInt32LE(at)] ?? 0, at);
    }
    yield;
  }
  const head = new Writer().varint(end).varint(names.size);
  for (const name of names.keys()) head.string(name);
  return [head.finish(), columns];
}
