/** What a real broker with users records about the requests of each protocol. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import test from 'ava';
import { pino } from 'pino';
import { createGroup } from '../../../src/classic-client/requests/admin.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { readAuditLog } from '../../../src/client/admin/audit.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { plainDialer, signingDialer } from '../../../src/net/dialer.ts';
import { flotilla as cli } from '../../cli/flotilla.ts';
import { wordsOf } from '../../dashboard/support.ts';
import { status } from '../../fronts/remoting/admin-support.ts';
import { secretKey, startBroker } from '../../fronts/remoting/support.ts';
import { serveGrpc } from '../../support/serve-grpc.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { within } from '../../support/wait.ts';
import { keys, signedBy } from '../access/support.ts';
import { call, headers } from '../harness.ts';

const lines: string[] = [];
const held = new HeldPorts();
const adminPort = await held.hold();
await held.release([adminPort]);
const { address, flotilla, peer } = await startBroker({
  isSecure: true,
  sets: [`adminListen=127.0.0.1:${adminPort}`, 'dashboard=change'],
  logger: pino({ level: 'info' }, { write: (line: string) => void lines.push(line) }),
});
const { admin } = flotilla;
const origin = `http://127.0.0.1:${adminPort}`;
const [aliceSecret, wrongSecret] = ['the-real-secret-of-alice', 'a-mistyped-secret-of-alice'];
test.before(() => admin.users.set({ name: 'alice', secretKey: aliceSecret }));

function adminAs(accessKey: string, secret: string): AdminClient {
  const dialer = signingDialer(plainDialer, keys(accessKey, secret));
  return new AdminClient({ addresses: [address], dialer, timeoutMs: 60_000 });
}

function post(
  path: string,
  form: Record<string, string>,
  more: Record<string, string> = {},
): Promise<Response> {
  const body = new URLSearchParams(form);
  return fetch(`${origin}${path}`, {
    method: 'POST',
    body,
    headers: { origin, ...more },
    redirect: 'manual',
  });
}

async function logIn(accessKey: string, secret: string): Promise<{ cookie: string }> {
  const response = await post('/login', { accessKey, secretKey: secret });
  return { cookie: response.headers.get('set-cookie')?.split(';')[0] ?? '' };
}

/** Failures are stored in the background. A change is stored after them, and its response waits for that. */
async function flush(): Promise<void> {
  await admin.deleteGroup('flush');
}

test.serial('a change is stored and logged with its user, source, arguments and outcome', async (t) => {
  const { records } = await admin.auditLog({ action: 'user.set' });
  const source = { user: 'root', protocol: 'native', address: '127.0.0.1', server: 'a' };
  const details = { administrator: 'false', enabled: 'true', newSecret: 'true' };
  t.like(records, [{ ...source, resource: 'user:alice', details, outcome: 'done' }]);
  t.like(JSON.parse(lines.find((line) => line.includes('user.set')) ?? ''), { audit: records[0] });
});

test.serial('a forbidden change is recorded, and only administrators may read the records', async (t) => {
  using alice = adminAs('alice', aliceSecret);
  await t.throwsAsync(alice.deleteTopic('ready'), { code: 'FORBIDDEN' });
  await t.throwsAsync(readAuditLog(alice, {}), { code: 'FORBIDDEN' });
  await flush();
  t.like((await admin.auditLog({ user: 'alice' })).records, [
    { action: 'topic.delete', resource: 'topic:ready', outcome: 'refused', code: 'FORBIDDEN' },
  ]);
});

test.serial('a failed login is recorded for every protocol, and its repeats are not', async (t) => {
  using native = adminAs('alice', wrongSecret);
  const client = new Client(address, credentials.createInsecure());
  t.teardown(() => client.close());
  const classic = peer({ credentials: { accessKey: 'alice', secretKey: wrongSecret } });
  for (let round = 0; round < 3; round += 1) {
    await t.throwsAsync(native.listTopics(), { code: 'UNAUTHORIZED' });
    await call({ client }, 'Heartbeat', {}, { metadata: signedBy(keys('alice', wrongSecret)) });
    await classic.call(status(createGroup('billing')));
    await logIn('alice', wrongSecret);
  }
  await call({ client }, 'Heartbeat', {}, { metadata: headers({ authorization: `Bearer ${wrongSecret}` }) });
  await flush();
  const { records } = await admin.auditLog({ action: 'login' });
  t.deepEqual(
    records
      .filter(({ suppressed }) => suppressed === 0)
      .map((record) => [record.protocol, record.user, record.address, record.code].join(' '))
      .toReversed(),
    ['native alice', 'grpc alice', 'classic alice', 'dashboard alice', 'grpc '].map(
      (who) => `${who} 127.0.0.1 UNAUTHORIZED`,
    ),
  );
});

test.serial('no secret is recorded, even if a user enters it in the wrong field', async (t) => {
  await logIn(aliceSecret, 'alice');
  await t.throwsAsync(admin.users.set({ name: `alice:${aliceSecret}`, secretKey: wrongSecret }));
  const { records } = await admin.auditLog();
  t.like(records.slice(0, 2), [{ resource: 'user:(invalid name)' }, { action: 'login', user: '' }]);
  for (const secret of [aliceSecret, wrongSecret, secretKey])
    t.false((JSON.stringify(records) + lines.join('')).includes(secret), secret);
});

test.serial("the dashboard records the browser's address, and lists the change", async (t) => {
  const session = await logIn('root', secretKey);
  await admin.createTopic({ name: 'doomed' });
  await post('/topics/doomed/delete', { name: 'doomed' }, { ...session, 'x-forwarded-for': '192.0.2.7' });
  const page = async (query: string, visitor = session): Promise<string> =>
    wordsOf(await (await fetch(`${origin}/audit${query}`, { headers: visitor })).text());
  const listed = await page('?action=topic.delete&resource=doomed&since=1h');
  t.regex(listed, /root topic.delete topic:doomed done 192.0.2.7 via 127.0.0.1 dashboard to a/);
  t.notRegex(listed, /topic:ready/);
  t.regex(await page('?since=yesterday'), /since .*yesterday.*: expected a time/);
  t.regex(await page('', await logIn('alice', aliceSecret)), /alice is not an administrator/);
});

test.serial(
  'every dashboard form that changes something is recorded, without the generated secrets',
  async (t) => {
    const session = await logIn('root', secretKey);
    const secrets: string[] = [];
    const submit = async (path: string, form: Record<string, string>): Promise<string> => {
      const page = await (await post(path, form, session)).text();
      secrets.push(...(/(?<=data-copy="bob:)[^"]+/.exec(page) ?? []));
      const [newest] = (await admin.auditLog({ limit: 1 })).records;
      return [newest?.protocol, newest?.user, newest?.action, newest?.resource, newest?.outcome].join(' ');
    };
    const rule = { effect: 'allow', resource: 'topic', pattern: '*', pub: 'on' };
    const expect = async (path: string, form: Record<string, string>, record: string): Promise<void> =>
      void t.is(await submit(path, form), `dashboard root ${record} done`);
    await expect('/topics', { name: 'forms', queues: '1' }, 'topic.create topic:forms');
    await expect('/topics/forms/change', { queues: '2' }, 'topic.update topic:forms');
    await expect('/groups/g/change', { maxAttempts: '1' }, 'group.set group:g');
    for (const body of ['one', 'two']) await flotilla.send('forms', body);
    {
      await using consumer = flotilla.consumer('forms', { group: 'g' });
      let failed = 0;
      for await (const message of consumer) {
        await message.reject();
        if ((failed += 1) === 2) break;
      }
    }
    const letters = async () => (await admin.readDeadLetters({ group: 'g' })).letters;
    await within(60_000, async () => (await letters()).length === 2, 'two dead letters');
    const position = new URLSearchParams({ position: (await letters())[0]?.position ?? '' });
    await expect(`/groups/g/redrive?${position.toString()}`, {}, 'group.redrive group:g');
    await expect('/groups/g/reset', { topic: 'forms', positions: '0:0 1:0' }, 'group.reset group:g');
    await expect('/groups/g/redrive', {}, 'group.redrive group:g');
    await expect('/groups/g/purge', { name: 'g' }, 'group.purge group:g');
    await expect('/groups/g/pause', {}, 'group.set group:g');
    await expect('/topics/forms/delete', { name: 'forms' }, 'topic.delete topic:forms');
    await expect('/users', { name: 'bob' }, 'user.set user:bob');
    await expect('/users?user=bob', { action: 'setRule', ...rule }, 'acl.set user:bob');
    await expect('/users?user=bob', { action: 'newSecret' }, 'user.set user:bob');
    await expect('/users?user=bob', { action: 'evict' }, 'user.evict user:bob');
    const evicted = await post('/users?user=bob', { action: 'evict' }, session);
    t.regex(await evicted.text(), /are closing the connections that bob opened/);
    await expect('/clients/disconnect?server=a&address=gone:1', {}, 'cluster.disconnect connection:gone:1');
    await expect('/users?user=bob', { action: 'deleteRule', ...rule }, 'acl.delete user:bob');
    await expect('/users?user=bob', { action: 'update' }, 'user.set user:bob');
    await expect('/users?user=bob', { action: 'delete', name: 'bob' }, 'user.delete user:bob');
    const recorded = JSON.stringify(await admin.auditLog()) + lines.join('');
    t.deepEqual(
      secrets.map((secret) => recorded.includes(secret)),
      [false, false],
    );
  },
);

test.serial('concurrent sends that create a topic leave one record', async (t) => {
  const classic = peer();
  const target = { producerGroup: 'p', topic: 'automatic', queueId: 0 };
  const body = Buffer.from('a confidential body');
  await Promise.all(Array.from({ length: 50 }, () => classic.call(sendMessage(target, { body }))));
  t.like((await admin.auditLog({ resource: 'automatic' })).records, {
    length: 1,
    0: {
      action: 'topic.create',
      user: 'root',
      protocol: 'classic',
      details: { automatic: 'true' },
      outcome: 'done',
    },
  });
  t.false(lines.join('').includes('confidential'));
});

test.serial(
  'a stored user with the name of the file administrator is accepted, and marked as shadowed',
  async (t) => {
    const keyFile = join(tempDir(t), 'root.key');
    writeFileSync(keyFile, `root:${secretKey}`, { mode: 0o600 });
    const env = { FLOTILLA_NAMESRV: address, FLOTILLA_CREDENTIALS_FILE: keyFile };
    const { code, stdout, stderr } = await cli(['user', 'set', 'root', '--disable'], env);
    t.is(code, 0, stderr);
    t.regex(stdout, /^root:\S+\n$/);
    t.regex(stderr, /warning: "root" is the administrator from auth.adminFile/);
    const session = await logIn('root', secretKey);
    t.regex(await (await fetch(`${origin}/users`, { headers: session })).text(), /this name cannot log in/);
    await post('/users?user=root', { action: 'delete', name: 'root' }, session);
    t.regex(await (await post('/users', { name: 'root' }, session)).text(), /choose another name/);
    t.like((await admin.auditLog({ resource: 'user:root' })).records, [
      { action: 'user.delete', outcome: 'done', details: { shadowed: 'true' } },
      { action: 'user.set', outcome: 'done', details: { enabled: 'false', shadowed: 'true' } },
    ]);
    t.false(JSON.stringify(await admin.auditLog({ resource: 'user:alice' })).includes('shadowed'));
  },
);

test('a server without an audit log is reported as too old', async (t) => {
  const server = await serveGrpc({ address: '127.0.0.1:0', services: [] });
  t.teardown(() => server.close({ graceMs: 0 }));
  using old = new AdminClient({ addresses: [`127.0.0.1:${server.port}`], timeoutMs: 60_000 });
  await t.throwsAsync(readAuditLog(old, {}), { code: 'UNSUPPORTED', message: /no audit log/ });
});

test.serial('a dashboard session does not survive a brief disabling of its user', async (t) => {
  const session = await logIn('alice', aliceSecret);
  const isLoggedIn = async (): Promise<boolean> =>
    (await fetch(`${origin}/clients`, { headers: session, redirect: 'manual' })).ok;
  t.true(await isLoggedIn());
  for (const enabled of [false, true]) await admin.users.set({ name: 'alice', enabled });
  t.false(await isLoggedIn());
});
