/** What a NameServer and two broker groups record. All servers run in this process. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { pino } from 'pino';
import { Broker } from '../../../src/broker/broker.ts';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { getRoute } from '../../../src/classic-client/requests/routes.ts';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { readAuditLog } from '../../../src/client/admin/audit.ts';
import { connect, type Flotilla } from '../../../src/client/index.ts';
import { resolveBrokerConfig } from '../../../src/config/broker-config.ts';
import { resolveNamesrvConfig } from '../../../src/config/namesrv-config.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { NameServer } from '../../../src/namesrv/name-server.ts';
import { plainDialer, signingDialer } from '../../../src/net/dialer.ts';
import { repoRoot } from '../../../src/proto/loader.ts';
import { wordsOf } from '../../dashboard/support.ts';
import { ScaledClock } from '../../support/scaled-clock.ts';
import { within } from '../../support/wait.ts';
import { keys } from '../access/support.ts';

const root = { accessKey: 'root', secretKey: 'secret-of-the-root-user' };
const wrong = { accessKey: 'root', secretKey: 'a-mistyped-secret-of-root' };
const patient = { timeoutMs: 60_000 };

/** @param groups the names of the brokers of `g0` and `g1` */
async function start(t: ExecutionContext, groups: readonly (readonly string[])[], fixture?: string) {
  t.timeout(180_000);
  const dir = mkdtempSync(join(tmpdir(), 'flotilla-audit-'));
  const servers = new Map<string, Broker | NameServer>();
  const held = new HeldPorts();
  t.teardown(async () => {
    await Promise.all([...servers.values()].map((server) => server.close()));
    await held[Symbol.asyncDispose]();
    rmSync(dir, { recursive: true, force: true });
  });
  if (fixture !== undefined)
    execFileSync('tar', ['-xzf', join(repoRoot, 'test/cluster/fixtures', fixture), '-C', dir]);
  writeFileSync(join(dir, 'admin.key'), `${root.accessKey}:${root.secretKey}`);
  writeFileSync(join(dir, 'secrets.key'), '01'.repeat(32));
  const auth = [
    'auth.enabled=true',
    `auth.adminFile=${dir}/admin.key`,
    `auth.secretsKeyFile=${dir}/secrets.key`,
  ];
  const lines: string[] = [];
  const namesrvClock = new ScaledClock();
  const logger = pino({}, { write: (line: string) => void lines.push(line) });
  const ports = new Map<string, readonly [number, number]>();
  for (const name of ['namesrv', ...groups.flat()]) ports.set(name, [await held.hold(), await held.hold()]);
  const address = (name: string, at = 0): string => `127.0.0.1:${ports.get(name)?.[at]}`;
  const run = async (name: string): Promise<void> => {
    await held.release([...(ports.get(name) ?? [])]);
    const at = groups.findIndex((names) => names.includes(name));
    const sets = [...auth, 'cluster=local', `listen=${address(name)}`];
    if (at < 0) {
      const config = resolveNamesrvConfig({ env: {}, sets: [...sets, `adminListen=${address(name, 1)}`] });
      return void servers.set(name, await NameServer.start(config, logger, { gatewayClock: namesrvClock }));
    }
    const members = groups[at]?.map((one) => `${one}=${address(one, 1)},${address(one)}`);
    const config = resolveBrokerConfig({
      env: {},
      flags: { group: `g${at}`, name, dataDir: join(dir, name), members, namesrv: [address('namesrv')] },
      sets: [
        ...sets,
        `peerListen=${address(name, 1)}`,
        'commitLog.segmentBytes=1MiB',
        'commitLog.disk.ballastBytes=1MiB',
      ],
    });
    return void servers.set(name, await Broker.start(config, logger));
  };
  await run('namesrv');
  await Promise.all(groups.flat().map(run));
  const { admin } = await connectTo(t, address('namesrv'));
  const leaders = (count: number, format = 0): Promise<void> =>
    within(
      60_000,
      async () => {
        const all = (await admin.cluster(patient)).groups;
        return (
          all.filter((group) => group.leader !== undefined && (group.format ?? 0) >= format).length === count
        );
      },
      `${count} broker groups have a leader`,
    );
  await leaders(2, fixture === undefined ? dataFormats.audit : 0);
  const stop = async (...names: string[]): Promise<void> => {
    for (const name of names) await servers.get(name)?.close();
  };
  /** Lists the records that the broker groups with a leader store, oldest first. */
  const stored = async (action: string): Promise<readonly string[]> => {
    const { records } = await admin.auditLog({ action }, { ...patient, onMissing: () => undefined });
    return records.map(({ resource, outcome }) => `${resource} ${outcome}`).toReversed();
  };
  return { admin, address, lines, run, stop, leaders, stored, namesrvClock };
}

async function connectTo(t: ExecutionContext, addresses: string): Promise<Flotilla> {
  const flotilla = await connect({ addresses, credentials: root });
  t.teardown(() => flotilla.close());
  return flotilla;
}

function logIn(origin: string, form: Record<string, string>): Promise<Response> {
  const body = new URLSearchParams(form);
  return fetch(`${origin}/login`, { method: 'POST', body, headers: { origin }, redirect: 'manual' });
}

test.serial(
  'changes are recorded while a broker group has no majority, and reach it afterwards',
  async (t) => {
    const { admin, address, run, stop, leaders, stored, namesrvClock } = await start(t, [
      ['a'],
      ['b', 'c', 'd'],
    ]);
    await admin.createTopic({ name: 'before' }, patient);
    t.deepEqual(await stored('topic'), ['topic:before done'], 'the copies are listed once');

    await stop('c', 'd');
    await leaders(1);
    await admin.users.set({ name: 'during', secretKey: root.secretKey }, patient);
    // Unlike the SDK, this client does not retry until its timeout.
    const dialer = signingDialer(plainDialer, keys(root.accessKey, root.secretKey));
    using native = new AdminClient({ addresses: [address('namesrv')], dialer, ...patient });
    {
      using _fast = namesrvClock.runAt(30);
      await t.throwsAsync(readAuditLog(native, {}), { code: 'NO_LEADER' });
    }
    const missing: string[] = [];
    const onMissing = (names: readonly string[]): void => void missing.push(...names);
    t.like((await admin.auditLog({ action: 'user' }, { ...patient, onMissing })).records, [
      { resource: 'user:during', outcome: 'done' },
    ]);
    t.deepEqual(missing, ['g1']);
    const origin = `http://${address('namesrv', 1)}`;
    const cookie = (await logIn(origin, root)).headers.get('set-cookie')?.split(';')[0] ?? '';
    const page = await (await fetch(`${origin}/audit`, { headers: { cookie } })).text();
    t.regex(wordsOf(page), /leader of g1 has not responded.* user\.set user:during done/);

    await run('c');
    await leaders(2);
    await stop('a');
    await leaders(1);
    await within(
      60_000,
      async () => (await stored('user')).includes('user:during done'),
      'g1 has the record',
    );
    t.deepEqual(await stored('topic'), ['topic:before done']);
  },
);

test.serial(
  'failed logins at a NameServer are stored, and a server that stops stores its summary',
  async (t) => {
    const { admin, address, lines, run, stop, leaders } = await start(t, [['a'], ['b']]);
    // A broker that stops before it has learned of any broker group's data format only logs its records.
    const broker = await connectTo(t, address('a'));
    const knowsFormat = async (): Promise<boolean> =>
      (await broker.admin.cluster(patient)).groups.some(({ format = 0 }) => format >= dataFormats.audit);
    await within(60_000, knowsFormat, 'broker a knows a data format');
    const dialer = signingDialer(plainDialer, keys(wrong.accessKey, wrong.secretKey));
    const classic = new ClassicClient({ credentials: wrong, ...patient });
    t.teardown(() => classic.close());
    for (let round = 0; round < 3; round += 1) {
      for (const name of ['namesrv', 'a']) {
        using native = new AdminClient({ addresses: [address(name)], dialer, ...patient });
        await t.throwsAsync(readAuditLog(native, {}), { code: 'UNAUTHORIZED' });
      }
      await t.throwsAsync(classic.call(address('namesrv'), getRoute('orders')));
      t.is((await logIn(`http://${address('namesrv', 1)}`, wrong)).status, 401);
    }
    for (const name of ['a', 'namesrv']) {
      await stop(name);
      await run(name);
      await leaders(2);
    }
    const { records } = await admin.auditLog({ action: 'login' }, patient);
    t.deepEqual(
      records
        .map(
          ({ server, protocol, user, suppressed }) =>
            `${server.split(' ')[0]} ${protocol} ${user} ${suppressed}`,
        )
        .toSorted(),
      ['NameServer classic', 'NameServer dashboard', 'NameServer native', 'a native'].flatMap((source) => [
        `${source} root 0`,
        `${source} root 2`,
      ]),
    );
    t.false(lines.join('').includes(wrong.secretKey));
  },
);

test.serial('at data format 5, records are logged at once, and stored after the upgrade', async (t) => {
  const { admin, lines, leaders, stored } = await start(t, [['broker-0'], ['broker-1']], 'data-format-5.tgz');
  await admin.createTopic({ name: 'early' }, patient);
  t.true(lines.some((line) => /"resource":"topic:early".*audit: topic\.create done/.test(line)));
  t.deepEqual(await admin.auditLog({}, patient), { records: [], next: '', outdated: ['g0', 'g1'] });

  // A new leader accepts the upgrade only after it has committed an entry, which a read waits for.
  await admin.topic('accounts', patient);
  await admin.members.finalizeUpgrade(dataFormats.audit, { brokerGroup: 'g1' });
  await leaders(1, dataFormats.audit);
  await within(60_000, async () => (await stored('topic')).includes('topic:early done'), 'g1 has the record');
  const isRecorded = async (): Promise<boolean> => (await stored('cluster')).includes('broker-group:g1 done');
  await within(60_000, isRecorded, 'the upgrade itself is recorded');
  t.deepEqual((await admin.auditLog({}, patient)).outdated, ['g0']);
});

test.serial('an mqtt rule is refused until every broker group uses data format 6', async (t) => {
  const { admin, leaders } = await start(t, [['broker-0'], ['broker-1']], 'data-format-5.tgz');
  const rule = {
    effect: 'allow',
    resource: 'mqtt',
    match: 'prefix',
    name: 'site/',
    actions: ['pub'],
  } as const;
  await admin.users.set({ name: 'fleet', secretKey: 'the-secret-of-the-fleet' }, patient);
  t.like(await admin.mqtt.sessions({ topic: 'accounts' }, patient), { total: 0 });
  for (const [at, brokerGroup] of ['g0', 'g1'].entries()) {
    const refusal = {
      code: 'CHANGE_PENDING',
      message: new RegExp(`"${brokerGroup}" does not use data format 6`),
    };
    await t.throwsAsync(admin.users.setRule('fleet', rule), refusal);
    await t.throwsAsync(admin.users.deleteRule('fleet', rule), refusal);
    await admin.members.finalizeUpgrade(dataFormats.sessions, { brokerGroup });
    await leaders(at + 1, dataFormats.sessions);
  }
  await admin.users.setRule('fleet', rule, patient);
  t.deepEqual((await admin.users.list(patient)).find(({ name }) => name === 'fleet')?.rules, [rule]);
});
