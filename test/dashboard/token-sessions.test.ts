import test, { type ExecutionContext } from 'ava';
import { eventually, within } from '../support/wait.ts';
import { authorize, logIn, shared, startSignOn, Visitor, type SignOn } from './visitor.ts';

const tokenSeconds = 600;
/** The lifetime of a token, and the allowed clock skew. */
const lapseSeconds = tokenSeconds + 61;

/** Tests advance the wall clock of the provider and the broker, so that they never race with an expiry. */
let skippedMs = 0;
const skip = (seconds: number): void => void (skippedMs += 1000 * seconds);

const startOnce = shared((scope) => {
  const { now } = Date;
  Date.now = () => now() + skippedMs;
  scope.teardown(() => void (Date.now = now));
  return startSignOn(scope, { tokenSeconds });
});

async function start(): Promise<SignOn & { refreshes: () => number }> {
  const world = await startOnce();
  const { provider, broker } = world;
  provider.accounts.set('alice', { email: 'alice@example.com', groups: ['mq-admins'] });
  await broker.flotilla.admin.users.set({ name: 'readers', secretKey: 'a-secret-that-nobody-uses' });
  provider.grants.length = 0;
  return { ...world, refreshes: () => provider.grants.filter((grant) => grant === 'refresh_token').length };
}

/** Opens a live page, and returns a function that returns the events so far. */
async function watch(t: ExecutionContext, visitor: Visitor, path: string): Promise<() => string> {
  const stream = await visitor.open(path, { accept: 'text/event-stream' });
  t.teardown(() => stream.destroy());
  let events = '';
  stream.on('data', (chunk) => (events += String(chunk))).on('error', () => undefined);
  await within(60_000, () => events.includes('event: page'), 'the first update');
  return () => events;
}

async function endOf(visitor: Visitor): Promise<string> {
  return (await visitor.get((await visitor.get('/topics')).next)).words;
}

test.serial('concurrent requests share one refresh, and the cluster receives the new token', async (t) => {
  const { refreshes, ...world } = await start();
  const { visitor } = await logIn(world, 'alice');
  const send = async (): Promise<number> =>
    (await visitor.post('/messages/send', { topic: 'ready', body: 'x' })).status;
  t.is(await send(), 200);
  t.is(refreshes(), 0);
  skip(lapseSeconds);
  const names = await Promise.all(Array.from({ length: 5 }, () => visitor.name()));
  t.deepEqual(new Set(names), new Set(['alice@example.com (operators)']));
  t.is(refreshes(), 1);
  t.is(await send(), 200);
  t.is((await visitor.post('/topics', { name: 'orders' })).next, '/topics/orders');
});

test.serial(
  'a live page refreshes its token before the expiry, and ends when the refresh is refused',
  async (t) => {
    const { refreshes, ...world } = await start();
    const { visitor } = await logIn(world, 'alice');
    const events = await watch(t, visitor, '/topics');
    skip(tokenSeconds - 59);
    await within(60_000, () => refreshes() === 1, 'the refresh');
    skip(180);
    await world.broker.flotilla.admin.createTopic({ name: 'refunds' });
    await within(60_000, () => events().includes('refunds'), 'an update after the first token has expired');
    world.provider.accounts.delete('alice');
    skip(tokenSeconds - 200);
    await within(60_000, () => events().includes('event: leave'), 'the end of the stream');
    t.regex(await endOf(visitor), /no longer logged in: the provider refused the login \(invalid_grant/);
    t.regex(world.broker.failedLogins(), /"user":"operators".*invalid_grant/);
  },
);

test.serial(
  'a session outlasts an outage of the provider, but gives no access while its token is expired',
  async (t) => {
    const world = await start();
    const { visitor } = await logIn(world, 'alice');
    world.provider.isDown = true;
    skip(tokenSeconds - 59);
    t.not(await visitor.name(), '');
    skip(lapseSeconds);
    t.regex(await endOf(visitor), /no longer logged in: cannot use the provider/);
    world.provider.isDown = false;
    await eventually(60_000, async () => (await visitor.name()) !== '', 'the session continues');
  },
);

test.serial(
  'a session ends for good when its user is disabled or deleted, or its subject is refused',
  async (t) => {
    const world = await start();
    const { users } = world.broker.flotilla.admin;
    const { visitor: alice } = await logIn(world, 'alice');
    await users.set({ name: 'operators', enabled: false });
    await users.set({ name: 'operators', enabled: true });
    t.regex(await endOf(alice), /user operators was disabled or deleted/);

    const { visitor: bob } = await logIn(world, 'bob');
    const rule = {
      effect: 'deny',
      resource: 'subject',
      match: 'exact',
      name: 'bob@example.com',
      actions: [],
    } as const;
    await users.setRule('readers', rule);
    t.regex(await endOf(bob), /a deny rule of user readers refuses this subject/);
    await users.deleteRule('readers', rule);
    t.is(await bob.name(), '');

    const { visitor: again } = await logIn(world, 'bob');
    await users.delete('readers');
    t.regex(await endOf(again), /user readers was disabled or deleted/);
  },
);

test.serial(
  'a session ends when its token cannot be refreshed or maps differently, and a login expires',
  async (t) => {
    const world = await start();
    const { provider, origin } = world;
    const [{ visitor: alice }, { visitor: bob }] = [await logIn(world, 'alice'), await logIn(world, 'bob')];
    provider.issuesRefreshTokens = false;
    const { visitor: brief } = await logIn(world, 'alice');
    const slow = new Visitor(origin);
    const callback = await authorize(slow, provider, 'alice');
    provider.accounts.get('alice')?.groups.pop();
    provider.accounts.get('bob')?.groups.push('mq-admins');
    skip(16 * 60);
    t.regex(await endOf(alice), /no entry of the issuer's users/);
    t.regex(await endOf(bob), /maps to another user/);
    t.regex(await endOf(brief), /the token expired/);
    t.regex((await slow.get(callback)).words, /took more than 15 minutes/);
  },
);
