/** Runs `work` on up to `limit` items at a time. If an item fails, waits for all workers to stop before it rejects. */
export async function inParallel<T>(
  items: Iterable<T>,
  limit: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const pending = [...items].values();
  const workers = Array.from({ length: limit }, async () => {
    for (const item of pending) await work(item);
  });
  await Promise.allSettled(workers);
  await Promise.all(workers);
}
