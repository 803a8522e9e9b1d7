import test from 'ava';
import type { IClientOptions } from 'mqtt';
import type { IPublishPacket } from 'mqtt-packet';
import { parsePattern } from '../../../../src/model/identity/access.ts';
import { within } from '../../../support/wait.ts';
import { RawClient, root, startMqttBroker } from '../support.ts';
import { connectClient } from './clients.ts';

const persistent = { clean: false, properties: { sessionExpiryInterval: 600 } } as const;

function willOf(clientId: string): IClientOptions {
  return { clientId, will: { topic: `status/${clientId}`, payload: Buffer.from('offline'), qos: 1 } };
}

function publish(topic: string, fields: Partial<IPublishPacket> = {}): IPublishPacket {
  return { cmd: 'publish', topic, payload: 'x', qos: 1, messageId: 1, dup: false, retain: false, ...fields };
}

test('messages of all QoS levels and sizes reach a subscriber in order, in both versions', async (t) => {
  const { mqttAddress } = await startMqttBroker(t);
  for (const protocolVersion of [4, 5] as const)
    for (const qos of [0, 1, 2] as const) {
      const { mqtt, take } = await connectClient(t, mqttAddress, { protocolVersion });
      const name = `v${protocolVersion}/${qos}`;
      await mqtt.subscribeAsync(name, { qos });
      const payloads = ['', 'x'.repeat(2 ** 20), ...Array.from({ length: 600 }, (_, index) => String(index))];
      await Promise.all(payloads.map((payload) => mqtt.publishAsync(name, payload, { qos })));
      const received = await take(payloads.length);
      t.true(
        received.every((text, index) => text === `${name} ${payloads[index]}`),
        name,
      );
    }
});

test('a will is published if the connection breaks or asks for it, and not after DISCONNECT', async (t) => {
  const { mqttAddress } = await startMqttBroker(t);
  const watcher = await connectClient(t, mqttAddress);
  await watcher.mqtt.subscribeAsync('status/+', { qos: 1 });
  await (await connectClient(t, mqttAddress, willOf('polite'))).mqtt.endAsync();
  const broken = await connectClient(t, mqttAddress, willOf('broken'));
  broken.mqtt.stream.destroy();
  t.deepEqual(await watcher.take(1), ['status/broken offline']);
  const asking = new RawClient(t, mqttAddress);
  await asking.connect({ clientId: 'asking', will: { topic: 'status/asking', payload: 'offline' } });
  asking.send(publish('status/asking', { qos: 0, payload: 'last' }), { cmd: 'disconnect', reasonCode: 4 });
  t.deepEqual(await watcher.take(2), ['status/asking last', 'status/asking offline']);
});

test("a takeover closes the old connection, and its will precedes the new connection's messages", async (t) => {
  const { mqttAddress } = await startMqttBroker(t);
  const watcher = await connectClient(t, mqttAddress);
  await watcher.mqtt.subscribeAsync('status/+', { qos: 1 });
  const old = await connectClient(t, mqttAddress, { ...willOf('a'), ...persistent });
  await old.mqtt.subscribeAsync('commands', { qos: 1 });
  const successor = await connectClient(t, mqttAddress, { clientId: 'a', ...persistent });
  await successor.mqtt.publishAsync('status/a', 'online', { qos: 1 });
  t.true(successor.connack.sessionPresent);
  t.is(await old.closed, 0x8e);
  t.deepEqual(await watcher.take(2), ['status/a offline', 'status/a online']);
  await watcher.mqtt.publishAsync('commands', 'go', { qos: 1 });
  t.deepEqual(await successor.take(1), ['commands go']);
});

test('of many simultaneous connections with one client id, exactly one remains', async (t) => {
  const { mqttAddress } = await startMqttBroker(t);
  const clients = Array.from({ length: 8 }, () => new RawClient(t, mqttAddress));
  // A connection that is overtaken before its CONNACK closes without one.
  for (const client of clients) client.send({ cmd: 'connect', protocolVersion: 5, clientId: 'twin' });
  await Promise.all(clients.map((client) => client.read()));
  for (const client of clients) client.send(publish('a'));
  const responses = await Promise.all(clients.map((client) => client.read()));
  t.is(responses.filter((packet) => packet?.cmd === 'puback').length, 1);
});

test('a session and its QoS 2 state survive a restart, so a retransmission is stored once', async (t) => {
  const broker = await startMqttBroker(t);
  const { mqttAddress } = broker;
  const subscriber = await connectClient(t, mqttAddress, { clientId: 'sub', ...persistent });
  await subscriber.mqtt.subscribeAsync('pay', { qos: 2 });
  await subscriber.mqtt.endAsync();
  const before = new RawClient(t, mqttAddress);
  await before.connect({ clientId: 'pub', ...persistent });
  before.send(publish('pay', { qos: 2, payload: 'first' }));
  await before.next('pubrec');
  await broker.restart();
  t.like(await before.closed(), [{ cmd: 'disconnect', reasonCode: 0x8b }]);
  const after = new RawClient(t, mqttAddress);
  t.true((await after.connect({ clientId: 'pub', ...persistent })).sessionPresent);
  after.send(publish('pay', { qos: 2, payload: 'first', dup: true }), { cmd: 'pubrel', messageId: 1 });
  await after.next('pubrec');
  t.like(await after.next('pubcomp'), { reasonCode: 0 });
  after.send(publish('pay', { qos: 2, payload: 'second' }));
  const resumed = await connectClient(t, mqttAddress, { clientId: 'sub', ...persistent });
  t.deepEqual(await resumed.take(2), ['pay first', 'pay second']);
});

test('the session expiry is capped, and DISCONNECT may shorten it but not introduce it', async (t) => {
  const { mqttAddress } = await startMqttBroker(t, { sets: ['mqtt.maxSessionExpiry=5m'] });
  const first = new RawClient(t, mqttAddress);
  t.is((await first.connect({ clientId: 'a', ...persistent })).properties?.sessionExpiryInterval, 300);
  first.send({ cmd: 'disconnect', reasonCode: 0, properties: { sessionExpiryInterval: 0 } });
  await first.closed();
  const second = new RawClient(t, mqttAddress);
  t.false((await second.connect({ clientId: 'a', clean: false })).sessionPresent);
  second.send({ cmd: 'disconnect', reasonCode: 0, properties: { sessionExpiryInterval: 9 } });
  t.like(await second.closed(), [{ cmd: 'disconnect', reasonCode: 0x82 }]);
});

test('an invalid client id or will is refused, and an empty client id is replaced', async (t) => {
  const { mqttAddress } = await startMqttBroker(t);
  const connect = (fields: Parameters<RawClient['connect']>[0]): ReturnType<RawClient['connect']> =>
    new RawClient(t, mqttAddress).connect(fields);
  t.regex((await connect({})).properties?.assignedClientIdentifier ?? '', /^auto-/);
  t.is((await connect({ clientId: 'x'.repeat(257) })).reasonCode, 0x85);
  t.is((await connect({ clientId: 'a\nb' })).reasonCode, 0x85);
  t.is((await connect({ will: { topic: '$SYS/a', payload: 'x' } })).reasonCode, 0x90);
  t.is((await connect({ will: { topic: 'a', payload: Buffer.alloc(16_384) } })).reasonCode, 0x95);
});

test('a refused publish gets a reason code in order, or closes the connection if it cannot get one', async (t) => {
  const { mqttAddress } = await startMqttBroker(t, { sets: ['mqtt.maxRetainedBytes=256KiB'] });
  const tooLarge = publish('big', { retain: true, payload: Buffer.alloc(300_000), messageId: 2 });
  const [v5, v4] = [new RawClient(t, mqttAddress), new RawClient(t, mqttAddress, 4)];
  for (const client of [v5, v4]) {
    await client.connect();
    client.send(publish('a'), tooLarge, publish('a', { messageId: 3 }), publish('$SYS/a', { qos: 0 }));
  }
  t.deepEqual(
    (await v5.closed()).map((packet) => [packet.cmd, 'reasonCode' in packet && packet.reasonCode]),
    [
      ['puback', 0],
      ['puback', 0x97],
      ['puback', 0],
      ['disconnect', 0x90],
    ],
  );
  t.deepEqual(
    (await v4.closed()).map(({ messageId }) => messageId),
    [1],
  );
});

test('a topic that cannot hold sessions refuses connections until it is corrected', async (t) => {
  const { mqttAddress, flotilla } = await startMqttBroker(t);
  await flotilla.admin.createTopic({ name: 'mqtt', queues: 4 });
  const refusal = await new RawClient(t, mqttAddress).connect();
  t.is(refusal.reasonCode, 0x88);
  t.regex(refusal.properties?.reasonString ?? '', /queue/);
  await flotilla.admin.deleteTopic('mqtt');
  t.is((await new RawClient(t, mqttAddress).connect()).reasonCode, 0);
});

test('clients authenticate, failed logins are audited, and rules apply to publishes and wills', async (t) => {
  const { mqttAddress, flotilla } = await startMqttBroker(t, { hasUsers: true });
  const { admin } = flotilla;
  const fleet = { clientId: 'd1', username: 'fleet', password: Buffer.from('the-secret-of-the-fleet') };
  await admin.users.set({ name: 'fleet', secretKey: fleet.password.toString() });
  await admin.users.setRule('fleet', {
    effect: 'allow',
    resource: 'mqtt',
    ...parsePattern('site/${clientId}/*'),
    actions: ['pub'],
  });
  t.is((await new RawClient(t, mqttAddress).connect()).reasonCode, 0x86);
  const wrong = { username: root.accessKey, password: Buffer.from('wrong') };
  t.is((await new RawClient(t, mqttAddress, 4).connect(wrong)).returnCode, 4);
  await within(
    60_000,
    async () =>
      (await admin.auditLog()).records.some(({ protocol, user }) => protocol === 'mqtt' && user === 'root'),
    'the failed login is audited',
  );
  await within(
    60_000,
    async () => {
      const will = { topic: 'site/d1/status', payload: 'x' };
      return (await new RawClient(t, mqttAddress).connect({ ...fleet, will })).reasonCode === 0;
    },
    'the rule is loaded',
  );
  const will = { topic: 'site/d2/status', payload: 'x' };
  t.is((await new RawClient(t, mqttAddress).connect({ ...fleet, will })).reasonCode, 0x87);
  const client = new RawClient(t, mqttAddress);
  await client.connect(fleet);
  client.send(publish('site/d2/a'), publish('site/d1/a', { messageId: 2 }));
  t.deepEqual(
    [(await client.next('puback')).reasonCode, (await client.next('puback')).reasonCode],
    [0x87, 0],
  );
});

test('a connection is listed among the clients until it closes', async (t) => {
  const { mqttAddress, flotilla } = await startMqttBroker(t);
  const { mqtt } = await connectClient(t, mqttAddress, { clientId: 'sensor' });
  await mqtt.publishAsync('a', 'x', { qos: 1 });
  const listed = async (): Promise<readonly object[]> =>
    (await flotilla.admin.clients({ topic: 'mqtt' })).clients;
  t.like(await listed(), [{ id: 'sensor', protocol: 'mqtt', version: '5.0', produces: ['mqtt'] }]);
  await mqtt.endAsync();
  await within(60_000, async () => (await listed()).length === 0, 'the client is no longer listed');
});

test('a resumed session is listed as a consumer if it has subscriptions', async (t) => {
  const { mqttAddress, flotilla } = await startMqttBroker(t);
  const stored = { clean: false, properties: { sessionExpiryInterval: 3600 } };
  for (const clientId of ['app', 'sensor']) {
    const { mqtt } = await connectClient(t, mqttAddress, { ...stored, clientId });
    await mqtt.subscribeAsync('a', { qos: 0 });
    if (clientId === 'sensor') await mqtt.unsubscribeAsync('a');
    await mqtt.endAsync();
    await connectClient(t, mqttAddress, { ...stored, clientId });
  }
  t.like((await flotilla.admin.clients()).clients, [
    { id: 'app', consumes: [{ topic: 'mqtt', group: '' }] },
    { id: 'sensor', consumes: { length: 0 } },
  ]);
});

test('an exceeded quota delays only publishes, which are stored once it is raised', async (t) => {
  const { mqttAddress, flotilla } = await startMqttBroker(t);
  const publisher = new RawClient(t, mqttAddress, 4);
  await publisher.connect();
  await flotilla.admin.updateTopic({ name: 'mqtt', maxSendBytes: 1 });
  publisher.send(publish('a', { payload: Buffer.alloc(10_000) }));
  await publisher.next('puback');
  const ids = Array.from({ length: 300 }, (_, index) => index + 1);
  publisher.send(...ids.map((messageId) => publish('a', { messageId })), { cmd: 'pingreq' });
  await publisher.next('pingresp');
  const subscriber = await connectClient(t, mqttAddress, { clientId: 'app', ...persistent });
  await subscriber.mqtt.subscribeAsync('a', { qos: 1 });
  await flotilla.admin.updateTopic({ name: 'mqtt', maxSendBytes: 0 });
  for (const messageId of ids) t.like(await publisher.next('puback'), { messageId });
  await subscriber.take(ids.length);
});
