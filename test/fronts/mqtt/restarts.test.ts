import test, { type ExecutionContext } from 'ava';
import { connect, type IClientOptions, type MqttClient } from 'mqtt';
import rhea, { type EventContext } from 'rhea';
import type { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { splitAddress } from '../../../src/net/address.ts';
import { startInProcess } from '../../support/in-process-cluster.ts';
import { within } from '../../support/wait.ts';
import { connectClient } from './connection/clients.ts';
import { startMqttBroker } from './support.ts';

const versions = [4, 5] as const;

/** Starts an MQTT.js client with the library's defaults, so it reconnects every second. */
function startClient(t: ExecutionContext, address: string, options: IClientOptions): MqttClient {
  const client = connect(`mqtt://${address}`, options);
  t.teardown(() => void client.end(true));
  return client;
}

function next(client: MqttClient, event: 'connect' | 'close'): Promise<void> {
  return new Promise((resolve) => client.once(event, () => resolve()));
}

function willOf(clientId: string): IClientOptions {
  return {
    clientId,
    will: { topic: `status/${clientId}`, payload: Buffer.from('offline'), qos: 1, retain: true },
  };
}

/** Restarts a broker under one device of each version that reconnects, and one that does not. */
async function checkWills(
  t: ExecutionContext,
  address: string,
  restart: () => Promise<void>,
  times = 1,
): Promise<void> {
  const devices = versions.map((protocolVersion) =>
    startClient(t, address, { protocolVersion, ...willOf(`v${protocolVersion}`) }),
  );
  await Promise.all(devices.map((device) => next(device, 'connect')));
  await connectClient(t, address, willOf('gone'));
  for (let count = 0; count < times; count += 1) {
    await restart();
    await within(60_000, () => devices.every(({ connected }) => connected), 'the devices reconnect');
  }
  const { mqtt, take } = await connectClient(t, address);
  await mqtt.subscribeAsync('status/+', { qos: 1 });
  t.deepEqual(await take(1), ['status/gone offline']);
  await mqtt.publishAsync('status/end', 'x', { qos: 1 });
  t.deepEqual(await take(1), ['status/end x']);
  await Promise.all(devices.map((device) => device.endAsync()));
}

test('a restart of a single broker publishes only the will of the device that does not return', async (t) => {
  const broker = await startMqttBroker(t, { sets: ['mqtt.willGrace=8s'] });
  await checkWills(t, broker.mqttAddress, () => broker.restart());
});

for (const [title, grace, clientId] of [
  ['mqtt.willGrace is 0s', '0s', 'a'],
  ['the client has no id', '1h', ''],
] as const)
  test(`a restart publishes a will at once if ${title}`, async (t) => {
    const broker = await startMqttBroker(t, { sets: [`mqtt.willGrace=${grace}`] });
    await connectClient(t, broker.mqttAddress, willOf(clientId));
    await broker.restart();
    const { mqtt, take } = await connectClient(t, broker.mqttAddress, { clientId });
    await mqtt.subscribeAsync('status/+');
    t.deepEqual(await take(1), [`status/${clientId} offline`]);
  });

test('with mqtt.onUnavailable=refuse, a broker without a leader sends a CONNACK', async (t) => {
  await using cluster = await startInProcess({ brokers: 3, mqtt: true, sets: ['mqtt.onUnavailable=refuse'] });
  const [{ mqttAddress = '' } = {}, ...majority] = cluster.brokers;
  for (const { name } of majority) await cluster.kill(name, 'SIGINT');
  await t.throwsAsync(connectClient(t, mqttAddress), { code: 0x88 });
});

/** Connects default clients to a broker while the others are stopped, and waits until their first subscriptions deliver. */
async function checkOutage(t: ExecutionContext, cluster: LocalCluster): Promise<void> {
  const [{ mqttAddress = '', amqpAddress = '' } = {}, ...majority] = cluster.brokers;
  for (const { name } of majority) await cluster.kill(name, 'SIGINT');
  const clients = versions.map((protocolVersion) =>
    startClient(t, mqttAddress, { protocolVersion }).subscribe('news'),
  );
  const amqp = rhea.create_container().connect(splitAddress(amqpAddress));
  t.teardown(() => {
    const setReconnect: unknown = amqp['set_reconnect'];
    if (typeof setReconnect === 'function') Reflect.apply(setReconnect, amqp, [false]);
    amqp.close();
  });
  amqp.open_receiver('jobs');
  amqp.open_sender('jobs').on('sendable', ({ sender }: EventContext) => sender?.send({ body: 'x' }));
  await Promise.all([
    ...clients.map((client) => next(client, 'close')),
    new Promise((resolve) => amqp.on('disconnected', resolve)),
  ]);

  const waiting = new Set<object>([amqp, ...clients]);
  for (const client of clients) client.once('message', () => waiting.delete(client));
  amqp.once('message', () => waiting.delete(amqp));
  for (const { name } of majority) cluster.restart(name);
  clients[0]?.publish('news', 'x', { qos: 1, retain: true });
  await within(60_000, () => waiting.size === 0, 'every client receives a message');
  await new Promise((resolve) => amqp.once('connection_close', resolve).close());
}

test('default clients outlast a lost majority, and a planned restart of a leader or follower spares their wills', async (t) => {
  const sets = ['mqtt.willGrace=10s', 'drainTimeout=2s', 'createTopicsOnUse=true'];
  await using cluster = await startInProcess({ brokers: 3, mqtt: true, amqp: true, sets });
  await checkOutage(t, cluster);
  await cluster.waitReady();
  const name = await cluster.leader();
  const { mqttAddress = '' } = cluster.brokers.find((broker) => broker.name === name) ?? {};
  // The broker is a follower at its second restart.
  await checkWills(
    t,
    mqttAddress,
    async () => {
      await cluster.kill(name, 'SIGTERM');
      cluster.restart(name);
    },
    2,
  );
});
