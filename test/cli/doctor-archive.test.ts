import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { checkArchive } from '../../src/cli/doctor/archive.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { objectStores } from '../../src/object-store/open.ts';
import type { ObjectStore } from '../../src/runtime/object-store.ts';
import { tempDir } from '../support/temp-dir.ts';
import { flotilla } from './flotilla.ts';

const filesIn = (dir: string): readonly string[] =>
  readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => name);

/** Runs the check on a real directory behind an S3 URL, with some operations replaced. */
async function checkWith(t: ExecutionContext, faults: (real: ObjectStore) => Partial<ObjectStore>) {
  const dir = tempDir(t);
  const real = objectStores({})(`file://${dir}`);
  const checks = await checkArchive('s3://acme/prod', () => ({
    put: (...args) => real.put(...args),
    get: (...args) => real.get(...args),
    list: (...args) => real.list(...args),
    delete: (...args) => real.delete(...args),
    [Symbol.asyncDispose]: () => real[Symbol.asyncDispose](),
    ...faults(real),
  }));
  const problems = checks.flatMap(({ found, next }) => (next === undefined ? [] : [`${found}: ${next}`]));
  t.is(problems.length, 1);
  return { problem: problems.join(''), files: filesIn(dir) };
}

const denied = (): Promise<never> => Promise.reject(new FlotillaError('CONFIG_INVALID', 'access denied'));

test('doctor names the permission that is missing, and removes its object if it can', async (t) => {
  const permissions = { put: 'PutObject', get: 'GetObject', list: 'ListBucket', delete: 'DeleteObject' };
  for (const [operation, permission] of Object.entries(permissions)) {
    const { problem, files } = await checkWith(t, () => ({ [operation]: denied }));
    t.regex(problem, new RegExp(`^${operation} failed: access denied: .* s3:${permission}`));
    if (operation === 'delete')
      t.true(problem.endsWith(`then delete s3://acme/prod/.doctor/${files.join()}`));
    else t.deepEqual(files, []);
  }
});

test('doctor detects a store that returns wrong results', async (t) => {
  const cases: readonly (readonly [(real: ObjectStore) => Partial<ObjectStore>, RegExp])[] = [
    [() => ({ get: () => Promise.resolve(Buffer.alloc(4096)) }), /did not return the object/],
    [(real) => ({ get: (key, signal) => real.get(key, signal) }), /wrong bytes for a range/],
    [
      (real) => ({ get: async (...args) => (await real.get(...args)) ?? denied() }),
      /^get failed: access denied/,
    ],
    [
      (real) => ({ get: async (...args) => (await real.get(...args)) ?? Buffer.alloc(0) }),
      /key that does not exist/,
    ],
    [() => ({ list: () => Promise.resolve([]) }), /the listing omits/],
    [() => ({ delete: () => Promise.resolve() }), /still lists/],
  ];
  for (const [faults, message] of cases) t.regex((await checkWith(t, faults)).problem, message);
});

test('doctor removes its object after an upload whose response was lost', async (t) => {
  const { problem, files } = await checkWith(t, (real) => ({
    async put(...args) {
      await real.put(...args);
      throw new FlotillaError('STORAGE_FAILED', 'timed out');
    },
  }));
  t.regex(problem, /^put failed: timed out: check that the store is running/);
  t.deepEqual(files, []);
});

function doctor(t: ExecutionContext, archive: object) {
  const dir = tempDir(t);
  const members = ['a=127.0.0.1:2,127.0.0.1:3'];
  const broker = { cluster: 'c', group: 'g0', name: 'a', members, namesrv: ['127.0.0.1:1'] };
  const file = join(dir, 'broker.yaml');
  writeFileSync(file, JSON.stringify({ ...broker, dataDir: join(dir, 'not/yet'), archive }));
  return flotilla(['doctor', '-c', file, '--timeout', '1s'], { AWS_EC2_METADATA_DISABLED: 'true' });
}

test("doctor tests the archive in a broker's configuration, and leaves the other objects alone", async (t) => {
  const dir = tempDir(t);
  mkdirSync(join(dir, 'c'));
  writeFileSync(join(dir, 'c/head'), '');
  const { stdout } = await doctor(t, { url: `file://${dir}` });
  t.deepEqual(
    Array.from(stdout.matchAll(/^yes +archive +(\w+) on/gm), ([, operation]) => operation),
    ['put', 'get', 'list', 'delete'],
  );
  t.regex(stdout, /127\.0\.0\.1:1 does not respond/);
  t.deepEqual(filesIn(dir), ['head']);
});

test('doctor reports a directory that is not mounted, and does not create it', async (t) => {
  const dir = tempDir(t);
  const { stdout } = await doctor(t, { url: `file://${dir}/missing` });
  t.regex(stdout, /^no +archive +put failed: .*check that the directory exists/m);
  t.deepEqual(readdirSync(dir), []);
});

test('doctor reports wrong credentials without printing them, even if the store quotes them', async (t) => {
  const server = createServer((request, response) => {
    const message = `<Message>${request.headers.authorization}</Message>`;
    request
      .resume()
      .on('end', () =>
        response.writeHead(403).end(`<Error><Code>SignatureDoesNotMatch</Code>${message}</Error>`),
      );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const endpoint = `http://127.0.0.1:${z.object({ port: z.number() }).parse(server.address()).port}`;
  const credentialsFile = join(tempDir(t), 's3.key');
  writeFileSync(credentialsFile, 'AKIAEXAMPLE:hunter2hunter2');
  const { stdout, stderr } = await doctor(t, { url: 's3://acme/prod', endpoint, credentialsFile });
  t.regex(stdout, /^no +archive +put failed: .*archive\.credentialsFile/m);
  t.notRegex(stdout + stderr, /AKIAEXAMPLE|hunter2/);
});
