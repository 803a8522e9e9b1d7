import { z } from 'zod';
import { key } from './key.ts';
import { duration } from './quantity.ts';
import { formatDuration } from './units.ts';

export interface MqttSettings {
  readonly listen: string;
  readonly topic: string;
  readonly maxSessionExpiryMs: number;
}

const topicName = z.string().regex(/^[\w-]{1,127}$/, 'expected 1..127 letters, digits, "_" or "-"');

export const mqttKeys = {
  'mqtt.topic': key(topicName, {
    type: 'name',
    about:
      'Topic that stores all MQTT messages, sessions and retained messages. It is created on first use. Brokers with different values form separate MQTT servers.',
    fallback: 'mqtt',
  }),
  'mqtt.maxSessionExpiry': key(duration('1s', '36500d', '72h'), {
    type: 'duration',
    about:
      'Maximum time for which the session of a disconnected MQTT client is kept. The messages that wait for it are kept as long.',
    fallback: '72h',
    show: formatDuration,
  }),
  'mqtt.maxOfflineMessages': key(z.coerce.number().int().min(0).max(1_000_000), {
    type: 'number',
    about:
      'Maximum number of messages that wait for a disconnected MQTT client. The leader drops and counts the oldest ones beyond it. 0 means no limit. Must be the same on all brokers.',
    fallback: '0',
  }),
};

interface MqttValues {
  readonly 'mqtt.listen': string | undefined;
  readonly 'mqtt.topic': string;
  readonly 'mqtt.maxSessionExpiry': number;
}

/** Returns undefined if MQTT is off. */
export function readMqtt(values: MqttValues): MqttSettings | undefined {
  const { 'mqtt.listen': listen, 'mqtt.topic': topic, 'mqtt.maxSessionExpiry': maxSessionExpiryMs } = values;
  return listen === undefined ? undefined : { listen, topic, maxSessionExpiryMs };
}
