import test from 'ava';
import { refused } from '../../../src/errors/outcome.ts';
import { RightsWatcher } from '../../../src/gateway/access/rights-watcher.ts';
import { allRights } from '../../../src/gateway/access/rights.ts';
import { ClassicUsage } from '../../../src/gateway/classic/classic-usage.ts';
import { ClientReporter, type ClientPeer } from '../../../src/gateway/classic/client-reporter.ts';
import { ClientRegistry, registryLimits } from '../../../src/gateway/clients/client-registry.ts';
import { SessionTable } from '../../../src/gateway/clients/sessions.ts';
import { clientKey } from '../../../src/model/identity/client-key.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { leaseLimits } from '../../../src/store/consumers/lease-limits.ts';
import { ClientLiveness } from '../../../src/store/leader/leases/clients.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { within } from '../../support/wait.ts';
import { configuredQuotas } from '../../support/configured-quotas.ts';

const bob = clientKey('bob', 'app');
const ann = (id: number): string => clientKey('ann', String(id));

test("a user with too many client ids does not evict another user's session", (t) => {
  const table = new SessionTable(new FakeClock());
  table.touch(bob);
  for (let id = 0; id <= 100_000; id += 1) table.touch(ann(id));
  t.deepEqual(
    [bob, ann(0), ann(100_000)].map((key) => table.knows(key)),
    [true, false, true],
  );
  t.is(table.size, 100_000);
});

test("a user with too many client ids does not stop the renewal of another user's leases", (t) => {
  const clients = new ClientLiveness(0);
  for (let id = 0; id < leaseLimits.clients; id += 1) clients.recordActivity(ann(id), 0);
  clients.recordActivity(bob, 0);
  t.deepEqual(
    [bob, ann(199_999), ann(200_000)].map((key) => clients.isAlive(key, 1)),
    [true, true, false],
  );
  const laterMs = 3_600_000;
  for (const id of clients.ids()) clients.prune(id, laterMs);
  clients.recordActivity(ann(200_000), laterMs);
  t.true(clients.isAlive(ann(200_000), laterMs));
});

test("a user with too many holdings does not prevent the release of another user's", async (t) => {
  const watcher = new RightsWatcher(systemClock, (error) => t.fail(String(error)));
  const greedy = { ...allRights, user: 'ann', isRevoked: false };
  const other = { ...greedy, user: 'bob' };
  const released = new Set<string>();
  const hold = (key: string, rights: typeof greedy): void =>
    watcher.hold(key, rights, {
      forMs: 600_000,
      authorize: () => refused('FORBIDDEN', 'revoked'),
      release: () => void released.add(key),
    });
  hold(ann(0), greedy);
  for (let id = 0; id < 125_000; id += 1) hold(ann(id), greedy);
  hold(bob, other);
  greedy.isRevoked = other.isRevoked = true;
  await within(60_000, () => released.size > 0, 'the holdings are released');
  t.true(released.has(bob));
  t.is(released.size, 100_001);
});

test("a user with too many clients and topics does not hide another user's client", (t) => {
  const registry = new ClientRegistry(new FakeClock());
  const open = (user: string) =>
    registry.open(
      { ...allRights, user },
      { id: 'app', protocol: 'grpc', library: '', version: '', address: '' },
    );
  const clients = Array.from({ length: registryLimits.records }, () => open('ann'));
  for (const client of clients) for (const topic of 'abcdefg') client.produces(topic);
  open('bob').produces('a');
  clients[0]?.close();
  open('ann').produces('b');
  const { records, isTruncated } = registry.list();
  t.true(isTruncated);
  t.like(records.slice(-2), [
    { user: 'bob', produces: ['a'] },
    { user: 'ann', produces: ['b'] },
  ]);
});

const newPeer = (): ClientPeer => ({
  rebalance: () => undefined,
  check: () => undefined,
  call: () => Promise.resolve(null),
});

test("each broker admits only its part of a user's share of the classic connections", async (t) => {
  const brokers = Array.from({ length: 3 }, (_, at) => ({ name: `b${at}`, address: '', live: true }));
  const quotas = configuredQuotas('limits.classicConnectionsPerUser=3000');
  const reporter = new ClientReporter(new FakeBackend(brokers), 'g0', (error) => t.fail(String(error)), {
    quotas,
    usage: new ClassicUsage(),
  });
  // Admission does not involve the leader, so the reporter does not need to report.
  reporter.close();
  const client = {
    clientId: 'app',
    address: '',
    language: '',
    version: 0,
    producerGroups: [],
    consumers: [],
  };
  const register = async (user: string, peer = newPeer()): Promise<string | undefined> =>
    (await reporter.register(peer, client, { ...allRights, user }))?.code;
  const first = newPeer();
  await Promise.all([register('ann', first), ...Array.from({ length: 999 }, () => register('ann'))]);
  t.is(await register('ann'), 'LIMIT_EXCEEDED');
  t.is(await register('ann', first), undefined);
  t.is(await register('bob'), undefined);
  reporter.remove(first);
  t.is(await register('ann'), undefined);
});
