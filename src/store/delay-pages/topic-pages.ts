import { entriesOf, recordOf, type PageEntry } from './page-records.ts';
import { isRecalled, type Page } from './page-table.ts';

/** A message in a page, and the CommitLog position at which this copy of its record was written. */
export interface PagedRecord extends PageEntry {
  readonly record: Buffer;
  readonly position: number;
}

/** Returns the topic's messages that were pending in a page when `pagesOf` returned it. `data` is the page's record. */
export function pagedRecords(page: Page, data: Buffer, topic: string): PagedRecord[] {
  return entriesOf(data)
    .filter((entry) => entry.topic === topic && !isRecalled(page, entry.index))
    .map((entry) => ({ record: recordOf(data, entry), position: page.position + entry.at, ...entry }));
}
