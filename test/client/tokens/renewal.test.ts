import { randomUUID } from 'node:crypto';
import test, { type ExecutionContext } from 'ava';
import { connect, type ConnectOptions, type Flotilla } from '../../../src/client/index.ts';
import { startBroker, type TestBroker } from '../../fronts/broker.ts';
import { audience, TestIssuer } from '../../support/issuer.ts';
import { eventually } from '../../support/wait.ts';
import { Traffic } from './traffic.ts';

const limits = { timeoutMs: 60_000 };
const waitMs = 120_000;
const teardowns: (() => unknown)[] = [];
let issuer: TestIssuer;
let broker: TestBroker;

test.before(async (t) => {
  t.timeout(waitMs);
  const file = { teardown: (teardown: () => unknown) => void teardowns.push(teardown) };
  issuer = await TestIssuer.start(file);
  const names = ['app', 'before', 'after'];
  const users = names.map((user) => ({ claim: 'sub', value: user, user }));
  const oidc = JSON.stringify([{ issuer: issuer.url, audience, clockSkew: '0s', users }]);
  broker = await startBroker(file, { hasUsers: true, sets: [`auth.oidc=${oidc}`] });
  for (const name of names)
    await broker.flotilla.admin.users.set({ name, secretKey: randomUUID(), administrator: true }, limits);
});

test.after.always(async () => {
  for (const teardown of teardowns.reverse()) await teardown();
});

async function client(t: ExecutionContext, options: ConnectOptions): Promise<Flotilla> {
  t.timeout(3 * waitMs);
  const flotilla = await connect({ addresses: broker.clientAddress, ...limits, ...options });
  t.teardown(() => flotilla.close({ drainMs: 0 }));
  return flotilla;
}

/**
 * Returns a half-second token from a provider whose clock is an hour ahead of the client's. The client renews it at once, but the
 * broker accepts it for an hour, so no test depends on the machine's speed.
 */
function shortToken(sub: string): { token: string } {
  const exp = Date.now() / 1000 + 3600;
  return { token: issuer.sign({ sub, exp, iat: exp - 0.5 }) };
}

for (const transport of ['auto', 'grpc'] as const)
  test(`renewals lose, repeat and reorder no message with the transport ${transport}`, async (t) => {
    let calls = 0;
    const credentials = (): { token: string } => {
      calls += 1;
      return shortToken('app');
    };
    const flotilla = await client(t, { transport, credentials });
    const traffic = await Traffic.start(broker.flotilla.admin, flotilla, `${transport}-`);
    await traffic.progress();
    const wanted = calls + 30;
    await eventually(waitMs, () => calls >= wanted, 'the token is renewed');
    t.deepEqual(await traffic.finish(), []);
  });

// The list of clients omits a broker that responds slowly, so this test must not compete with the renewals above.
test.serial('every stream moves to the new token while the old one is still valid', async (t) => {
  let current = shortToken('before');
  const flotilla = await client(t, { credentials: () => current });
  const traffic = await Traffic.start(broker.flotilla.admin, flotilla, 'moved-');
  await traffic.progress();
  const has = async (name: string): Promise<boolean> =>
    (await broker.flotilla.admin.clients({}, limits)).clients.some(({ user }) => user === name);
  t.true(await has('before'));
  current = { token: issuer.sign({ sub: 'after' }) };
  await eventually(
    waitMs,
    async () => (await flotilla.admin.whoami(limits)).user === 'after',
    'the token is renewed',
  );
  await eventually(waitMs, async () => !(await has('before')), 'the old streams are closed');
  await traffic.progress();
  t.deepEqual(await traffic.finish(), []);
});

test('while the provider is down, calls report it, and consumers and readers resume afterwards', async (t) => {
  let state: 'new' | 'down' | 'up' = 'new';
  const reports: string[] = [];
  const flotilla = await client(t, {
    hooks: { repeated: ({ call, reason }) => void (call === 'credentials' && reports.push(reason)) },
    credentials() {
      if (state === 'down') throw new Error('the provider is down');
      const exp = Date.now() / 1000 + (state === 'up' ? 3600 : 2);
      state = state === 'new' ? 'down' : state;
      return { token: issuer.sign({ sub: 'app', exp }) };
    },
  });
  const { admin } = broker.flotilla;
  await admin.createTopic({ name: 'outage', queues: 1 }, limits);
  const consumed = flotilla.consumer('outage', { group: 'outage' })[Symbol.asyncIterator]().next();
  const read = flotilla.reader('outage', { follow: true })[Symbol.asyncIterator]().next();
  const explained = /the token expired at .* \(the credentials function failed: the provider is down\)/;
  const calls = [
    () => flotilla.admin.whoami({ timeoutMs: 500 }),
    () => flotilla.send('ready', 'x', { timeoutMs: 1000 }),
  ];
  for (const call of calls)
    await eventually(
      waitMs,
      () =>
        call().then(
          () => false,
          (error) => explained.test(String(error)),
        ),
      'the call fails',
    );
  t.is(reports[0], 'the credentials function failed: the provider is down');

  const waiting = flotilla.send('outage', 'later', limits);
  state = 'up';
  await waiting;
  for (const next of [await consumed, await read]) t.like(next.value, { value: Buffer.from('later') });
});

test('a rotated secret fails no send', async (t) => {
  const { admin } = broker.flotilla;
  let secretKey = randomUUID();
  await admin.users.set({ name: 'rotating', secretKey, administrator: true }, limits);
  let calls = 0;
  const flotilla = await client(t, {
    credentials() {
      calls += 1;
      return { accessKey: 'rotating', secretKey };
    },
  });
  const traffic = await Traffic.start(admin, flotilla, 'secret-');
  await traffic.progress();
  t.is(calls, 1);
  secretKey = randomUUID();
  await admin.users.set({ name: 'rotating', secretKey }, limits);
  await traffic.progress();
  t.deepEqual(await traffic.finish(), []);
  t.true(calls > 1);
});

test('a token that cannot become valid ends a call and a consumer with the reason', async (t) => {
  const refused = { code: 'UNAUTHORIZED', message: /no entry of .* matches the token/ };
  const stranger = await client(t, { credentials: () => ({ token: issuer.sign({ sub: 'stranger' }) }) });
  await t.throwsAsync(stranger.send('ready', 'x', limits), refused);
  await t.throwsAsync(
    stranger.consumer('ready', { group: 'strangers' }).run(() => undefined),
    refused,
  );
  const fixed = await client(t, { credentials: { token: issuer.sign({ sub: 'app', exp: 1 }) } });
  await t.throwsAsync(fixed.admin.whoami(limits), {
    code: 'UNAUTHORIZED',
    message: /the token expired at 1970/,
  });
});
