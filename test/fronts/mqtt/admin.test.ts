/** Access rules, and the SDK, CLI and dashboard for sessions and retained messages, against a real broker. */
import test, { type ExecutionContext } from 'ava';
import { connectAsync, type IClientOptions, type MqttClient } from 'mqtt';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { connect, type AccessRule } from '../../../src/client/index.ts';
import { HeldPorts } from '../../../src/local-cluster/ports.ts';
import { plainDialer, signingDialer } from '../../../src/net/dialer.ts';
import { flotilla as cli } from '../../cli/flotilla.ts';
import { wordsOf } from '../../dashboard/support.ts';
import { keys } from '../../gateway/access/support.ts';
import { soon, within } from '../../support/wait.ts';
import { root, startMqttBroker } from './support.ts';

async function device(t: ExecutionContext, address: string, options: IClientOptions): Promise<MqttClient> {
  const client = await connectAsync(`mqtt://${address}`, {
    protocolVersion: 5,
    reconnectPeriod: 0,
    ...options,
  });
  t.teardown(() => client.endAsync(true));
  return client;
}

/** Leaves the connected session `sensor/1`, the disconnected session `app`, and two retained messages. */
async function populate(
  t: ExecutionContext,
  address: string,
  login: IClientOptions = {},
): Promise<MqttClient> {
  const stored = { ...login, clean: false, properties: { sessionExpiryInterval: 3600 } };
  const app = await device(t, address, { ...stored, clientId: 'app' });
  await app.subscribeAsync('site/+/status', { qos: 1 });
  await app.endAsync();
  const will = { topic: 'site/1/gone', payload: Buffer.from('gone'), qos: 1, retain: true } as const;
  const sensor = await device(t, address, { ...stored, clientId: 'sensor/1', will });
  await sensor.publishAsync('site/1/status', '<b>on', { qos: 1, retain: true });
  await sensor.publishAsync('site/1/raw', Buffer.from([0xff, 0]), { qos: 2, retain: true });
  return sensor;
}

async function startWithDashboard(t: ExecutionContext, access: string) {
  await using held = new HeldPorts();
  const port = await held.hold();
  await held.release([port]);
  const broker = await startMqttBroker(t, { sets: [`adminListen=127.0.0.1:${port}`, `dashboard=${access}`] });
  const origin = `http://127.0.0.1:${port}`;
  return {
    ...broker,
    get: async (path: string): Promise<string> => (await fetch(`${origin}${path}`)).text(),
    post: async (path: string): Promise<number> =>
      (
        await fetch(`${origin}${path}`, {
          method: 'POST',
          body: new URLSearchParams(),
          headers: { origin },
          redirect: 'manual',
        })
      ).status,
  };
}

test.beforeEach((t) => t.timeout(180_000));

test.serial(
  'the SDK lists and deletes sessions and retained messages, and deletions are audited',
  async (t) => {
    const { mqttAddress, flotilla } = await startMqttBroker(t);
    const { mqtt } = flotilla.admin;
    const sensor = await populate(t, mqttAddress);
    const isAway = async (): Promise<boolean> => (await mqtt.sessions()).connected === 1;
    await within(60_000, isAway, 'app is disconnected');
    const first = await mqtt.sessions({ limit: 1 });
    t.like(first, { total: 2, sessions: [{ clientId: 'app', broker: '', expiryMs: 3_600_000, lag: 2 }] });
    t.like(await mqtt.sessions({ after: first.next }), {
      next: undefined,
      sessions: [{ clientId: 'sensor/1', broker: 'a', expiresAtMs: undefined }],
    });
    t.like(await mqtt.sessions({ state: 'connected' }), { sessions: [{ clientId: 'sensor/1' }] });
    t.like(await mqtt.session('app'), {
      subscriptions: [{ filter: 'site/+/status', qos: 1 }],
      will: undefined,
    });
    t.like(await mqtt.session('sensor/1'), { will: { name: 'site/1/gone' } });
    t.is(await mqtt.session('nobody'), undefined);
    t.like((await mqtt.retained()).messages, [
      { name: 'site/1/raw', qos: 2, bytes: 2, preview: '0xff00' },
      { name: 'site/1/status', preview: '<b>on', expiresAtMs: undefined },
    ]);
    await t.throwsAsync(mqtt.retained({ filter: 'a/#/b' }), { code: 'INVALID_ARGUMENT' });
    await t.throwsAsync(mqtt.deleteRetained('site/#'), { code: 'INVALID_ARGUMENT' });

    t.true(await mqtt.deleteRetained('site/1/raw'));
    t.false(await mqtt.deleteRetained('site/1/raw'));
    t.true(await mqtt.deleteSession('sensor/1'));
    await within(60_000, () => !sensor.connected, 'the connection is closed');
    t.deepEqual(
      (await mqtt.retained()).messages.map(({ name }) => name),
      ['site/1/gone', 'site/1/status'],
    );
    t.like((await flotilla.admin.auditLog({ outcome: 'done' })).records, [
      { action: 'session.delete', resource: 'session:sensor/1', details: { topic: 'mqtt', existed: 'true' } },
      { action: 'retained.delete', details: { existed: 'false' } },
      { action: 'retained.delete', resource: 'retained:site/1/raw', details: { existed: 'true' } },
    ]);
  },
);

test.serial('rules confine a device to its own names, and grant no administration', async (t) => {
  const { mqttAddress, clientAddress, flotilla } = await startMqttBroker(t, { hasUsers: true });
  const { users } = flotilla.admin;
  const credentials = { accessKey: 'fleet', secretKey: 'the-secret-of-the-fleet' };
  const rule: AccessRule = {
    effect: 'allow',
    resource: 'mqtt',
    match: 'prefix',
    name: 'site/${clientId}/',
    actions: ['pub', 'sub'],
  };
  await users.set({ name: 'fleet', secretKey: credentials.secretKey });
  await users.setRule('fleet', rule);
  t.deepEqual((await users.list())[0]?.rules, [rule]);
  using raw = new AdminClient({
    addresses: [clientAddress],
    dialer: signingDialer(plainDialer, keys(root.accessKey, root.secretKey)),
  });
  t.deepEqual((await raw.call('ListUsers', {})).users[0]?.rules, [], 'the field that older clients read');

  const login = { username: 'fleet', password: credentials.secretKey };
  const own = await device(t, mqttAddress, { ...login, clientId: '7' });
  await own.publishAsync('site/7/x/temp', '21', { qos: 1, retain: true });
  await t.throwsAsync(own.publishAsync('site/8/temp', '21', { qos: 1 }), { message: /Not authorized/ });
  const nested = await device(t, mqttAddress, { ...login, clientId: '7/x' });
  await t.throwsAsync(nested.publishAsync('site/7/x/temp', '0', { qos: 1 }), { message: /Not authorized/ });
  const wild = await device(t, mqttAddress, { ...login, clientId: '+' });
  await t.throwsAsync(wild.subscribeAsync('site/+/#'), { message: /Not authorized/ });

  await using fleet = await connect({ addresses: clientAddress, credentials });
  const { mqtt } = fleet.admin;
  for (const call of [
    () => mqtt.sessions(),
    () => mqtt.session('7'),
    () => mqtt.retained(),
    () => mqtt.deleteSession('7'),
    () => mqtt.skipMissing(1),
    () => mqtt.deleteRetained('site/7/x/temp'),
  ])
    await t.throwsAsync(call, { code: 'FORBIDDEN' });
  const reasonCode = new Promise((resolve) => own.once('disconnect', (packet) => resolve(packet.reasonCode)));
  await users.set({ name: 'fleet', enabled: false });
  t.is(await soon(reasonCode, 60_000, 'the disconnect'), 0x87, 'Not authorized');
});

test.serial('the CLI lists, describes and deletes', async (t) => {
  const { mqttAddress, clientAddress } = await startMqttBroker(t);
  const run = (...args: string[]) => cli([...args, '--namesrv', clientAddress, '--timeout', '60s']);
  await populate(t, mqttAddress);
  t.regex((await run('session', 'ls', 'sensor')).stdout, /^CLIENT ID.*\nsensor\/1 +- +connected +a .*\n$/);
  t.regex((await run('session', 'describe', 'app')).stdout, /subscriptions +site\/\+\/status \(QoS 1\)/);
  t.regex(
    (await run('topic', 'delete', 'mqtt', '--dry-run')).stderr,
    /and \d MQTT sessions and \d retained message/,
  );
  t.regex((await run('session', 'describe', 'nobody')).stderr, /SESSION_NOT_FOUND/);
  t.regex((await run('session', 'delete', 'app')).stderr, /pass --yes/);
  t.like(await run('session', 'delete', 'app', '--yes'), { code: 0, stdout: 'app\n' });
  t.like(await run('retained', 'delete', 'site/1/raw', '--yes'), { code: 0, stdout: 'site/1/raw\n' });
  t.is((await run('retained', 'ls', 'site/#', '-o', 'name')).stdout, 'site/1/status\n');
  t.regex((await run('retained', 'ls', '--topic', 'other')).stderr, /mqtt\.topic/);
});

test.serial('the dashboard and the metrics show sessions and retained messages', async (t) => {
  const { mqttAddress, flotilla, get, post } = await startWithDashboard(t, 'change');
  t.regex(wordsOf(await get('/mqtt?topic=other')), /does not exist/);
  await populate(t, mqttAddress);
  t.regex(wordsOf(await get('/mqtt')), /2 sessions.*sensor\/1 connected to a/);
  t.regex(wordsOf(await get('/mqtt?name=app')), /site\/\+\/status.*Delete permanently/);
  t.true((await get('/mqtt/retained')).includes('&lt;b&gt;on'));
  const metrics = await get('/metrics');
  t.regex(metrics, /^flotilla_mqtt_messages_received_total\{qos="2"\} 1$/m);
  t.regex(metrics, /^flotilla_mqtt_sessions 2$/m);
  t.regex(metrics, /^flotilla_mqtt_retained_messages 2$/m);
  t.regex(metrics, /^flotilla_mqtt_session_lag_messages 2$/m);
  t.is(await post('/mqtt?name=app'), 303);
  t.is(await post('/mqtt/retained?name=site%2F1%2Fraw'), 303);
  t.is(await flotilla.admin.mqtt.session('app'), undefined);
  t.is((await flotilla.admin.mqtt.retained()).total, 1);
});

test.serial('the CLI and the dashboard shorten a long list of subscriptions', async (t) => {
  const { mqttAddress, clientAddress, get } = await startWithDashboard(t, 'read');
  const home = await device(t, mqttAddress, { clientId: 'home', protocolVersion: 4, clean: false });
  await home.subscribeAsync(Array.from({ length: 130 }, (_, index) => `entity/${index}`));
  const { stdout } = await cli([
    'session',
    'describe',
    'home',
    '--namesrv',
    clientAddress,
    '--timeout',
    '60s',
  ]);
  t.regex(stdout, /entity\/9 \(QoS 0\), and 120 more/);
  const page = wordsOf(await get('/mqtt?name=home'));
  t.regex(page, /entity\/99.*has 30 more/);
  t.notRegex(page, /entity\/100/);
});

test.serial('a read-only dashboard neither offers nor makes a deletion', async (t) => {
  const { mqttAddress, flotilla, get, post } = await startWithDashboard(t, 'read');
  await populate(t, mqttAddress);
  for (const path of ['/mqtt?name=app', '/mqtt/retained']) t.notRegex(await get(path), /Delete/);
  t.is(await post('/mqtt?name=app'), 403);
  t.truthy(await flotilla.admin.mqtt.session('app'));
});
