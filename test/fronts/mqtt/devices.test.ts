import { pbkdf2Sync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { IConnectPacket } from 'mqtt-packet';
import { connect } from '../../../src/client/index.ts';
import { flotilla as cli } from '../../cli/flotilla.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { root, sharedBroker, type TestBroker } from '../broker.ts';
import { RawClient } from './raw-client.ts';

const [wrongPassword, notAuthorized, quotaExceeded] = [0x86, 0x87, 0x97];
const persistent = { clean: false, properties: { sessionExpiryInterval: 600 } };
const sessionsPerUser = 6;
const broker = sharedBroker({
  hasUsers: true,
  mqtt: true,
  sets: [`limits.sessionsPerUser=${sessionsPerUser}`],
});
const rule = {
  effect: 'allow',
  resource: 'mqtt',
  match: 'exact',
  name: 'sp/+/${user}',
  actions: ['pub', 'sub'],
} as const;

/** Creates a user, and devices with the password 1234. */
async function fleet(user: string, ...names: string[]): Promise<TestBroker['flotilla']['admin']> {
  const { admin } = (await broker()).flotilla;
  await admin.users.set({ name: user, secretKey: root.secretKey });
  await admin.users.setRule(user, rule);
  await admin.users.importDevices(
    user,
    names.map((name) => ({ name, password: '1234' })),
  );
  return admin;
}

async function logIn(
  t: ExecutionContext,
  username: string,
  code = 0,
  fields: Partial<IConnectPacket> = {},
): Promise<RawClient> {
  const client = new RawClient(t, (await broker()).mqttAddress);
  t.is(
    (await client.connect({ username, password: Buffer.from('1234'), ...fields })).reasonCode,
    code,
    username,
  );
  return client;
}

async function mayPublish(client: RawClient, topic: string): Promise<boolean> {
  client.send({ cmd: 'publish', topic, payload: 'x', qos: 1, messageId: 1, dup: false, retain: false });
  return ((await client.next('puback')).reasonCode ?? 0) < 0x80;
}

async function run(t: ExecutionContext, args: string[], input = ''): ReturnType<typeof cli> {
  const keyFile = join(tempDir(t), 'root.key');
  writeFileSync(keyFile, `root:${root.secretKey}`, { mode: 0o600 });
  return cli(
    args,
    { FLOTILLA_NAMESRV: (await broker()).clientAddress, FLOTILLA_CREDENTIALS_FILE: keyFile },
    input,
  );
}

test('the CLI imports a Mosquitto password file, and lists, prunes and deletes its devices', async (t) => {
  const { users } = await fleet('cli', 'surplus');
  // `mosquitto_passwd` 2.0.11 wrote the first two hashes.
  const file = `old:$6$6ePvmByvVAnswMhU$bCGze3VDN7wk1OnwW2DC8y0UJYP2Vwn6OmnhR9NF1LSMaz0knUswW2dfH5UmjN7fSEfsKNeaQp8FxmGUu45+8A==
a4:cf:12:$7$101$MZQV1hiwU/IKEzPC$Zr6zDLa/J+VSczVWu1wd5QfTmc9ip02aI/vAJrQVLYDulr2ENdRCodhu3mTS9yM0ugc5OHPEF4K8D4m4uV5r0g==
slow:$7$5000$${btoa('salt')}$${pbkdf2Sync('1234', 'salt', 5000, 64, 'sha512').toString('base64')}
tür@site:1234`;
  const command = ['device', 'import', 'cli', '-', '--prune'];
  const result = { code: 0, stdout: '4 added, 0 replaced, 0 unchanged, 1 deleted\n' };
  t.like(await run(t, [...command, '--dry-run'], file), result);
  t.regex((await run(t, command, file)).stderr, /pass --yes to delete 1 device/);
  const tokens = `a:${'a1'.repeat(32)}\nb:1234`;
  t.regex((await run(t, [...command, '--yes'], tokens)).stderr, /line 1: .*unsupported hash.*--plaintext/);
  t.regex((await run(t, [...command, '--dry-run', '--plaintext'], tokens)).stdout, /^2 added/);
  t.deepEqual(await users.listDevices('cli'), [{ name: 'surplus', user: 'cli' }]);
  t.like(await run(t, [...command, '--yes'], file), result);
  for (const name of ['old', 'a4:cf:12', 'slow', 'tür@site']) {
    await logIn(t, name, wrongPassword, { password: Buffer.from('12345') });
    t.true(await mayPublish(await logIn(t, name), `sp/7/${name}`));
  }
  const deleted = await run(t, ['device', 'delete', 'cli', 'old', 'typo', '--yes']);
  t.is(deleted.stdout, '1 deleted\n');
  t.regex(deleted.stderr, /1 device did not exist/);
  t.like(await run(t, ['device', 'ls', 'cli', '-o', 'name']), { stdout: 'a4:cf:12\nslow\ntür@site\n' });
});

test('the CLI finds the devices whose password is a placeholder', async (t) => {
  const { users } = await fleet('exported', 'sound');
  const find = ['device', 'ls', 'exported', '--placeholder-passwords', '-o', 'name'];
  t.like(await run(t, find), { code: 0, stdout: '' });
  await users.importDevices('exported', [
    { name: 'mysql', password: '\\N' },
    { name: 'sqlite', password: 'NULL' },
  ]);
  t.like(await run(t, find), { code: 0, stdout: 'mysql\nsqlite\n' });
});

test("a device has only its user's mqtt rules, even if the user is an administrator (S60)", async (t) => {
  const { users } = await fleet('boss');
  await users.set({ name: 'boss', administrator: true });
  const password = 'long-enough-for-a-secret-key';
  await users.importDevices('boss', [{ name: 'boss', password }]);
  const device = await logIn(t, 'boss', 0, { password: Buffer.from(password) });
  t.deepEqual([await mayPublish(device, 'sp/1/boss'), await mayPublish(device, 'sp/1/other')], [true, false]);
  await users.setRule('boss', { ...rule, effect: 'deny', name: '+/1/#' });
  t.false(await mayPublish(device, 'sp/1/boss'));
  t.like((await users.list()).find(({ name }) => name === 'boss')?.rules, [rule, { name: '+/1/#' }]);
  const credentials = { accessKey: 'boss', secretKey: password };
  await using signed = await connect({ addresses: (await broker()).clientAddress, credentials, wait: false });
  await t.throwsAsync(signed.admin.users.list(), { code: 'UNAUTHORIZED' });
});

test("devices cannot take each other's sessions, and share their user's quota", async (t) => {
  await fleet('quota', 'q1', 'q2');
  await logIn(t, 'q1', 0, { clientId: 'q' });
  await logIn(t, 'q2', notAuthorized, { clientId: 'q' });
  for (let count = 1; count < sessionsPerUser; count++) await logIn(t, 'q1');
  await logIn(t, 'q2', quotaExceeded);
});

test('replacing or deleting a device closes only its own connections', async (t) => {
  const { users, mqtt } = await fleet('change', 'kept', 'replaced', 'deleted');
  const open = (clientId: string): Promise<RawClient> => logIn(t, clientId, 0, { clientId, ...persistent });
  const [kept, replaced, deleted] = await Promise.all([open('kept'), open('replaced'), open('deleted')]);
  await users.set({ name: 'change', secretKey: 'another-secret-of-enough-characters' });
  await users.evict('change');
  const devices = [
    { name: 'kept', password: '1234' },
    { name: 'replaced', password: 'new' },
  ];
  t.deepEqual(await users.importDevices('change', devices), { added: 0, replaced: 1, unchanged: 1 });
  t.is(await users.deleteDevices('change', ['deleted']), 1);
  for (const client of [replaced, deleted]) t.like(await client.closed(), [{ reasonCode: notAuthorized }]);
  t.true(await mayPublish(kept, 'sp/1/kept'));
  t.like(await mqtt.session('replaced'), { user: 'change/replaced' });
  t.is(await mqtt.session('deleted'), undefined);
  t.regex((await mqtt.lastEvents('deleted')).lastDisconnect?.detail ?? '', /device/);
  for (const name of ['replaced', 'deleted']) await logIn(t, name, wrongPassword);
  await logIn(t, 'replaced', 0, { password: Buffer.from('new') });
});

test('a device that has been idle for a while is closed when it is replaced or its user is disabled', async (t) => {
  const { users } = await fleet('idle', 'i1', 'i2', 'i3');
  const [first, second, third] = [await logIn(t, 'i1'), await logIn(t, 'i2'), await logIn(t, 'i3')];
  // Each close proves that the broker has checked the remaining devices.
  await users.importDevices('idle', [{ name: 'i1', password: 'new' }]);
  t.like(await first.closed(), [{ reasonCode: notAuthorized }]);
  await users.importDevices('idle', [{ name: 'i2', password: 'new' }]);
  t.like(await second.closed(), [{ reasonCode: notAuthorized }]);
  await users.set({ name: 'idle', enabled: false });
  t.like(await third.closed(), [{ reasonCode: notAuthorized }]);
});

test('disabling a user locks out its devices, and deleting it deletes them with their sessions', async (t) => {
  const { users, mqtt } = await fleet('gone', 'g1');
  const first = await logIn(t, 'g1');
  await users.set({ name: 'gone', enabled: false });
  t.like(await first.closed(), [{ reasonCode: notAuthorized }]);
  await logIn(t, 'g1', wrongPassword);
  await users.set({ name: 'gone', enabled: true });
  const second = await logIn(t, 'g1', 0, { clientId: 'g1', ...persistent });
  await users.delete('gone');
  await fleet('gone');
  await logIn(t, 'g1', wrongPassword);
  t.like(await second.closed(), [{ reasonCode: notAuthorized }]);
  t.deepEqual(await users.listDevices('gone'), []);
  t.is(await mqtt.session('g1'), undefined);
});

test('an import reports whether it was refused or partly stored', async (t) => {
  await fleet('first', 'taken');
  const { users } = await fleet('second');
  const taken = { name: 'taken', password: 'x' };
  await t.throwsAsync(users.importDevices('second', [taken]), {
    code: 'INVALID_ARGUMENT',
    message: /user first/,
  });
  await t.throwsAsync(users.deleteDevices('second', ['taken']), { code: 'INVALID_ARGUMENT' });
  await t.throwsAsync(users.importDevices('missing', [taken]), { code: 'USER_NOT_FOUND' });
  const many = Array.from({ length: 3000 }, (_, at) => ({ name: `many-${at}`, password: 'x' }));
  await t.throwsAsync(users.importDevices('second', [...many, { name: 'no password' }]), {
    code: 'INVALID_ARGUMENT',
  });
  t.deepEqual(await users.listDevices('second'), []);
  await t.throwsAsync(users.importDevices('second', [...many, taken], { timeoutMs: 120_000 }), {
    code: 'OUTCOME_UNKNOWN',
    message: /after 3000 devices/,
  });
  t.is((await users.listDevices('second')).length, many.length);
});
