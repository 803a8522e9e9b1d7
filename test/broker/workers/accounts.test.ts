import test, { type ExecutionContext } from 'ava';
import { method } from '../../../src/broker/workers/link/link.ts';
import { followAccounts, shareAccounts } from '../../../src/broker/workers/shared/accounts.ts';
import { copyKeys, followKeys, shareKeys } from '../../../src/broker/workers/shared/keys.ts';
import { identityKeys } from '../../../src/config/identity-keys.ts';
import { accountsIn } from '../../../src/gateway/access/account-source.ts';
import { DeviceAuthenticator } from '../../../src/gateway/access/device-authenticator.ts';
import { hashPassword, sealHash } from '../../../src/gateway/access/password-hash.ts';
import type { Rights } from '../../../src/gateway/access/rights.ts';
import { SecretBox } from '../../../src/gateway/access/secret-box.ts';
import { Issuer } from '../../../src/gateway/access/subjects/issuer.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { DeviceTable } from '../../../src/store/devices/device-table.ts';
import { AccessTable } from '../../../src/store/settings/access.ts';
import { tombstoneOf, type DeviceRecord } from '../../../src/store/settings/device-record.ts';
import { audience, TestIssuer, testKey } from '../../support/issuer.ts';
import { within } from '../../support/wait.ts';
import { fakePool, linkPair } from './support.ts';

const secrets = SecretBox.parse('a'.repeat(64), 'test');
const password = Buffer.from('1234');
const ping = method<[]>('ping');

function setUser(access: AccessTable, user: string, ms = 1, administrator = false): void {
  const stamp = { ms, brokerGroup: 'g0' };
  access.apply({
    kind: 'setUser',
    user,
    sealedSecret: Buffer.from('s'),
    administrator,
    enabled: true,
    stamp,
  });
}

function device(name: string, versionMs = 1): DeviceRecord {
  const sealedHash = sealHash(secrets, name, hashPassword(password), undefined) ?? Buffer.alloc(0);
  return { name, user: 'fleet', userCreatedMs: 1, versionMs, sealedHash };
}

function tablesOf(users: readonly string[], records: readonly DeviceRecord[]) {
  const access = new AccessTable();
  for (const user of users) setUser(access, user);
  const devices = new DeviceTable(access);
  devices.merge(records);
  return { access, devices };
}

async function start(t: ExecutionContext, state: ReturnType<typeof tablesOf>) {
  const store: { state: typeof state; onApplied: (() => void) | undefined } = { state, onApplied: undefined };
  const core = { isLoaded: true, onLookup: (): void => undefined };
  const own = accountsIn({
    users: () => (core.isLoaded ? store.state.access.users : undefined),
    devices: () => store.state.devices,
    isSyncing: () => !core.isLoaded,
  });
  const findDevice: typeof own.findDevice = (name) => {
    const found = own.findDevice(name);
    core.onLookup();
    return found;
  };
  const [pool, pair] = [fakePool(), linkPair()];
  const sharing = shareAccounts(pool, store, { ...own, findDevice });
  t.teardown(() => sharing[Symbol.dispose]());
  const accounts = followAccounts(pair.core);
  const devices = new DeviceAuthenticator(systemClock, accounts, secrets, undefined);
  pair.core.link.serve(ping, () => undefined);
  t.is(accounts.users(), undefined);
  pool.start(pair);
  const applied = (): Promise<void> => {
    store.onApplied?.();
    return pair.worker.link.call(ping);
  };
  await applied();
  const logIn = async (name: string): Promise<Rights | undefined> => {
    const login = await devices.authenticate(name, password, () => false);
    return login.kind === 'done' ? login.value : undefined;
  };
  return { store, core, accounts, devices, applied, logIn };
}

test('a worker gets only the changed users, also from a snapshot', async (t) => {
  const { store, accounts, applied } = await start(t, tablesOf(['same', 'changed', 'deleted'], []));
  const same = accounts.users()?.get('same');
  setUser(store.state.access, 'early');
  await applied();
  t.deepEqual(accounts.users(), store.state.access.users);

  store.state = tablesOf(['same', 'changed', 'added'], []);
  setUser(store.state.access, 'changed', 2, true);
  await applied();
  setUser(store.state.access, 'late');
  await applied();
  t.deepEqual([...(accounts.users()?.keys() ?? [])], ['same', 'changed', 'added', 'late']);
  t.true(accounts.users()?.get('changed')?.administrator);
  t.is(accounts.users()?.get('same'), same);
});

test('a worker follows whether the accounts are loaded, which can change without a log entry', async (t) => {
  const { core, accounts, devices } = await start(t, tablesOf([], []));
  t.is(accounts.users()?.size, 0);
  core.isLoaded = false;
  await within(60_000, () => accounts.users() === undefined, 'the worker has no users');
  t.like(await devices.authenticate('a', password, () => false), { code: 'NO_LEADER' });
});

test('a worker revokes exactly the replaced and deleted devices, also after a snapshot', async (t) => {
  const names = ['kept', 'replaced', 'deleted', 'missing'];
  const kept = device('kept');
  const tables = tablesOf(['fleet'], [kept, ...names.slice(1).map((name) => device(name))]);
  const { store, devices, applied, logIn } = await start(t, tables);
  const logins = await Promise.all(names.map(logIn));
  const revoked = (): unknown => logins.map((login) => login?.isRevoked);
  const dependencies = logins[0]?.dependencies?.();
  t.deepEqual([await devices.identify('kept'), await devices.identify('other')], ['fleet/kept', undefined]);

  const replacement = device('replaced', 2);
  tables.devices.merge([replacement, tombstoneOf({ name: 'deleted', versionMs: 2 })]);
  await applied();
  t.deepEqual(revoked(), [false, true, true, false]);
  t.notDeepEqual(logins[0]?.dependencies?.(), dependencies);
  t.is(await logIn('deleted'), undefined);
  logins.push(await logIn('replaced'));

  store.state = tablesOf(['fleet'], [kept, replacement]);
  await applied();
  t.deepEqual(revoked(), [false, true, true, true, false]);
});

const races: Readonly<Record<string, (tables: ReturnType<typeof tablesOf>) => void>> = {
  'it is deleted': ({ devices }) => devices.merge([tombstoneOf({ name: 'a', versionMs: 2 })]),
  'its user is deleted and created again'({ access }) {
    access.apply({ kind: 'deleteUser', user: 'fleet', stamp: { ms: 2, brokerGroup: 'g0' } });
    setUser(access, 'fleet', 3);
  },
};

for (const [race, change] of Object.entries(races))
  test(`a device cannot log in if ${race} while the response to its lookup is in flight`, async (t) => {
    const { store, core, logIn } = await start(t, tablesOf(['fleet'], [device('a')]));
    t.not(await logIn('a'), undefined);
    core.onLookup = () => {
      change(store.state);
      store.onApplied?.();
    };
    t.is(await logIn('a'), undefined);
  });

test("workers use the core's signing keys, even while the issuer is down", async (t) => {
  const provider = await TestIssuer.start(t);
  const entry = { issuer: provider.url, audience, users: [{ claim: 'sub', value: 'a', user: 'a' }] };
  const times = { everyMs: 3_600_000, pauseMs: 0, waitMs: 60_000, timeoutMs: 60_000 };
  const issuers = identityKeys['auth.oidc'].schema
    .parse([entry])
    .map((settings) => new Issuer(systemClock, settings, undefined, times));
  t.teardown(() => issuers[0]?.[Symbol.dispose]());
  await issuers[0]?.fetched();
  const material = { texts: undefined, tls: new Map<never, never>(), issuers };
  const pool = fakePool();
  shareKeys(pool, material);
  provider.isDown = true;
  const [asking, idle] = [linkPair(1), linkPair(2)].flatMap((pair) => {
    const keys = followKeys(pair.core, copyKeys(material));
    pool.start(pair);
    return keys.issuers;
  });
  const [old] = idle?.find(provider.key.kid) ?? [];
  t.true(old?.publicKey.equals(provider.key.publicKey));
  t.is(provider.fetches.length, 1);

  provider.isDown = false;
  provider.key = testKey();
  provider.published = [provider.key];
  t.is(asking?.find(provider.key.kid), undefined);
  await asking?.fetched();
  t.is(asking?.find(provider.key.kid)?.length, 1);
  await within(60_000, () => old?.isWithdrawn === true, 'the other worker withdraws the old key');
  t.is(provider.fetches.length, 2);
  t.deepEqual(idle?.find(old?.id), []);
  await idle?.fetched();
});
