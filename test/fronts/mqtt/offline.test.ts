import test from 'ava';
import { connect, connectAsync } from 'mqtt';
import { within } from '../../support/wait.ts';
import { startMqttBroker } from './support.ts';

test('a device receives its newest messages after retention has deleted the traffic around them', async (t) => {
  const broker = await startMqttBroker(t, {
    sets: ['commitLog.segmentBytes=1MiB', 'commitLog.retention.maxBytes=3MiB', 'mqtt.maxOfflineMessages=2'],
  });
  const url = `mqtt://${broker.mqttAddress}`;
  const options = { clean: false, reconnectPeriod: 0 };
  // MQTT 5 defaults to a Session Expiry of 0, so the second device resumes its session for the last time.
  const devices = [
    { clientId: 'meter', protocolVersion: 4 },
    { clientId: 'leaving', protocolVersion: 5 },
  ] as const;
  for (const { clientId } of devices) {
    const away = await connectAsync(url, { clientId, ...options });
    // These fill the first page of subscriptions, so the leader must read the later pages.
    await away.subscribeAsync(Array.from({ length: 300 }, (_, index) => `idle/${index}`));
    await away.subscribeAsync(['cmd/meter', `live/${clientId}`], { qos: 2 });
    await away.endAsync();
  }
  const publisher = await connectAsync(url, { reconnectPeriod: 0 });
  for (const command of ['a', 'b', 'c']) await publisher.publishAsync('cmd/meter', command, { qos: 2 });
  for (let count = 0; count < 60; count += 1)
    await publisher.publishAsync('data', Buffer.alloc(100_000), { qos: 1 });
  await publisher.endAsync();
  await within(
    60_000,
    async () => {
      const { queues } = await broker.flotilla.admin.topic('mqtt');
      return queues.every(({ minOffset }) => minOffset > 3);
    },
    'the commands are trimmed',
  );
  await broker.restart();

  for (const identity of devices) {
    const received: string[] = [];
    const device = connect(url, { ...identity, ...options }).on('message', (_name, payload) =>
      received.push(String(payload)),
    );
    t.teardown(() => device.endAsync(true));
    device.publish(`live/${identity.clientId}`, 'live', { qos: 2 });
    await within(30_000, () => received.includes('live'), 'the live message arrives');
    t.deepEqual(received, ['b', 'c', 'live']);
  }
});
