import test from 'ava';
import { Memory } from '../../src/dashboard/read/memory.ts';
import { refused } from '../../src/errors/outcome.ts';
import { UserAuthenticator } from '../../src/gateway/access/authenticator.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { keys } from '../gateway/access/support.ts';
import { startGateway, testSecrets } from '../gateway/harness.ts';
import type { FakeBackend } from '../support/fake-backend.ts';
import { startDashboard } from './support.ts';

test('the cache keeps 100 responses and evicts the oldest one', (t) => {
  const memory = new Memory<number>();
  for (let at = 0; at < 100; at++) memory.note(`${at}`, at, at);
  memory.note('0', 7, 100);
  memory.note('new', 1, 101);
  t.deepEqual(
    [memory.of('0'), memory.of('1')?.value, memory.of('2')?.value],
    [{ value: 7, atMs: 100 }, undefined, 2],
  );
});

test('consumer group data cached for one visitor is not shown to others', async (t) => {
  const secretKey = 'k'.repeat(32);
  const authenticatorOf = ({ access }: FakeBackend): UserAuthenticator =>
    new UserAuthenticator({
      clock: systemClock,
      administrator: keys('root', secretKey),
      users: () => access.users,
      secrets: testSecrets,
      clockSkewMs: 60_000,
    });
  await using gateway = await startGateway({}, authenticatorOf);
  const { backend } = gateway;
  const sealedSecret = testSecrets.seal('bob', Buffer.from(secretKey));
  backend.access.apply({ kind: 'setUser', user: 'bob', sealedSecret, administrator: true, enabled: true });
  await using pages = await startDashboard(gateway, { gate: authenticatorOf(backend) });
  const logIn = async (accessKey: string): Promise<() => Promise<string>> => {
    const entered = await pages.post('/login', { accessKey, secretKey });
    const cookie = entered.headers.get('set-cookie')?.split(';')[0] ?? '';
    return async () => (await pages.get('/groups/billing', { cookie })).text();
  };
  const [root, bob] = [await logIn('root'), await logIn('bob')];
  t.regex(await root(), /0<\/strong> messages,/);
  backend.describeGroup = () => Promise.resolve(refused('NO_LEADER', 'no leader'));
  t.regex(await root(), /Last known state,/);
  t.notRegex(await bob(), /Last known state,/);
});
