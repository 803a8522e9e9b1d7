import test, { type ExecutionContext } from 'ava';
import { UserAuthenticator } from '../../src/gateway/access/authenticator.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import type { FakeBackend } from '../support/fake-backend.ts';
import { keys } from '../gateway/access/support.ts';
import { startGateway, testSecrets } from '../gateway/harness.ts';
import { findBrowser, openBrowser, openPage } from '../support/browser.ts';
import { startDashboard, wordsOf } from './support.ts';

const browserPath = findBrowser();
const browserTest = browserPath === undefined ? test.skip : test;
const rootSecret = 'k'.repeat(32);
const root = keys('root', rootSecret);

function authenticatorOf(backend: FakeBackend): UserAuthenticator {
  const users = () => backend.access.users;
  return new UserAuthenticator({
    clock: systemClock,
    administrator: root,
    users,
    secrets: testSecrets,
    clockSkewMs: 60_000,
  });
}

async function start(t: ExecutionContext, access: 'read' | 'change' = 'change') {
  const gateway = await startGateway({}, authenticatorOf);
  t.teardown(() => gateway[Symbol.asyncDispose]());
  gateway.backend.reportedFormat = dataFormats.identity;
  const pages = await startDashboard(gateway, { gate: authenticatorOf(gateway.backend), access });
  t.teardown(() => pages[Symbol.asyncDispose]());
  const logIn = async (accessKey: string, secretKey: string) => {
    const response = await pages.post('/login', { accessKey, secretKey });
    const headers = { cookie: response.headers.get('set-cookie')?.split(';')[0] ?? '' };
    return {
      status: response.status,
      read: async (path: string) => (await pages.get(path, headers)).text(),
      post: (path: string, form: Record<string, string>) => pages.post(path, form, headers),
    };
  };
  return {
    backend: gateway.backend,
    origin: `http://${pages.http.address}`,
    logIn,
    admin: await logIn('root', rootSecret),
  };
}

async function secretIn(response: Response): Promise<string> {
  return /data-copy="[\w.]+:([\w-]{43})"/.exec(await response.text())?.[1] ?? 'no secret key';
}

test('a secret key is shown once, and survives a second submission of the form', async (t) => {
  const { admin, logIn } = await start(t);
  const created = await admin.post('/users', { name: 'alice', administrator: 'on' });
  t.deepEqual([created.headers.get('location'), created.headers.get('cache-control')], [null, 'no-store']);
  const first = await secretIn(created);
  const again = await admin.post('/users', { name: 'alice' });
  t.is(again.status, 409);
  t.regex(await again.text(), /user alice already exists[^]*name="name" value="alice"/);
  for (const path of ['/users', '/users?user=alice', '/users?as=csv'])
    t.false((await admin.read(path)).includes(first), path);
  t.regex(wordsOf(await (await logIn('alice', first)).read('/users')), /alice administrator enabled 0/);

  const second = await secretIn(await admin.post('/users?user=alice', { action: 'newSecret' }));
  t.is((await logIn('alice', first)).status, 401);
  const alice = await logIn('alice', second);
  t.regex(
    wordsOf(await alice.read('/users')),
    /alice administrator enabled 0/,
    'pages sign with the new key',
  );
  for (const form of [
    { action: 'update', enabled: 'on' },
    { action: 'delete', name: 'alice' },
  ])
    t.regex(await (await alice.post('/users?user=alice', form)).text(), /would end your own access/);
});

test('rules are added, changed and deleted, and a rejected form keeps its input', async (t) => {
  const { admin, backend, logIn } = await start(t);
  const secret = await secretIn(await admin.post('/users', { name: '..' }));
  const path = '/users?user=..';
  const rulesOf = () => backend.access.users.get('..')?.rules;
  const rule = { action: 'setRule', effect: 'allow', resource: 'topic', pattern: 'orders*' };
  t.regex(await (await admin.post(path, rule)).text(), /select at least one action[^]*value="orders\*"/);
  t.is((await admin.post(path, { ...rule, pub: 'on' })).headers.get('location'), path);
  await admin.post(path, { ...rule, sub: 'on' });
  t.deepEqual(rulesOf(), [
    { effect: 'allow', resource: 'topic', match: 'prefix', name: 'orders', actions: ['sub'] },
  ]);

  const user = await logIn('..', secret);
  t.regex(await user.read('/users'), /Only administrators/);
  t.is((await user.post(path, { ...rule, admin: 'on' })).status, 409);
  t.like(rulesOf(), [{ actions: ['sub'] }]);

  await admin.post(path, { ...rule, action: 'deleteRule' });
  t.deepEqual(rulesOf(), []);
  await admin.post(path, { action: 'update' });
  t.is((await logIn('..', secret)).status, 401);
  t.is((await admin.post(path, { action: 'delete', name: 'other' })).status, 409);
  await admin.post(path, { action: 'delete', name: '..' });
  t.false(backend.access.users.has('..'));
});

test('a read-only dashboard offers no user forms, and one without authentication explains why it has no users', async (t) => {
  const { admin } = await start(t, 'read');
  t.notRegex(wordsOf(await admin.read('/users')), /Create/);
  t.is((await admin.post('/users', { name: 'alice' })).status, 403);
  await using gateway = await startGateway();
  await using pages = await startDashboard(gateway);
  t.regex(await (await pages.get('/users')).text(), /Authentication is disabled/);
});

browserTest('neither a double click nor a reload replaces the secret key that was shown', async (t) => {
  const { origin, logIn, admin } = await start(t);
  await admin.post('/users', { name: 'alice' });
  await using browser = await openBrowser(browserPath ?? '');
  const { page } = await openPage(browser, { allowsIncomplete: true });
  await page.request.post(`${origin}/login`, {
    form: { accessKey: 'root', secretKey: rootSecret },
    headers: { origin },
  });
  await page.goto(`${origin}/users?user=alice&action=newSecret`);
  const prevented = await page.evaluate(`{
    const prevented = [];
    addEventListener('submit', (event) => prevented.push(event.defaultPrevented));
    const button = document.querySelector('main button.danger');
    button.click();
    button.click();
    prevented;
  }`);
  t.deepEqual(prevented, [false, true]);
  const secretKey = (await page.textContent('.secret code'))?.replace('alice:', '') ?? '';
  await page.waitForLoadState();
  await page.reload();
  t.is(await page.textContent('h1'), 'alice');
  t.is((await logIn('alice', secretKey)).status, 303);
});

test('a session with the old secret key lasts until that key is dropped', async (t) => {
  const { admin, logIn } = await start(t);
  const path = '/users?user=alice';
  const first = await secretIn(await admin.post('/users', { name: 'alice', administrator: 'on' }));
  const old = await logIn('alice', first);
  t.regex(await (await admin.post(path, { action: 'newSecret', keepOld: 'soon' })).text(), /not a duration/);
  const second = await secretIn(await admin.post(path, { action: 'newSecret', keepOld: '24h' }));
  t.regex(wordsOf(await old.read(path)), /the old one expires .* Drop the old secret key/);
  await admin.post(path, { action: 'dropOld' });
  t.notRegex(await old.read(path), /Secret key<|Account/);
  const renewed = await logIn('alice', second);
  t.regex(await (await renewed.post(path, { action: 'noSecret' })).text(), /would end your own access/);
  await admin.post(path, { action: 'noSecret' });
  t.is((await logIn('alice', second)).status, 401);
});

test('a user is created without a secret key, and one of its subjects is refused', async (t) => {
  const { admin, backend } = await start(t);
  const path = '/users?user=fleet';
  const rule = { effect: 'deny', resource: 'subject', pattern: 'van-7' };
  await admin.post('/users', { name: 'fleet', noSecret: 'on' });
  await admin.post(path, { action: 'setRule', ...rule });
  t.regex(wordsOf(await admin.read(path)), /Secret key none .* subject:van-7 deny Delete/);
  await admin.post(path, { action: 'deleteRule', ...rule });
  t.deepEqual(backend.access.users.get('fleet')?.rules, []);
});

test('the list shows which users have no secret key, and which have two', async (t) => {
  const { admin } = await start(t);
  await admin.post('/users', { name: 'fleet', noSecret: 'on' });
  for (const name of ['alice', 'bob']) await admin.post('/users', { name });
  await admin.post('/users?user=alice', { action: 'newSecret', keepOld: '24h' });
  t.regex(
    wordsOf(await admin.read('/users')),
    /alice user enabled 0 set; old one still valid bob user enabled 0 set fleet user enabled 0 none/,
  );
});
