/** What a real broker with users records about the requests of each protocol. */
import { Client, credentials } from '@grpc/grpc-js';
import test from 'ava';
import { pino } from 'pino';
import { createGroup } from '../../../src/classic-client/requests/admin.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { readAuditLog } from '../../../src/client/admin/audit.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { plainDialer, signingDialer } from '../../../src/net/dialer.ts';
import { wordsOf } from '../../dashboard/support.ts';
import { status } from '../../fronts/remoting/admin-support.ts';
import { secretKey, startBroker } from '../../fronts/remoting/support.ts';
import { serveGrpc } from '../../support/serve-grpc.ts';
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

test('a server without an audit log is reported as too old', async (t) => {
  const server = await serveGrpc({ address: '127.0.0.1:0', services: [] });
  t.teardown(() => server.close({ graceMs: 0 }));
  using old = new AdminClient({ addresses: [`127.0.0.1:${server.port}`], timeoutMs: 60_000 });
  await t.throwsAsync(readAuditLog(old, {}), { code: 'UNSUPPORTED', message: /no audit log/ });
});
