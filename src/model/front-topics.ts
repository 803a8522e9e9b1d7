import { defaultMqttTopic } from './mqtt/inspection.ts';
import type { TopicConfig } from './topics.ts';
import { claimsTopic } from './sessions/claims.ts';

/** Starts the problem of a broker whose MQTT, AMQP or STOMP front cannot use its topic. */
export const frontProblem = 'it cannot serve';

/**
 * Whether a topic has the settings with which the MQTT, AMQP and STOMP fronts store their state. Such a topic must keep one queue
 * in one broker group, even before a client has stored a session in it.
 */
export function isFrontTopic({ name, type, queues, index }: TopicConfig): boolean {
  if (queues !== 1 || (type !== 'NORMAL' && type !== 'MIXED')) return false;
  return name === claimsTopic ? type === 'MIXED' : name === defaultMqttTopic || index === 'levels';
}
