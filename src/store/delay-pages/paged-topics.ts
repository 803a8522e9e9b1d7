import type { RowFormat, RowKey } from '../codecs/session-rows.ts';
import { RowTable } from '../row-table.ts';
import type { PageEntry } from './page-records.ts';

/** The totals of the pending messages that the topic `name` has in pages. The row exists only while there are any. */
export interface PagedTopic extends RowKey {
  readonly count: number;
  readonly bytes: number;
  /** Pages below this CommitLog position have none of these messages, but may have some of a deleted topic with the same name. */
  readonly since: number;
  /** Bounds for the delivery times. They do not narrow when messages leave. */
  readonly fromMs: number;
  readonly toMs: number;
}

const topicFormat: RowFormat<PagedTopic> = {
  write(writer, { name, count, bytes, since, fromMs, toMs }) {
    writer.string(name).varint(count).varint(bytes).varint(since).varint(fromMs).varint(toMs);
  },
  read: (reader) => ({
    topic: '',
    name: reader.string(),
    count: reader.varint(),
    bytes: reader.varint(),
    since: reader.varint(),
    fromMs: reader.varint(),
    toMs: reader.varint(),
  }),
  sizeOf: () => 0,
};

type Counted = Pick<PageEntry, 'topic' | 'bytes' | 'dueMs'>;

export class PagedTopics extends RowTable<PagedTopic> {
  /** The number of pending messages in all pages. */
  messages = 0;

  constructor() {
    super(topicFormat);
  }

  rowOf(name: string): PagedTopic | undefined {
    return this.get('', name);
  }

  /** Adds (1) or subtracts (-1) messages of the page at a CommitLog position. */
  count(entries: readonly Counted[], sign: 1 | -1, position: number): void {
    const rows = new Map<string, { -readonly [Key in keyof PagedTopic]: PagedTopic[Key] }>();
    for (const { topic: name, bytes, dueMs } of entries) {
      let row = rows.get(name);
      if (row === undefined) {
        row = {
          ...(this.rowOf(name) ?? {
            topic: '',
            name,
            count: 0,
            bytes: 0,
            since: position,
            fromMs: dueMs,
            toMs: dueMs,
          }),
        };
        rows.set(name, row);
      }
      row.count += sign;
      row.bytes += sign * bytes;
      if (sign < 0) continue;
      row.fromMs = Math.min(row.fromMs, dueMs);
      row.toMs = Math.max(row.toMs, dueMs);
    }
    for (const row of rows.values())
      if (row.count > 0) this.set(row);
      else this.delete('', row.name);
  }

  protected override replaced(old: PagedTopic | undefined, row: PagedTopic | undefined): void {
    this.messages += (row?.count ?? 0) - (old?.count ?? 0);
  }
}
