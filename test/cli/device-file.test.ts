import test from 'ava';
import { parseDeviceFile } from '../../src/cli/access/device-file.ts';

const hash = `$7$101$c2FsdA==$${'A'.repeat(86)}==`;

test('password files and CSV dialects yield the same device', (t) => {
  for (const text of [
    '# username,password\n\n a@b : p,1 \n',
    'username,password\na@b,"p,1"\nusername,password\n',
    'sep=;\nOur fleet;;\nName; Password ;User Name\n;;\nKitchen;p,1;a@b;\n',
    '"device_id"\t"note"\t"password"\n"a@b"\t"three\n""quoted""\nlines"\t"p,1"',
  ])
    t.deepEqual(parseDeviceFile(text, 'f'), [{ name: 'a@b', password: 'p,1', passwordHash: '' }], text);
  for (const text of [
    `a:b:${hash}`,
    `user,password\na:b,${hash}`,
    `user,password,password_hash\na:b,,${hash}`,
  ])
    t.deepEqual(parseDeviceFile(text, 'f'), [{ name: 'a:b', password: '', passwordHash: hash }], text);
  t.like(parseDeviceFile('user,password\na," ""x"" "\nb,x"y', 'f'), [
    { password: ' "x" ' },
    { password: 'x"y' },
  ]);
});

test('an invalid or ambiguous file is refused without quoting its passwords', (t) => {
  for (const [text, message] of [
    ['a:b:hunter2', /line 1: .*ambiguous/],
    ['a:x\n\na:hunter2', /line 3: line 1 has the same name/],
    ['a:$2b$10$hunter2', /unsupported/],
    ['a:$argon2id$v=19$hunter2', /unsupported/],
    [`a:${hash.slice(0, -5)}`, /damaged/],
    [`a:${hash.replace('101', '1000001')}`, /iterations/],
    ['a:', /needs either/],
    [':hunter2', /device name/],
    [`a:${'hunter2'.repeat(200)}`, /at most 1024 bytes/],
    ['user,password_hash\na,hunter2', /unsupported/],
    ['user,password\na,hunter2,x', /line 2: .*more values/],
    ['user,password\na,"hunter2\nb,x', /line 2: .*quote/],
    ['user,password\na,"hunter2\nb,x"', /line 2: .*line break/],
    ['user,password\n', /no devices/],
    ['[\n  {"user_id": "a", "password": "hunter2"}\n]', /is JSON; convert it to CSV/],
    ['{"a":"hunter2"}', /is JSON/],
    ['hunter2\n'.repeat(12), /line 10: .*\n +and 2 more$/],
  ] as const)
    t.notRegex(t.throws(() => parseDeviceFile(text, 'f'), { code: 'USAGE', message }).message, /hunter2/);
  t.throws(() => parseDeviceFile('a:b,x', 'f.csv'), { message: /needs a header/ });
});

test('the hashes of a table with a salt column never become passwords', (t) => {
  const digest = 'a1'.repeat(32);
  const header = 'username,password,salt\n';
  for (const row of [`a,${digest},x`, `a,${digest},`, `a,${digest},NULL`, 'a,aGFzaA==,x'])
    t.throws(() => parseDeviceFile(header + row, 'f'), {
      code: 'USAGE',
      message: /line 2: the "salt" column/,
    });
  t.throws(() => parseDeviceFile(`user_id,password_hash,salt\na,${digest},x`, 'f'), {
    message: /the "salt" column/,
  });
  t.like(parseDeviceFile(`${header}a,p,\nb,q,NULL\nc,${hash},x`, 'f'), [
    { password: 'p' },
    { password: 'q' },
    { passwordHash: hash },
  ]);
  t.like(parseDeviceFile(`username,password\na,${digest}`, 'f'), [{ password: digest }]);
});
