import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** Runs an ES module in its own process, in which `flotilla` resolves to this package. Returns its output. */
async function run(program: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const args = ['--no-warnings', '--input-type=module', '-e', program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root, env, timeout: 60_000 });
  return stdout;
}

const scenario = `
  const flotilla = await fakeFlotilla({ topics: ['orders', { name: 'reminders', type: 'DELAY' }] });
  await flotilla.send('orders', 'hello');
  console.log((await flotilla.sent('orders')).length);
  console.log((await flotilla.admin.members.list()).leader);
  const orders = flotilla.consumer('orders', { group: 'billing' });
  await orders.run(({ value }) => {
    console.log(value.toString());
    void orders.close();
  });
  await flotilla.send('reminders', 'your cart', { delayMs: 3_600_000 });
  const reminders = flotilla.consumer('reminders', { group: 'mail' });
  console.log((await reminders.receive({ waitMs: 300 })).length);
  console.log((await flotilla.reader('orders').pull({ queueId: 0, offset: 1 }, { waitMs: 300 })).length);
  flotilla.pass(3_600_000);
  const [message] = await reminders.receive();
  console.log(message.value.toString());
  await message.ack();
  await flotilla.close();
`;

for (const [title, now] of Object.entries({ 1970: 0, 2100: Date.UTC(2100, 0) }))
  test.serial(`the fake works under the mock timers of node:test, with the date in ${title}`, async (t) => {
    const program = `
      import { mock } from 'node:test';
      import { fakeFlotilla } from 'flotilla/testing';
      mock.timers.enable({ now: ${now} });
      ${scenario}`;
    t.is(await run(program), '1\nfake\nhello\n0\n0\nyour cart\n');
  });

test.serial('a closed fake leaves no files and does not keep the process alive', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'flotilla-temp-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const program = `
    import { readdirSync } from 'node:fs';
    import { fakeFlotilla } from 'flotilla/testing';
    const flotilla = await fakeFlotilla();
    console.log(readdirSync(process.env.TMPDIR).length);
    await flotilla.close();`;
  t.is(await run(program, { TMPDIR: folder }), '1\n');
  t.deepEqual(readdirSync(folder), []);
});

test.serial('fakeFlotilla rejects if its broker cannot start', async (t) => {
  const program = `
    import { fakeFlotilla } from 'flotilla/testing';
    await fakeFlotilla().catch((error) => console.log(error.message));`;
  t.regex(await run(program, { TMPDIR: join(root, 'no-such-directory') }), /ENOENT.*no-such-directory/);
});

test.serial('each `require` entry exports the same objects as its ES module', async (t) => {
  const program = `
    import { deepStrictEqual } from 'node:assert';
    import { createRequire } from 'node:module';
    const require = createRequire(process.cwd() + '/');
    const { exports } = require('./package.json');
    for (const entry of ['.', './testing', './opentelemetry']) {
      const name = 'flotilla' + entry.slice(1);
      deepStrictEqual(require(exports[entry].require), { ...(await import(name)) });
      console.log(require(name) === (await import(name)));
    }`;
  t.is(await run(program), 'true\ntrue\ntrue\n');
});
