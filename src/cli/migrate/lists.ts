import { inParallel as runInParallel } from '../../lifecycle/in-parallel.ts';

/** How many requests of one kind a migration has in flight. */
const concurrency = 8;

/** Maps the items with limited concurrency. After a failure, starts no further item, and rejects once the running ones have ended. */
export async function inParallel<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const failures: unknown[] = [];
  await runInParallel(items.entries(), concurrency, async ([index, item]) => {
    try {
      if (failures.length === 0) results[index] = await work(item);
    } catch (error) {
      failures.push(error);
    }
  });
  if (failures.length > 0) throw failures[0];
  return results;
}

export function sum<Item>(items: readonly Item[], valueOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}

/** Returns the distinct values of an option that may be repeated and may contain lists. */
export function listed(texts: readonly string[] = []): string[] {
  return [...new Set(texts.flatMap((text) => text.split(/[,;\s]+/)))].filter((value) => value !== '');
}
