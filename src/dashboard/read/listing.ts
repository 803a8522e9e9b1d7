import type { Listing } from '../model.ts';
import { mapRows, sortRows } from './rows.ts';

const rowsPerPage = 50;

/** The filter, sort order and page of a list, parsed from the URL query. */
export interface ListQuery {
  /** The search text. The list shows only the rows whose name contains this text, or all rows if the text is empty. */
  readonly find: string;
  readonly sort: string;
  readonly isDescending: boolean;
  readonly page: number;
  /** Other parameters of the URL query, which the list's links and search form must keep. */
  readonly kept?: Readonly<Record<string, string>>;
}

/** Maps each sortable column to a function that returns a row's sort key. Rows with an undefined key come last in both directions. */
export type SortKeys<T> = Readonly<Record<string, (row: T) => string | number | undefined>>;

/**
 * Parses the list options from a URL query.
 * @param byDefault the default sort column; a leading `-` means descending
 * @param filters the names of other parameters that select the rows
 */
export function listQuery(
  query: URLSearchParams,
  byDefault: string,
  filters: readonly string[] = [],
): ListQuery {
  const sort = query.get('sort') ?? byDefault;
  const page = Number(query.get('page'));
  return {
    find: query.get('find')?.trim() ?? '',
    sort: sort.replace(/^-/, ''),
    isDescending: sort.startsWith('-'),
    page: Number.isSafeInteger(page) && page > 0 ? page : 1,
    kept: Object.fromEntries([...query].filter(([name]) => filters.includes(name))),
  };
}

/** Filters and sorts the rows. */
export async function sorted<T>(
  rows: readonly T[],
  { find, sort, isDescending }: ListQuery,
  { keys, name }: { readonly keys: SortKeys<T>; readonly name: (row: T) => string },
): Promise<readonly T[]> {
  const wanted = find.toLowerCase();
  const keyOf = Object.hasOwn(keys, sort) ? keys[sort] : undefined;
  const matches = await mapRows(rows, (row) => {
    const text = name(row);
    return text.toLowerCase().includes(wanted) ? { row, key: keyOf?.(row), name: text } : undefined;
  });
  const found = await sortRows(matches, (a, b) => {
    if (a.key === undefined || b.key === undefined)
      return Number(a.key === undefined) - Number(b.key === undefined) || compare(a.name, b.name);
    return (isDescending ? -1 : 1) * compare(a.key, b.key) || compare(a.name, b.name);
  });
  return found.map(({ row }) => row);
}

function compare(a: string | number, b: string | number): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Returns the requested page, or the last page if the number is out of range. */
export function paged<T>(rows: readonly T[], wanted: number): Listing<T> {
  const pages = Math.max(1, Math.ceil(rows.length / rowsPerPage));
  const page = Math.min(wanted, pages);
  const from = (page - 1) * rowsPerPage;
  return { rows: rows.slice(from, from + rowsPerPage), total: rows.length, page, pages };
}
