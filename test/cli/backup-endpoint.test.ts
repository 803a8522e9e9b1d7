import test from 'ava';
import { OpenArchive } from '../../src/cli/backup/open-archive.ts';
import { tempDir } from '../support/temp-dir.ts';

for (const endpoint of ['127.0.0.1:8333', 'localhost:8333', 'http://key:hunter2@127.0.0.1:8333'])
  test(`--endpoint ${endpoint} is a usage error that does not repeat the value`, async (t) => {
    const error = await t.throwsAsync(OpenArchive.open(`file://${tempDir(t)}`, { endpoint }), {
      code: 'USAGE',
      message: /^--endpoint: expected https:\/\/HOST/,
    });
    t.false(error.message.includes(endpoint));
  });

test('--endpoint accepts HTTP and HTTPS addresses', async (t) => {
  for (const endpoint of ['http://127.0.0.1:8333', 'https://[::1]/'])
    await t.throwsAsync(OpenArchive.open(`file://${tempDir(t)}`, { endpoint }), {
      message: /^there is no archive/,
    });
});
