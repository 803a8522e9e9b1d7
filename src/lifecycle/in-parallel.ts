/**
 * Runs `work` on up to `limit` items at a time. It takes each item only when a worker is free, so pass a copy of a collection that
 * changes. If an item fails, waits for all workers to stop before it rejects.
 */
export async function inParallel<T>(
  items: Iterable<T>,
  limit: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const pending = items[Symbol.iterator]();
  const workers = Array.from({ length: limit }, async () => {
    for (let next = pending.next(); next.done !== true; next = pending.next()) await work(next.value);
  });
  await Promise.allSettled(workers);
  await Promise.all(workers);
}
