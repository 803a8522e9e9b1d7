import test, { type ExecutionContext } from 'ava';
import { defaultQuotas } from '../../../src/config/quotas.ts';
import { accountsIn } from '../../../src/gateway/access/account-source.ts';
import { DeviceAuthenticator } from '../../../src/gateway/access/device-authenticator.ts';
import { SecretBox } from '../../../src/gateway/access/secret-box.ts';
import { deleteDevices, importDevices } from '../../../src/gateway/admin/devices.ts';
import { changeAccess } from '../../../src/gateway/operations/access.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import type { AccessChange } from '../../../src/store/settings/access-codec.ts';
import { AccessTable } from '../../../src/store/settings/access.ts';
import { tombstoneOf } from '../../../src/store/settings/device-record.ts';
import { DeviceTable, tombstonesPerBucket } from '../../../src/store/devices/device-table.ts';
import { partOf } from '../../../src/store/settings/record-sums.ts';
import type { ReplicatedState } from '../../../src/store/state.ts';
import { copyThroughImage, dumpState } from '../../store/state-dump.ts';
import { World } from '../../store/support.ts';
import { BrokerGroups } from './broker-groups.ts';
import { within } from './harness.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';
import type { Outcome } from '../../../src/errors/outcome.ts';
import type { ClusterAdmin } from '../../../src/gateway/admin/cluster-admin.ts';

const [oldKey, newKey] = ['a'.repeat(64), 'b'.repeat(64)];
const secrets = SecretBox.parse(oldKey, 'test');
const user = 'fleet';
const createUser = {
  kind: 'setUser',
  user,
  sealedSecret: Buffer.from('s'),
  administrator: false,
  enabled: true,
} as const;
const limits = () => within(120_000);

async function start(t: ExecutionContext, ...names: string[]) {
  const groups = await BrokerGroups.open(t, ...names);
  const { router } = groups.gateway(t);
  const change = (wanted: AccessChange) => groups.complete(router.call(changeAccess, wanted, limits()));
  await change(createUser);
  return {
    groups,
    change,
    put: (devices: string[], password = '1234', box = secrets) =>
      groups.complete(
        importDevices(
          router,
          box,
          { user, devices: devices.map((name) => ({ name, password })), dryRun: false },
          limits(),
        ),
      ),
    remove: (name: string) => groups.complete(deleteDevices(router, { user, names: [name] }, limits())),
  };
}

async function logsIn(
  state: ReplicatedState,
  name: string,
  password = '1234',
  box = secrets,
): Promise<boolean> {
  const source = accountsIn({
    users: () => state.access.users,
    devices: () => state.devices,
    isSyncing: () => false,
  });
  return (
    (
      await new DeviceAuthenticator(systemClock, source, box, undefined).authenticate(
        name,
        Buffer.from(password),
        () => false,
      )
    ).kind === 'done'
  );
}

test('devices survive a checkpoint and a state image, and do not change what NameServers poll', async (t) => {
  const { groups, put, remove } = await start(t, 'g0');
  const world = groups.world('g0');
  const { digest } = world.store.state.access;
  await put(['a', 'b']);
  await remove('b');
  await world.store.checkpoint(world.store.appliedIndex);
  for (const state of [copyThroughImage(world.store), (await world.reopened()).state]) {
    t.is(dumpState(state), dumpState(world.store.state));
    t.deepEqual(
      [await logsIn(state, 'a'), await logsIn(state, 'b'), state.access.digest],
      [true, false, digest],
    );
  }
});

test('a returning and a joining broker group catch up, and neither restores a deleted device', async (t) => {
  const { groups: old, put, remove } = await start(t, 'g0', 'g1');
  await put(['replaced', 'deleted']);
  t.true(await logsIn(old.world('g1').store.state, 'deleted'));
  old.setLeader('g0', false);
  old.world('g1').nowMs -= 3_600_000;
  await put(['replaced'], 'new');
  await remove('deleted');
  for (const batch of 'abc') await put(Array.from({ length: 800 }, (_, at) => `${batch}${at}`));
  const groups = await old.with(t, 'g2');
  for (const name of ['g1', 'g2', 'g0']) await groups.catchUp(t, name);
  for (const {
    store: { state },
    leader,
  } of groups.worlds.values()) {
    t.deepEqual(
      [await logsIn(state, 'replaced', 'new'), await logsIn(state, 'deleted'), state.devices.count],
      [true, false, 2401],
    );
    t.deepEqual(leader.devices.sums, groups.world('g1').leader.devices.sums);
  }
});

test("a deleted user's devices are removed, except for those that were imported again", async (t) => {
  const { groups, put, change } = await start(t, 'g0', 'g1');
  await put(['a', 'b']);
  await change({ kind: 'deleteUser', user });
  await change(createUser);
  t.false(await logsIn(groups.world('g0').store.state, 'a'));
  t.like(await put(['b']), { value: { added: 1 } });
  for (const [name, { store }] of groups.worlds) {
    await groups.catchUp(t, name);
    t.deepEqual([store.state.devices.count, await logsIn(store.state, 'b')], [1, true]);
  }
});

test('importing a device again encrypts it with a new key', async (t) => {
  const { groups, put } = await start(t, 'g0');
  await put(['a', 'b']);
  t.like(await put(['a'], '1234', SecretBox.parse(`${newKey} ${oldKey}`, 'test')), {
    value: { replaced: 1 },
  });
  const [{ state }, rotated] = [groups.world('g0').store, SecretBox.parse(newKey, 'test')];
  t.deepEqual(
    [await logsIn(state, 'a', '1234', rotated), await logsIn(state, 'b', '1234', rotated)],
    [true, false],
  );
});

test('a new broker group does not report a wrong password for a device that it may not have fetched yet', async (t) => {
  const access = new AccessTable();
  const source = accountsIn({
    users: () => access.users,
    devices: () => new DeviceTable(access),
    isSyncing: () => true,
  });
  t.like(
    await new DeviceAuthenticator(systemClock, source, secrets, undefined).authenticate(
      'a',
      Buffer.of(1),
      () => false,
    ),
    {
      code: 'NO_LEADER',
    },
  );
});

test('a storm of wrong passwords or unknown names does not delay the other devices of a user', async (t) => {
  const { groups, put } = await start(t, 'g0');
  await put(['wrong', 'right']);
  const { state } = groups.world('g0').store;
  const source = accountsIn({
    users: () => state.access.users,
    devices: () => state.devices,
    isSyncing: () => false,
  });
  const devices = new DeviceAuthenticator(systemClock, source, secrets, undefined);
  const finished: string[] = [];
  const logIn = async (name: string): Promise<void> => {
    await devices.authenticate(name, Buffer.from(name === 'right' ? '1234' : 'x'), () => false);
    finished.push(name);
  };
  await logIn('wrong');
  await Promise.all([...Array.from({ length: 20 }, () => ['wrong', 'unknown']).flat(), 'right'].map(logIn));
  t.true(finished.indexOf('right') < 6, finished.join());
});

test('the gateway refuses invalid devices', async (t) => {
  const { put } = await start(t, 'g0');
  for (const names of [['a', 'a'], ['a\n'], Array.from({ length: 1001 }, (_, at) => `${at}`)])
    t.like(await put(names), { code: 'INVALID_ARGUMENT' });
});

test('a broker group without data format 7 gets neither devices nor the mqtt rules of a user with wildcards', async (t) => {
  const { groups: old, put, change } = await start(t, 'g0');
  await put(['a']);
  const rule = { effect: 'allow', resource: 'mqtt', match: 'prefix', name: '', actions: ['pub'] } as const;
  await change({ kind: 'setRule', user, rule });
  await change({ kind: 'setRule', user, rule: { ...rule, effect: 'deny', name: '+/keys/' } });
  const groups = await old.with(t, 'g1');
  const joining = groups.world('g1');
  const { devices, access } = joining.store.state;
  joining.format = dataFormats.sessions;
  const gateway = new Gateway({ backend: groups.gateway(t).router, local: { secrets } });
  const caller = gateway.authenticate(undefined, { protocol: 'native', address: '127.0.0.1:1' });
  if (caller.kind !== 'done') throw new Error(caller.message);
  const unaudited = { action: 'acl.set', kind: 'user', name: user, isExempt: true } as const;
  const attempts: ((admin: ClusterAdmin) => Promise<Outcome<unknown>>)[] = [
    (admin) => admin.changeAccess({ kind: 'setRule', user, rule }, limits()),
    (admin) =>
      admin.changeAccess({ kind: 'setRule', user: 'other', rule: { ...rule, name: '+/' } }, limits()),
    (admin) =>
      admin.importDevices({ user, devices: [{ name: 'b', password: 'x' }], dryRun: false }, limits()),
  ];
  const outcomes = Promise.all(
    attempts.map((attempt) => caller.value.change.cluster(unaudited, limits(), attempt)),
  );
  for (const outcome of await groups.complete(outcomes)) t.like(outcome, { code: 'CHANGE_PENDING' });
  for (const [format, counts] of [
    [dataFormats.sessions, [0, 0]],
    [dataFormats.devices, [1, 2]],
  ] as const) {
    joining.format = format;
    await groups.catchUp(t, 'g1');
    t.deepEqual([devices.count, access.users.get(user)?.rules.length], [...counts]);
  }
});

test('the leader refuses a device beyond the limit or before data format 7', async (t) => {
  await using world = await World.open({ quotas: { ...defaultQuotas, devices: 1 } });
  await world.request((reply) => world.leader.access.change(createUser, reply));
  const userCreatedMs = world.store.state.access.records.get(user)?.stamp.ms ?? 0;
  const put = (name: string) =>
    world.request((reply) =>
      world.leader.devices.change(
        [{ name, user, userCreatedMs, versionMs: 0, sealedHash: Buffer.of(1) }],
        reply,
      ),
    );
  t.like(
    [await put('a'), await put('b'), await put('a')],
    [{ kind: 'done' }, { code: 'LIMIT_EXCEEDED', limit: 'limits.devices' }, { kind: 'done' }],
  );
  t.deepEqual(world.leader.quotas.ratios('devices'), [['', 1]]);
  world.format = dataFormats.sessions;
  t.like(await put('a'), { code: 'CHANGE_PENDING' });
});

test('a hash bucket keeps only its newest tombstones', (t) => {
  const names: string[] = [];
  for (let at = 0; names.length <= tombstonesPerBucket; at++) if (partOf(`${at}`) === 0) names.push(`${at}`);
  const table = new DeviceTable(new AccessTable());
  table.merge(names.map((name, at) => tombstoneOf({ name, versionMs: names.length - at })));
  t.deepEqual(
    names.filter((name) => table.stored(name) === undefined),
    names.slice(-1),
  );
});
