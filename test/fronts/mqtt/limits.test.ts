import test from 'ava';
import { connectClient } from './connection/clients.ts';
import { startMqttBroker } from './support.ts';

test('thousands of subscriptions and a retained message of 4 MiB survive a restart', async (t) => {
  const broker = await startMqttBroker(t, {
    sets: ['mqtt.maxSubscriptions=3001', 'mqtt.maxKeepAlive=5m', 'commitLog.segmentBytes=16MiB'],
  });
  const home = { clientId: 'home', clean: false, keepalive: 0, properties: { sessionExpiryInterval: 600 } };
  const first = await connectClient(t, broker.mqttAddress, home);
  t.is(first.connack.properties?.serverKeepAlive, 300);
  const devices = 'x'.repeat(4 << 20);
  await first.mqtt.publishAsync('devices', devices, { qos: 1, retain: true });
  await first.mqtt.subscribeAsync(
    Array.from({ length: 3000 }, (_, index) => `entity/${index}`),
    { qos: 1 },
  );
  await first.mqtt.endAsync();
  await broker.restart();

  const { mqtt, take } = await connectClient(t, broker.mqttAddress, home);
  await mqtt.publishAsync('entity/2999', 'on', { qos: 1 });
  t.deepEqual(await take(1), ['entity/2999 on']);
  await mqtt.subscribeAsync('devices', { qos: 1 });
  t.true((await take(1))[0] === `devices ${devices}`);
  await t.throwsAsync(mqtt.subscribeAsync('excess'), { message: /Quota exceeded/ });
  t.is((await broker.flotilla.admin.mqtt.session('home'))?.subscriptions.length, 3001);
});
