import { recordKind, recordPrefix } from '../../../commitlog/format/layout.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { entriesOf, recordOf } from '../../delay-pages/page-records.ts';
import { isRecalled } from '../../delay-pages/page-table.ts';
import { ignoreUnreadable, readPage } from '../../queues/read-page.ts';
import type { LeaderContext } from '../context.ts';
import type { DelayProcessor } from '../delays-and-transactions/delays.ts';
import type { PendingRecords } from '../delays-and-transactions/pending-records.ts';

const pendingKinds = new Set<number>([recordKind.delayed, recordKind.half]);

/** Locates a record in the CommitLog. */
export interface RecordPlace {
  readonly position: number;
  readonly bytes: number;
}

/**
 * Yields the record of each of the topics' delayed messages or open transactions that is pending at the start, once. Messages may
 * move between pages and the table meanwhile, so the function lists both places at once, and keeps the listed pages readable.
 */
export async function* pendingCopies(
  delays: DelayProcessor,
  pending: PendingRecords,
  topics: ReadonlySet<string>,
): AsyncIterable<readonly Buffer[]> {
  const { messages } = pending;
  const listed = listTable(pending, topics);
  if (pending === delays.pending) yield* pagedCopies(delays, topics);
  for (const { slot, number, position, bytes } of listed) {
    // Retention may have rewritten the record.
    const newest = messages.holds(slot, number) ? messages.positionAt(slot) : position;
    yield [await readCopy(delays.context, { position: newest, bytes })];
  }
}

async function* pagedCopies(
  { context, writer }: DelayProcessor,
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
}

function listTable(
  { messages }: PendingRecords,
  topics: ReadonlySet<string>,
): readonly (RecordPlace & { readonly slot: number; readonly number: number })[] {
  if (![...topics].some((topic) => messages.countOf(topic) > 0)) return [];
  const listed = [];
  for (let slot = 0; slot < messages.end; slot++)
    if (messages.has(slot) && topics.has(messages.topicAt(slot)))
      listed.push({
        slot,
        number: messages.numberAt(slot),
        position: messages.positionAt(slot),
        bytes: messages.bytesAt(slot),
      });
  return listed.sort((a, b) => a.number - b.number);
}

/** Returns a copy of the record, because the log may reuse its buffer before the step is sent. */
export async function readCopy({ log }: LeaderContext, { position, bytes }: RecordPlace): Promise<Buffer> {
  const record =
    log.readRecord(position, bytes) ?? (await log.loadRecord(position, bytes).catch(ignoreUnreadable));
  if (record === undefined || !pendingKinds.has(record.readUInt8(recordPrefix.kind)))
    throw new FlotillaError('CHANGE_PENDING', 'a delayed or transactional message could not be read');
  return Buffer.from(record);
}

export function unreadable(topic: string): FlotillaError {
  return new FlotillaError('CHANGE_PENDING', `a message of topic ${topic} could not be read`);
}
