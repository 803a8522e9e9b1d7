import { key } from './key.ts';
import { quantity } from './quantity.ts';
import { formatDuration, parseDuration } from './units.ts';

/** The value of `never`. It is finite, so that it survives serialization as JSON. */
export const neverMs = Number.MAX_SAFE_INTEGER;

const expiry = quantity(
  (text) => (text === 'never' ? neverMs : parseDuration(text)),
  ['1s', 'never', '30d or never'],
);

export const consumerGroupKeys = {
  'consumerGroups.idleExpiry': key(expiry, {
    type: 'duration|never',
    about:
      'How long a consumer group or durable subscription may have no consumer on a topic before it loses its offsets and its backlog there. `flotilla group set --idle-expiry` overrides it. Does not apply to JMS queues or MQTT sessions. Must be the same on all brokers.',
    fallback: 'never',
    show: (value) => (value === neverMs ? 'never' : formatDuration(value)),
  }),
};
