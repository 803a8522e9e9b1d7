import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { done, refused } from '../../src/errors/outcome.ts';
import { UserAuthenticator } from '../../src/gateway/access/authenticator.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { plainRecord } from '../../src/store/settings/user-record.ts';
import { keys, rule } from '../gateway/access/support.ts';
import { startGateway, testSecrets, type TestGateway } from '../gateway/harness.ts';
import type { FakeBackend } from '../support/fake-backend.ts';
import { startDashboard, wordsOf } from './support.ts';

const next = { position: 9, passed: 1 };

async function withMessage(body: string): Promise<TestGateway> {
  const gateway = await startGateway();
  gateway.backend.addTopic('orders');
  await using flotilla = await connect({ addresses: [gateway.address] });
  await flotilla.send('orders', body);
  gateway.backend.found = gateway.backend.storedIn('orders').map((record) => ({ record, next }));
  return gateway;
}

test('a list marks the search text, also far into a body that is too large to show', async (t) => {
  await using gateway = await withMessage(`${'é'.repeat(9000)}<needle>`);
  await using pages = await startDashboard(gateway);
  const page = await (await pages.get('/messages?topic=orders&text=%3Cneedle%3E')).text();
  t.regex(page, /<summary>…é+<mark>&lt;needle&gt;<\/mark><\/summary>.*too large for this list/);
  t.regex(page, /flotilla message search orders --newest --text &#39;&lt;needle&gt;&#39;/);
});

test('an unfinished scan says how far it got, and a live tail that falls behind says so', async (t) => {
  await using gateway = await withMessage('hello');
  gateway.backend.scanMessages = () =>
    Promise.resolve(done({ found: [], next, scanned: 7, reachedMs: 1000, end: 20 }));
  await using pages = await startDashboard(gateway);
  const page = await (await pages.get('/messages?topic=orders&text=x')).text();
  t.regex(wordsOf(page), /No matches\. Scanned [\d,]+ messages, back to 1970-01-01 00:00:01 UTC/);
  t.regex(page, /href="[^"]*text=x[^"]*after=g0%3A9%3A1">Continue the scan/);
  const { body } = await pages.get('/messages?topic=orders&text=x&live=1', { accept: 'text/event-stream' });
  let text = '';
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('arrived faster')) break;
  }
  t.regex(text, /Messages before .* were not scanned[^]*event: page[^]*arrived faster/);
});

test('with an older leader, a list starts at the oldest message and a filter asks for an upgrade', async (t) => {
  await using gateway = await withMessage('hello');
  gateway.backend.scanMessages = () => Promise.resolve(refused('UNSUPPORTED', 'too old'));
  await using pages = await startDashboard(gateway);
  const read = async (query: string): Promise<string> =>
    wordsOf(await (await pages.get(`/messages?topic=orders${query}`)).text());
  t.regex(await read(''), /oldest messages are shown first.*hello/);
  t.regex(await read('&text=hello'), /upgrade all brokers and NameServers to .*broker group g0: too old/);
});

test('a read-only dashboard neither offers nor accepts a test message', async (t) => {
  await using gateway = await withMessage('hello');
  await using pages = await startDashboard(gateway, { access: 'read' });
  t.notRegex(await (await pages.get('/messages?topic=orders')).text(), /messages\/send/);
  t.is((await pages.get('/messages/send?topic=orders')).status, 404);
  t.is((await pages.post('/messages/send', { topic: 'orders', body: 'b' })).status, 403);
  t.is(gateway.backend.storedIn('orders').length, 1);
});

const secretKey = 'k'.repeat(32);
const administrator = keys('root', secretKey);

function authenticatorOf(backend: FakeBackend): UserAuthenticator {
  const users = () => backend.access.users;
  return new UserAuthenticator({
    clock: systemClock,
    administrator,
    users,
    secrets: testSecrets,
    clockSkewMs: 60_000,
  });
}

test("messages are read and sent with the visitor's own rights", async (t) => {
  await using gateway = await startGateway({}, authenticatorOf);
  for (const name of ['in', 'out']) gateway.backend.addTopic(name);
  const sealedSecret = testSecrets.seal('alice', Buffer.from(secretKey));
  const rules = [rule('allow topic in sub'), rule('allow topic out pub')];
  gateway.backend.access.restore(
    plainRecord({ name: 'alice', sealedSecret, administrator: false, enabled: true, rules }),
  );
  await using pages = await startDashboard(gateway, { gate: authenticatorOf(gateway.backend) });
  const login = await pages.post('/login', { accessKey: 'alice', secretKey });
  const [cookie = ''] = (login.headers.get('set-cookie') ?? '').split(';');
  const send = async (topic: string): Promise<number> =>
    (await pages.post('/messages/send', { topic, body: 'b' }, { cookie })).status;
  t.deepEqual([await send('in'), await send('out')], [409, 200]);
  t.deepEqual(
    ['in', 'out'].map((name) => gateway.backend.storedIn(name).length),
    [0, 1],
  );
  t.regex(await (await pages.get('/messages?topic=in', { cookie })).text(), /No matches/);
  t.regex(wordsOf(await (await pages.get('/messages?topic=out', { cookie })).text()), /alice.*out.* Next: /);
});
