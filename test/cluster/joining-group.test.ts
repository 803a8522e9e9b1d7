import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { pino } from 'pino';
import { Broker } from '../../src/broker/broker.ts';
import { HeldPorts } from '../../src/local-cluster/ports.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { resolveNamesrvConfig } from '../../src/config/namesrv-config.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { NameServer } from '../../src/namesrv/name-server.ts';
import { defaultGroupSettings } from '../../src/model/groups.ts';
import { plainDialer, signingDialer } from '../../src/net/dialer.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

const secretOf = (user: string): string => `the-secret-of-${user}`;

interface Cluster {
  /** Starts a single-broker group and returns its client address. */
  startGroup(group: string): Promise<string>;
  /** Calls one broker as the given user. */
  as(user: string, address: string): AdminClient;
}

async function start(t: ExecutionContext): Promise<Cluster> {
  const dir = tempDir(t);
  const file = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  const sets = [
    'auth.enabled=true',
    `auth.adminFile=${file('admin.key', `root:${secretOf('root')}`)}`,
    `auth.secretsKeyFile=${file('secrets.key', '01'.repeat(32))}`,
    'log.level=silent',
  ];
  const ports = async (count: number): Promise<readonly string[]> => {
    await using held = new HeldPorts();
    const found: string[] = [];
    while (found.length < count) found.push(`127.0.0.1:${await held.hold()}`);
    return found;
  };
  const [namesrv = ''] = await ports(1);
  const server = await NameServer.start(
    resolveNamesrvConfig({ env: {}, flags: { cluster: 'joining', listen: namesrv }, sets }),
  );
  t.teardown(() => server.close());
  return {
    async startGroup(group) {
      const [listen = '', peerListen = ''] = await ports(2);
      const name = `${group}-0`;
      const flags = { cluster: 'joining', group, name, dataDir: join(dir, name), listen, peerListen };
      const members = [`${name}=${peerListen},${listen}`];
      const small = { 'commitLog.segmentBytes': '16MiB' };
      const config = resolveBrokerConfig({
        env: {},
        flags: { ...flags, ...small, members, namesrv: [namesrv] },
        sets,
      });
      const broker = await Broker.start(config, pino({ level: 'silent' }));
      t.teardown(() => broker.close());
      return listen;
    },
    as(user, address) {
      const dialer = signingDialer(plainDialer, { accessKey: user, secretKey: Buffer.from(secretOf(user)) });
      const client = new AdminClient({ addresses: [address], dialer, timeoutMs: 10_000 });
      t.teardown(() => client[Symbol.dispose]());
      return client;
    },
  };
}

async function codeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return 'done';
  } catch (error) {
    return error instanceof FlotillaError ? error.code : String(error);
  }
}

test('a joining broker group gets the users and settings of the others, and later changes', async (t) => {
  t.timeout(300_000);
  const cluster = await start(t);
  const first = await cluster.startGroup('g0');
  const root = cluster.as('root', first);
  const alice = { name: 'alice', administrator: false, enabled: true };
  await root.setUser({ ...alice, secretKey: secretOf('alice') });
  await root.setGroup('billing', { ...defaultGroupSettings, maxAttempts: 3 });

  const second = await cluster.startGroup('g1');
  const there = cluster.as('alice', second);
  t.is(await codeOf(there.listTopics()), 'done', 'alice is authenticated from the start');
  const groups = async () => (await root.clusterStatus()).groups.filter(({ leader }) => leader !== undefined);
  await within(60_000, async () => (await groups()).length === 2, 'the first broker knows both groups');
  await root.setUser({ ...alice, enabled: false });
  t.is(await codeOf(there.listTopics()), 'UNAUTHORIZED');
  await cluster.as('root', second).setUser(alice);
  t.is(await codeOf(cluster.as('alice', first).listTopics()), 'done');
});
