import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import test from 'ava';
import { connectAsync, type MqttClient } from 'mqtt';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { updateOffset } from '../../src/classic-client/requests/consume.ts';
import { flotilla as cli } from '../cli/flotilla.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';
import { root, startBroker } from './broker.ts';
import { splitAddress } from '../../src/net/address.ts';

test("one user's quotas survive a restart, spare other users and protocols, and are freed in bulk", async (t) => {
  t.timeout(180_000);
  const sets = [
    'sessions=2',
    'sessionsPerUser=1',
    'retainedPerUser=1',
    'consumerGroupsPerUser=2',
    'topicsPerUser=1',
    'groupSettingsPerUser=1',
  ];
  const broker = await startBroker(t, {
    mqtt: true,
    stomp: true,
    hasUsers: true,
    sets: sets.map((set) => `limits.${set}`),
  });
  const { admin } = broker.flotilla;
  const { secretKey } = root;
  await admin.users.set({ name: 'bob', secretKey });
  await admin.users.setRule('bob', {
    resource: 'mqtt',
    match: 'prefix',
    name: 'bob/',
    actions: ['pub'],
    effect: 'allow',
  });
  const device = async (username: string, clientId: string): Promise<MqttClient> => {
    const stored = {
      protocolVersion: 5,
      reconnectPeriod: 0,
      clean: false,
      properties: { sessionExpiryInterval: 3600 },
    } as const;
    const client = await connectAsync(`mqtt://${broker.mqttAddress}`, {
      ...stored,
      username,
      password: secretKey,
      clientId,
    });
    t.teardown(() => client.endAsync(true));
    return client;
  };
  const retain = (client: MqttClient, name: string): Promise<unknown> =>
    client.publishAsync(name, 'on', { qos: 1, retain: true });
  const classic = new ClassicClient({ credentials: root, timeoutMs: 60_000 });
  t.teardown(() => classic.close());
  const commit = (group: string): Promise<unknown> =>
    classic.call(broker.clientAddress, updateOffset(group, { topic: 'ready', queueId: 0 }, 0));
  await retain(await device('root', 'a'), 'test/1');
  await Promise.all(['test-1', 'kept'].map(commit));
  await broker.restart();

  await t.throwsAsync(commit('test-2'), { message: /user root .* limits.consumerGroupsPerUser/ });
  await t.throwsAsync(admin.createTopic({ name: 'second' }), { message: /limits.topicsPerUser/ });
  await t.throwsAsync(device('root', 'b'), { code: 0x97 });
  const resumed = await device('root', 'a');
  await retain(resumed, 'test/1');
  await t.throwsAsync(retain(resumed, 'test/2'), { code: 0x97 });
  await t.throwsAsync(resumed.subscribeAsync('$share/g/test', { qos: 1 }), { message: /Quota exceeded/ });
  await admin.updateGroup({ name: 'kept', maxAttempts: 3 });
  await t.throwsAsync(admin.updateGroup({ name: 'other', maxAttempts: 3 }), {
    message: /limits.groupSettingsPerUser/,
  });
  t.regex(JSON.stringify(await admin.health()), /user root uses 100 % of limits.sessionsPerUser/);
  await resumed.endAsync();
  await (await device('bob', 'c')).endAsync();
  const stomp = connect(splitAddress(broker.stompAddress));
  t.teardown(() => stomp.destroy());
  stomp.write(`CONNECT\naccept-version:1.2\nlogin:root\npasscode:${secretKey}\nclient-id:jms\n\n\0`);
  t.regex(String(await once(stomp, 'data')), /^CONNECTED/);
  stomp.write('SUBSCRIBE\nid:1\ndestination:/queue/ready\n\n\0');
  t.regex(String(await once(stomp, 'data')), /^ERROR.*limits.consumerGroupsPerUser/s);

  await within(
    60_000,
    async () => (await admin.mqtt.sessions()).connected === 0,
    'the devices are disconnected',
  );
  const file = join(tempDir(t), 'credentials');
  writeFileSync(file, `root:${secretKey}`);
  const run = async (...args: string[]): Promise<string> =>
    (
      await cli([...args, '--yes', '--namesrv', broker.clientAddress, '--timeout', '60s'], {
        FLOTILLA_CREDENTIALS_FILE: file,
      })
    ).stdout;
  t.deepEqual(
    await Promise.all([
      run('group', 'prune', 'test-'),
      run('session', 'prune', '--user', 'root'),
      run('retained', 'prune', 'test/#'),
    ]),
    ['test-1\n', 'a\n', 'test/1\n'],
  );
  await commit('test-2');
  await retain(await device('root', 'b'), 'test/2');
});
