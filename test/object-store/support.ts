import type { ObjectStore } from '../../src/runtime/object-store.ts';

export const signal: AbortSignal = new AbortController().signal;

/** Returns one request of each of the four kinds. Each names `folder/` in its errors. */
export function everyOperation(store: ObjectStore): readonly (() => Promise<unknown>)[] {
  return [
    () => store.put('folder/key', Buffer.from('data'), signal),
    () => store.get('folder/key', signal),
    () => store.list({ prefix: 'folder/', limit: 10 }, signal),
    () => store.delete('folder/key', signal),
  ];
}

/** Returns all keys of a folder, by requesting one page after the other. */
export async function allKeys(store: ObjectStore, prefix: string, after?: string): Promise<string[]> {
  const keys = (await store.list({ prefix, after, limit: 1000 }, signal)).map(({ key }) => key);
  return keys.length < 1000 ? keys : [...keys, ...(await allKeys(store, prefix, keys.at(-1)))];
}
