import { randomBytes } from 'node:crypto';
import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import { DiagnosedError } from '../../object-store/diagnosed-error.ts';
import type { ObjectStore, OpenObjectStore } from '../../runtime/object-store.ts';
import type { Check } from './check.ts';

type Operation = 'put' | 'get' | 'list' | 'delete';

/** A cluster's name cannot start with a dot, so this folder belongs to no cluster. */
const folder = '.doctor/';
const objectBytes = 4096;
/** Only the store's own deadline ends a request. */
const { signal } = new AbortController();

const permissions = {
  put: 's3:PutObject',
  get: 's3:GetObject',
  list: 's3:ListBucket',
  delete: 's3:DeleteObject',
} satisfies Record<Operation, string>;

/** Tests the four operations that the archive needs, with a temporary object. Returns one result for each operation that ran. */
export async function checkArchive(url: string, open: OpenObjectStore): Promise<readonly Check[]> {
  await using store = open(url);
  const key = folder + randomBytes(16).toString('hex');
  const { put, ...others } = operationsOn(store, key);
  const attempt = async (operation: Operation, run: () => Promise<void>): Promise<Check> => {
    const startMs = performance.now();
    try {
      await run();
      return {
        check: 'archive',
        found: `${operation} on ${url} took ${(performance.now() - startMs).toFixed(1)} ms`,
      };
    } catch (thrown) {
      const error = asFlotillaError(thrown);
      const leftover = operation === 'delete' ? `; then delete ${url}/${key}` : '';
      return {
        check: 'archive',
        found: `${operation} failed: ${error.message}`,
        next: advice(url, operation, error) + leftover,
      };
    }
  };
  const stored = await attempt('put', put);
  if (stored.next === undefined)
    return [
      stored,
      await attempt('get', others.get),
      await attempt('list', others.list),
      await attempt('delete', others.delete),
    ];
  // A failed upload may have taken effect.
  const { next: remains } = await attempt('delete', () => store.delete(key, signal));
  return [
    remains === undefined
      ? stored
      : { ...stored, next: `${stored.next}; if ${url}/${key} exists, delete it` },
  ];
}

function operationsOn(store: ObjectStore, key: string): Record<Operation, () => Promise<void>> {
  const data = randomBytes(objectBytes);
  const range = { at: 1000, bytes: 100 };
  const isListed = async (): Promise<boolean> => {
    const [first] = await store.list({ prefix: folder, after: key.slice(0, -1), limit: 1 }, signal);
    return first?.key === key;
  };
  return {
    put: () => store.put(key, Buffer.from(data), signal),
    async get() {
      const [whole, part] = [await store.get(key, signal), await store.get(key, signal, range)];
      expect(whole?.equals(data) === true, 'the store did not return the object that it had accepted');
      expect(
        part?.equals(data.subarray(range.at, range.at + range.bytes)) === true,
        'the store returned the wrong bytes for a range',
      );
      // A new archive starts by reading keys that do not exist.
      const missing = await store.get(`${key}-missing`, signal);
      expect(missing === undefined, 'the store returned an object for a key that does not exist');
    },
    list: async () => expect(await isListed(), 'the listing omits an object that the store had accepted'),
    async delete() {
      await store.delete(key, signal);
      expect(!(await isListed().catch(() => false)), 'the store still lists an object that it had deleted');
    },
  };
}

function expect(isMet: boolean, fault: string): void {
  if (!isMet) throw new FlotillaError('CHECK_FAILED', fault);
}

function advice(url: string, operation: Operation, error: FlotillaError): string {
  if (error instanceof DiagnosedError) return error.next;
  const { code } = error;
  if (code === 'CHECK_FAILED')
    return 'use a store with read-after-write consistency, and no caching proxy in front of it';
  if (url.startsWith('file:'))
    return "check that the directory exists, is mounted and has free space, and that the broker's user can read and write it";
  return code === 'CONFIG_INVALID'
    ? `check archive.url, archive.region and archive.credentialsFile, and that the credentials have the permission ${permissions[operation]}`
    : 'check that the store is running and has free space, and check archive.endpoint, archive.pathStyle and archive.caFile';
}
