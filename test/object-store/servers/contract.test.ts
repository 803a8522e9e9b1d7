import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { objectStores } from '../../../src/object-store/open.ts';
import { objectStoreContract } from '../../contracts/object-store.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { allKeys, everyOperation, signal } from '../support.ts';
import { bucket, programs, type S3Server, startServer } from './servers.ts';

function serverTests(name: 'SeaweedFS' | 'MinIO'): void {
  let server: S3Server | undefined;
  test.before(`start ${name}`, async () => void (server = await startServer(name)));
  test.after.always(`stop ${name}`, () => server?.[Symbol.asyncDispose]());
  const access = (): S3Server['access'] => {
    assert(server !== undefined, `${name} is not running`);
    return server.access;
  };
  const newUrl = (): string => `s3://${bucket}/tests/${randomUUID()}`;

  objectStoreContract(name, async () => {
    const store = objectStores(access())(newUrl());
    return {
      store,
      now: Date.now,
      settle: async (promise) => promise,
      [Symbol.asyncDispose]: () => store[Symbol.asyncDispose](),
    };
  });

  test.serial(`${name}: a folder of several pages is listed completely`, async (t) => {
    await using store = objectStores(access())(newUrl());
    const keys = Array.from({ length: 1100 }, (_, at) => `log/${String(at).padStart(20, '0')}`);
    for (let at = 0; at < keys.length; at += 50)
      await Promise.all(keys.slice(at, at + 50).map((key) => store.put(key, Buffer.from(key), signal)));
    t.deepEqual(await allKeys(store, 'log/'), keys);
  });

  test.serial(`${name}: a URL without a prefix names the whole bucket`, async (t) => {
    await using store = objectStores(access())(`s3://${bucket}`);
    t.like(await store.list({ prefix: '', limit: 1 }, signal), [{ key: 'ready' }]);
    t.is((await store.get('ready', signal))?.length, 100_000);
  });

  test.serial(`${name}: every operation reports a wrong bucket`, async (t) => {
    await using store = objectStores(access())('s3://no-such-bucket/prod');
    for (const request of everyOperation(store))
      await t.throwsAsync(request, { code: 'CONFIG_INVALID', message: /folder\/.*bucket does not exist/ });
  });

  test.serial(
    `${name}: every operation reports wrong credentials, until the file is corrected`,
    async (t) => {
      const credentialsFile = join(tempDir(t), 's3.key');
      await using store = objectStores({ ...access(), credentialsFile })(newUrl());
      for (const wrong of ['flotilla-access:wrong-secret', 'wrong-access:flotilla-secret'])
        for (const request of everyOperation(store)) {
          writeFileSync(credentialsFile, 'flotilla-access:flotilla-secret');
          await request();
          writeFileSync(credentialsFile, wrong);
          const error = await t.throwsAsync(request, {
            code: 'CONFIG_INVALID',
            message: /credentials are wrong/,
          });
          t.notRegex(error.message, /-access|-secret/);
        }
    },
  );
}

if (programs === undefined)
  test.skip('the contract holds on SeaweedFS and MinIO (opt-in: npm run test:s3)', () => undefined);
else for (const name of ['SeaweedFS', 'MinIO'] as const) serverTests(name);
