import test, { type ExecutionContext } from 'ava';
import { UserAuthenticator } from '../../src/gateway/access/authenticator.ts';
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
  return new UserAuthenticator({ administrator: root, users, secrets: testSecrets, clockSkewMs: 60_000 });
}

async function start(t: ExecutionContext, access: 'read' | 'change' = 'change') {
  const gateway = await startGateway({}, authenticatorOf);
  t.teardown(() => gateway[Symbol.asyncDispose]());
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
