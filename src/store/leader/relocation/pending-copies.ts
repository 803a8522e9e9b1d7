import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { entriesOf, recordOf } from '../../delay-pages/page-records.ts';
import { isRecalled } from '../../delay-pages/page-table.ts';
import { readPage } from '../../queues/read-page.ts';
import type { DelayProcessor } from '../delays-and-transactions/delays.ts';
import type { PendingRecords } from '../delays-and-transactions/pending-records.ts';

/**
 * Yields the record of each delayed message and open transaction of frozen topics once. Their messages may still move from pages to
 * the table, so the function lists both places at once, and keeps the listed pages readable.
 */
export async function* pendingCopies(
  { context, writer }: DelayProcessor,
  kinds: readonly PendingRecords[],
  topics: ReadonlySet<string>,
): AsyncIterable<readonly Buffer[]> {
  const { delayed } = context.state;
  const rows = [...topics].flatMap((topic) => delayed.paged.rowOf(topic) ?? []);
  const since = new Map(rows.map((row) => [row.name, row.since]));
  const oldest = rows.reduce((position, row) => Math.min(position, row.since), Infinity);
  const pages = [...delayed.pages.schedules.values()]
    .flat()
    .filter(({ position }) => position >= oldest)
    .filter((page) => page.topics.length === 0 || page.topics.some((topic) => since.has(topic)))
    .sort((a, b) => a.position - b.position);
  const listed = kinds.map((pending) => ({ pending, slots: slotsOf(pending, topics) }));
  writer.pins += 1;
  try {
    for (const page of pages) {
      const data = await readPage(context, page);
      if (data === undefined)
        throw new FlotillaError('CHANGE_PENDING', 'a page of delayed messages could not be read');
      yield entriesOf(data)
        .filter(
          ({ topic, index }) => page.position >= (since.get(topic) ?? Infinity) && !isRecalled(page, index),
        )
        .map((entry) => recordOf(data, entry));
    }
  } finally {
    writer.pins -= 1;
  }
  for (const { pending, slots } of listed)
    for (const slot of slots) {
      const record = await new Promise<Buffer | undefined>((resolve) =>
        pending.read(pending.at(slot), resolve),
      );
      if (record === undefined) throw unreadable(pending.messages.topicAt(slot));
      yield [record];
    }
}

function slotsOf({ messages }: PendingRecords, topics: ReadonlySet<string>): number[] {
  const slots: number[] = [];
  for (let slot = 0; slot < messages.end; slot++)
    if (messages.has(slot) && topics.has(messages.topicAt(slot))) slots.push(slot);
  return slots.sort((a, b) => messages.numberAt(a) - messages.numberAt(b));
}

export function unreadable(topic: string): FlotillaError {
  return new FlotillaError('CHANGE_PENDING', `a message of topic ${topic} could not be read`);
}
