import { writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import test from 'ava';
import { resolveNamesrvConfig } from '../../src/config/namesrv-config.ts';
import { loginPage } from '../../src/dashboard/pages/login-page.ts';
import { NameServer } from '../../src/namesrv/name-server.ts';
import { splitAddress } from '../../src/net/address.ts';
import { root } from '../fronts/broker.ts';
import { freePort } from '../support/free-port.ts';
import { audience, confidentialClient, publicClient } from '../support/provider.ts';
import { within } from '../support/wait.ts';
import { wordsOf } from './support.ts';
import { authorize, logIn, shared, startSignOn, Visitor } from './visitor.ts';

const start = shared((scope) =>
  startSignOn(scope, {
    fields: { scope: 'email profile', loginParameters: { prompt: 'login', state: 'fixed' } },
  }),
);

test.serial(
  'a visitor logs in through the provider, has the rights of the mapped user, and logs out',
  async (t) => {
    const world = await start();
    const { provider, broker, origin } = world;
    const alice = new Visitor(origin);
    t.regex(
      (await alice.get((await alice.get('/topics?find=r')).next)).words,
      /Log in with 127\.0\.0\.1:\d+ Or enter the access key/,
    );
    const started = await alice.post('/login', { issuer: provider.url, next: '/topics?find=r' });
    const query = Object.fromEntries(new URL(started.next).searchParams);
    t.like(query, {
      scope: 'openid email profile',
      prompt: 'login',
      code_challenge_method: 'S256',
      redirect_uri: `${origin}/login/callback`,
    });
    t.regex(`${query['nonce']} ${query['state']}`, /^\S{43} \S{100,}$/);
    const finished = await alice.get(await provider.authorize(started.next, 'alice'));
    t.is(finished.next, `${origin}/topics?find=r`);
    t.regex(String(finished.headers['set-cookie']), /; HttpOnly; SameSite=Strict$/);
    t.is(await alice.name(), 'alice@example.com (operators)');
    t.is((await alice.post('/topics', { name: 'orders' })).next, '/topics/orders');
    const { records } = await broker.flotilla.admin.auditLog({ resource: 'topic:orders' });
    t.like(records, [{ user: 'operators', subject: 'alice@example.com', protocol: 'dashboard' }]);
    t.is((await alice.post('/topics', { name: 'x' }, { origin: 'https://other.example.com' })).status, 403);

    const { visitor: bob } = await logIn(world, 'bob');
    t.is(await bob.name(), 'bob@example.com (readers)');
    t.is((await bob.post('/topics', { name: 'refunds' })).status, 409);

    const cookie = [...alice.cookies.values()].join('; ');
    await alice.post('/logout', {});
    t.regex((await alice.get('/topics', { cookie })).next, /^\/login/);
    const visible = [...alice.received, ...bob.received, ...broker.log].join();
    t.is(provider.issued.length, 6);
    t.false([...provider.issued, confidentialClient.secret].some((secret) => visible.includes(secret)));
  },
);

test.serial(
  'only the browser that started a login can finish it, once, and other logins cannot displace it',
  async (t) => {
    const { provider, broker, origin } = await start();
    const [alice, other] = [new Visitor(origin), new Visitor(origin)];
    const callback = await authorize(alice, provider, 'alice');
    const secondTab = await authorize(alice, provider, 'alice', '/groups');
    t.regex((await other.get(callback)).words, /started in another browser/);
    await Promise.all(Array.from({ length: 30 }, () => other.post('/login', { issuer: provider.url })));
    t.regex((await other.get(callback)).words, /started in another browser/);
    t.regex((await alice.get(callback.replace('state=', 'state=A'))).words, /did not start the login/);
    t.regex(broker.failedLogins(), /another browser[^]*did not start/);
    t.is((await alice.get(callback)).next, `${origin}/topics`);
    t.is((await alice.get(secondTab)).next, `${origin}/groups`);
    t.regex((await alice.get(callback)).words, /the provider refused the login \(invalid_grant/);

    // The code of another login does not match this login's PKCE verifier.
    const own = new URL(await authorize(other, provider, 'bob'));
    own.searchParams.set(
      'code',
      new URL(await authorize(alice, provider, 'alice')).searchParams.get('code') ?? '',
    );
    t.is((await other.get(own.href)).status, 401);
    t.is(await other.name(), '');

    t.is(
      (await other.post('/login', { issuer: provider.url }, { origin: 'https://other.example.com' })).status,
      403,
    );
    t.regex((await other.post('/login', { issuer: 'unknown' })).words, /no such issuer/);
    for (const next of [
      '//other.example.com',
      'https://other.example.com/',
      '/\\other.example.com',
      `/${'x'.repeat(2000)}`,
    ])
      t.is((await alice.get(await authorize(alice, provider, 'alice', next))).next, `${origin}/cluster`);
  },
);

test.serial('each failed login has a clear page and an audit record', async (t) => {
  const world = await start();
  const { provider, broker, origin, secretFile } = world;
  const expect = (
    { status, words }: { status: number; words: string },
    wanted: number,
    reason: RegExp,
  ): void => {
    t.is(status, wanted);
    t.regex(words, reason);
    t.regex(words, /Log in with .* Access key/);
    t.regex(broker.failedLogins(), reason);
  };
  const { reply: unmapped } = await logIn(world, 'carol');
  expect(unmapped, 401, /no entry of the issuer's users in auth.oidc matches the token/);
  t.regex(unmapped.words, /failed for carol@example.com/);
  t.regex(broker.failedLogins(), /"subject":"carol@example.com"/);
  expect(
    (await logIn(world, undefined)).reply,
    401,
    /access was denied at the provider \(access_denied: the person denied/,
  );
  await broker.flotilla.admin.users.set({ name: 'readers', enabled: false });
  expect((await logIn(world, 'bob')).reply, 401, /maps to user readers, which is disabled/);

  const visitor = new Visitor(origin);
  const callback = await authorize(visitor, provider, 'alice');
  writeFileSync(secretFile, 'another secret');
  expect(
    await visitor.get(callback),
    401,
    /does not accept the dashboard's client; check clientId and clientSecretFile/,
  );
  writeFileSync(secretFile, '');
  expect(await visitor.get(callback), 503, /its clientSecretFile is empty or cannot be read/);
  writeFileSync(secretFile, confidentialClient.secret);

  provider.stop();
  const down = /cannot use the provider http:\S+ connect ECONNREFUSED/;
  expect(await visitor.get(callback), 503, down);
  expect(await visitor.post('/login', { issuer: provider.url }), 503, down);
  t.is((await visitor.post('/login', root)).next, '/cluster');
  t.is(await visitor.name(), 'root');
});

test.serial('a public client logs in with the ID token if the access token is opaque', async (t) => {
  const fields = {
    clientId: publicClient.id,
    clientSecretFile: undefined,
    audience: [audience, publicClient.id],
    // Only access tokens have the claim `client_id`.
    users: [
      { claim: 'client_id', value: publicClient.id, user: 'readers' },
      { claim: 'groups', value: 'mq-admins', user: 'operators' },
    ],
  };
  const world = await startSignOn(t, { fields });
  world.provider.accessTokenFormat = 'opaque';
  const { visitor } = await logIn(world, 'alice');
  t.is((await visitor.post('/topics', { name: 'orders' })).next, '/topics/orders');
  t.is(world.broker.failedLogins(), '');
  t.regex(
    (await logIn(world, 'carol')).reply.words,
    /access token: the token is not a JSON Web Token.* ID token: no entry/,
  );

  world.provider.accessTokenFormat = 'jwt';
  await world.broker.flotilla.admin.users.set({ name: 'readers', enabled: false });
  t.regex(
    (await logIn(world, 'alice')).reply.words,
    /maps to user readers, which is disabled/,
    'no fallback',
  );
});

test.serial(
  'the redirect URI follows dashboardUrl, and a login needs TLS from another machine',
  async (t) => {
    const origin = 'https://ops.example.com';
    const { provider, broker, ...direct } = await startSignOn(t, {
      sets: [`dashboardUrl=${origin}/flotilla`, 'proxyProtocol.from=127.0.0.1'],
    });
    provider.redirectUris.add(`${origin}/flotilla/login/callback`);
    const visitor = new Visitor(direct.origin);
    const form = { issuer: provider.url, next: '/groups' };
    t.is((await visitor.post('/login', form)).next, `${origin}/flotilla/login?next=%2Fgroups`);
    const started = await visitor.post('/flotilla/login', form, { origin });
    t.regex(
      String(started.headers['set-cookie']),
      /; Path=\/flotilla\/login; HttpOnly; SameSite=Lax; Secure$/,
    );
    const callback = await provider.authorize(started.next, 'alice');

    const createConnection = (): Socket => {
      const socket = connect(splitAddress(broker.adminAddress));
      socket.write('PROXY TCP4 203.0.113.9 127.0.0.1 4000 80\r\n');
      return socket;
    };
    const remote = new Visitor(direct.origin, { createConnection });
    for (const [name, cookie] of visitor.cookies) remote.cookies.set(name, cookie);
    for (const reply of [await remote.post('/login', form, { origin }), await remote.get(callback)]) {
      t.regex(reply.words, /^Log in Login is disabled on this connection/);
      t.is(reply.next, '');
    }

    const finished = await visitor.get(callback);
    t.is(finished.next, `${origin}/flotilla/groups`);
    t.regex(String(finished.headers['set-cookie']), /; Path=\/flotilla; HttpOnly; SameSite=Strict; Secure$/);
  },
);

test.serial("a NameServer's dashboard logs in through the provider too", async (t) => {
  const [listen, adminListen] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const { provider, setting, secretFile } = await startSignOn(t, { sets: [`namesrv=${listen}`] });
  const [adminFile, keyFile] = [
    join(dirname(secretFile), 'admin.key'),
    join(dirname(secretFile), 'secrets.key'),
  ];
  writeFileSync(adminFile, `${root.accessKey}:${root.secretKey}`);
  writeFileSync(keyFile, '7e'.repeat(32));
  const sets = [
    setting,
    'auth.enabled=true',
    `auth.adminFile=${adminFile}`,
    `auth.secretsKeyFile=${keyFile}`,
    'log.level=silent',
    `adminListen=${adminListen}`,
  ];
  await using server = await NameServer.start(
    resolveNamesrvConfig({ env: {}, flags: { cluster: 'test', listen }, sets }),
  );
  await within(60_000, () => server.registry.view.groups.length > 0, 'the broker registers');
  const origin = `http://${adminListen}`;
  provider.redirectUris.add(`${origin}/login/callback`);
  const keys = { accessKey: 'operators', secretKey: 'a-secret-that-nobody-uses' };
  await within(
    60_000,
    async () => (await new Visitor(origin).post('/login', keys)).status === 303,
    'the users are loaded',
  );
  const { visitor } = await logIn({ provider, origin }, 'alice');
  t.is((await visitor.post('/topics', { name: 'orders' })).next, '/topics/orders');
});

test('the buttons distinguish issuers on one host', (t) => {
  const { main } = loginPage({
    next: '/',
    issuers: ['https://id.example.com/staff', 'https://id.example.com/partners'],
  });
  t.regex(
    wordsOf(`<main>${main.text}</main>`),
    /Log in with id.example.com\/staff Log in with id.example.com\/partners/,
  );
});
