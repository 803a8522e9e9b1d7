import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import type { MqttSettings } from '../../src/config/mqtt-config.ts';

function mqttOf(...sets: string[]): MqttSettings | undefined {
  const members = [{ name: 'a', clientAddress: '127.0.0.1:10911', peerAddress: '127.0.0.1:10912' }];
  const flags = { cluster: 'test', group: 'g0', name: 'a', dataDir: 'data', members };
  return resolveBrokerConfig({ env: {}, flags, sets }).mqtt;
}

test('MQTT is off until mqtt.listen is set', (t) => {
  const listen = '0.0.0.0:1883';
  t.is(mqttOf(), undefined);
  t.deepEqual(mqttOf(`mqtt.listen=${listen}`), {
    listen,
    topic: 'mqtt',
    maxSessionExpiryMs: 72 * 3_600_000,
    maxSubscriptions: 20_000,
    maxRetainedBytes: 4 << 20,
    maxKeepAliveSeconds: undefined,
    onDenied: 'refuse',
    onUnavailable: 'close',
    willGraceMs: 30_000,
  });
});

test('each MQTT setting is read', (t) => {
  const limits = ['mqtt.maxSubscriptions=9', 'mqtt.maxRetainedBytes=16KiB', 'mqtt.maxKeepAlive=1500ms'];
  t.deepEqual(
    mqttOf(
      'mqtt.listen=h:5',
      'mqtt.topic=fleet',
      'mqtt.maxSessionExpiry=1m',
      'mqtt.onDenied=discard',
      'mqtt.onUnavailable=refuse',
      'mqtt.willGrace=0s',
      ...limits,
    ),
    {
      listen: 'h:5',
      topic: 'fleet',
      maxSessionExpiryMs: 60_000,
      maxSubscriptions: 9,
      maxRetainedBytes: 16_384,
      maxKeepAliveSeconds: 2,
      onDenied: 'discard',
      onUnavailable: 'refuse',
      willGraceMs: 0,
    },
  );
});

test('an invalid MQTT setting is refused by name', (t) => {
  for (const set of [
    'mqtt.listen=1883',
    'mqtt.topic=site/#',
    'mqtt.maxSessionExpiry=3600',
    'mqtt.maxOfflineMessages=-1',
    'mqtt.maxSubscriptions=0',
    'mqtt.maxRetainedBytes=5MiB',
    'mqtt.maxKeepAlive=1d',
    'mqtt.onDenied=allow',
    'mqtt.onUnavailable=wait',
    'mqtt.willGrace=2h',
  ])
    t.throws(() => mqttOf(set), { message: new RegExp(set.slice(0, set.indexOf('='))) });
});
