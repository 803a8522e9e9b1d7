import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { objectStores } from '../../src/object-store/open.ts';
import { waitingRequestsMax } from '../../src/net/slots.ts';
import type { ObjectStore } from '../../src/runtime/object-store.ts';
import { tempDir } from '../support/temp-dir.ts';
import { soon } from '../support/wait.ts';
import { allKeys, everyOperation, signal } from './support.ts';

function open(t: ExecutionContext, root: string, timeoutMs?: number): ObjectStore {
  const store = objectStores({}, timeoutMs)(`file://${root}`);
  t.teardown(async () => store[Symbol.asyncDispose]());
  return store;
}

const tree = (root: string): string[] => readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();

/** Makes reads of the key `hung` block in the kernel, as on a hung mount, until the test ends. */
function hang(t: ExecutionContext, root: string): void {
  execFileSync('mkfifo', [join(root, 'hung')]);
  t.teardown(async () => {
    const writer = openSync(join(root, 'hung'), 'r+');
    await using store = objectStores({})(`file://${root}`);
    await Promise.all([store.get('hung', signal), store.get('hung', signal)]);
    closeSync(writer);
  });
}

test.serial('every operation reports a missing directory, and none creates it', async (t) => {
  const root = join(tempDir(t), 'not-mounted');
  const store = open(t, root);
  for (const request of everyOperation(store))
    await t.throwsAsync(request, {
      code: 'CONFIG_INVALID',
      message: /folder\/.*not-mounted is not a directory/,
    });
  t.false(existsSync(root));
  mkdirSync(root);
  for (const request of everyOperation(store)) await request();
});

test.serial('objects are private files, and deleting them leaves no folder behind', async (t) => {
  const root = tempDir(t);
  const store = open(t, root);
  await store.put('a/%DLQ%g/0', Buffer.from('data'), signal);
  t.deepEqual(
    tree(root).map((path) => [path, statSync(join(root, path)).mode & 0o777]),
    [
      ['a', 0o700],
      ['a/%DLQ%g', 0o700],
      ['a/%DLQ%g/0', 0o600],
    ],
  );
  await store.delete('a/%DLQ%g/0', signal);
  t.deepEqual(tree(root), []);
});

test.serial('a failed put names its key and removes its temporary file', async (t) => {
  const root = tempDir(t);
  mkdirSync(join(root, 'taken/inner'), { recursive: true });
  await t.throwsAsync(open(t, root).put('taken', Buffer.from('data'), signal), {
    code: 'STORAGE_FAILED',
    message: /^cannot write file:.*\/taken: E/,
  });
  t.deepEqual(tree(root), ['taken', 'taken/inner']);
});

test.serial('a key cannot leave the directory', async (t) => {
  const parent = tempDir(t);
  mkdirSync(join(parent, 'root'));
  writeFileSync(join(parent, 'outside'), 'data');
  const store = open(t, join(parent, 'root'));
  const refused = { message: /not a valid relative path/ };
  await t.throwsAsync(store.put('../outside', Buffer.from('new'), signal), refused);
  await t.throwsAsync(store.get('../outside', signal), refused);
  await t.throwsAsync(store.delete('../outside', signal), refused);
  await t.throwsAsync(store.list({ prefix: '../', limit: 1 }, signal), refused);
  t.deepEqual(await allKeys(store, '', '../a'), []);
});

test.serial('a listing omits temporary files, and removes what a crash left an hour ago', async (t) => {
  const root = tempDir(t);
  for (const folder of ['log', 'empty-old', 'empty-new', 'lost+found']) mkdirSync(join(root, folder));
  const files = ['log/.flotilla-tmp-new', 'log/.flotilla-tmp-old', 'log/old', 'lost+found/1'];
  for (const file of files) writeFileSync(join(root, file), 'data');
  const past = new Date(Date.now() - 3_700_000);
  for (const path of tree(root)) if (path.endsWith('old')) utimesSync(join(root, path), past, past);
  t.deepEqual(await allKeys(open(t, root), ''), ['log/old']);
  t.deepEqual(tree(root), [
    'empty-new',
    'log',
    'log/.flotilla-tmp-new',
    'log/old',
    'lost+found',
    'lost+found/1',
  ]);
});

test.serial('the pages of a large folder share one scan, and the last page is current', async (t) => {
  const root = tempDir(t);
  const [store, other] = [open(t, root), open(t, root)];
  const keyOf = (at: number): string => `log/${String(at).padStart(20, '0')}`;
  const keys = Array.from({ length: 5500 }, (_, at) => keyOf(at));
  await store.put('content', Buffer.from('data'), signal);
  mkdirSync(join(root, 'log'));
  for (const key of keys) linkSync(join(root, 'content'), join(root, key));

  const first = (await store.list({ prefix: 'log/', limit: 1000 }, signal)).map(({ key }) => key);
  const [own, unseen, last] = [`${keyOf(1500)}-own`, `${keyOf(1600)}-other`, `${keyOf(5400)}-other`];
  for (const key of [own, keyOf(1501)]) await store.put(key, Buffer.from('data'), signal);
  for (const key of [unseen, last]) await other.put(key, Buffer.from('data'), signal);
  await other.delete(keyOf(1700), signal);
  const expected = [...keys.toSpliced(1700, 1), own, last];
  t.deepEqual([...first, ...(await allKeys(store, 'log/', first.at(-1)))], expected.toSorted());
  t.deepEqual(await allKeys(store, 'log/'), [...expected, unseen].sort());
});

test.serial(
  'a hung mount times out and leaves threads for other files, however many stores use it',
  async (t) => {
    const root = tempDir(t);
    const stores = Array.from({ length: 8 }, () => open(t, root, 200));
    hang(t, root);
    const reads = stores.map((store) => store.get('hung', signal));
    await Promise.all(
      reads.map((read) =>
        t.throwsAsync(read, { code: 'STORAGE_FAILED', message: /hung: the request timed out/ }),
      ),
    );
    t.true((await soon(stat(root), 30_000, 'another file system call')).isDirectory());
  },
);

test.serial('the queue is bounded, and closing the store fails its requests', async (t) => {
  const store = open(t, tempDir(t));
  const admitted = Promise.allSettled(
    Array.from({ length: waitingRequestsMax + 2 }, () => store.get('key', signal)),
  );
  await t.throwsAsync(store.get('key', signal), {
    code: 'STORAGE_FAILED',
    message: /4096 requests are already waiting/,
  });
  await store[Symbol.asyncDispose]();
  t.like((await admitted).at(-1), { reason: { code: 'CLOSED' } });
  await t.throwsAsync(store.get('key', signal), { code: 'CLOSED' });
});
