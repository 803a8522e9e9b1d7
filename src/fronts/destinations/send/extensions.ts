import { hash } from 'node:crypto';
import { done, refused, type Checked, type Refusal } from '../../../errors/outcome.ts';
import { shorten } from '../../../gateway/api.ts';
import type { Destination, Message } from '../contracts.ts';
import type { Storable } from '../stored/encode.ts';

/** A dead letter is delivered without this property, because the broker would otherwise discard it when a client sends it again. */
export const duplicateIdProperty = '_AMQ_DUPL_ID';

/**
 * Applies the properties with which applications of ActiveMQ and Artemis control a delivery. The protocol's own fields take precedence.
 * @param properties the AMQP application properties, or the STOMP headers
 * @param textOf returns '' for a value that is not set
 */
export function applyExtensions<Value>(
  message: Message,
  properties: ReadonlyMap<unknown, Value>,
  nowMs: number,
  textOf: (value: Value | undefined, name: string) => string,
): Message | Refusal {
  let result = message;
  for (const name of properties.keys()) {
    if (typeof name !== 'string' || !(name.startsWith('AMQ_') || name.startsWith('_AMQ_'))) continue;
    const value = textOf(properties.get(name), name);
    if (value === '') continue;
    const change = changeOf(result, name, value, nowMs);
    if (change.kind === 'refused') return change;
    result = { ...result, ...change.value };
  }
  return result;
}

/** Derives the message id from a duplicate id. The hash includes the destination, because several can share a topic. */
export function withDuplicateId(
  storable: Storable,
  { kind, name }: Destination,
  duplicateId: string | undefined,
): Storable {
  if (duplicateId === undefined) return storable;
  const id = `01${hash('sha256', `${kind}\0${name}\0${duplicateId}`).slice(0, 32).toUpperCase()}`;
  return { ...storable, content: { id, ...storable.content } };
}

function changeOf(message: Message, name: string, value: string, nowMs: number): Checked<Partial<Message>> {
  switch (name) {
    case duplicateIdProperty:
      return done({ duplicateId: value });
    case '_AMQ_GROUP_ID':
      return done({ messageGroup: message.messageGroup ?? value });
    case 'AMQ_SCHEDULED_DELAY':
      return schedule(message, name, value, nowMs);
    case 'AMQ_SCHEDULED_TIME':
    case '_AMQ_SCHED_DELIVERY':
      return schedule(message, name, value, 0);
    default:
      return refusalOf(name, value) ?? done({});
  }
}

function refusalOf(name: string, value: string): Refusal | undefined {
  switch (name) {
    case 'AMQ_SCHEDULED_REPEAT':
    case 'AMQ_SCHEDULED_PERIOD':
    case 'AMQ_SCHEDULED_CRON':
      return value === '0' ? undefined : unsupported(name, 'send one delayed message for each delivery');
    case 'AMQ_SCHEDULER_ACTION':
      return unsupported(name, 'manage delayed messages with the flotilla command');
    case '_AMQ_LVQ_NAME':
      return unsupported(name, 'let the consumer skip outdated values, or use retained MQTT messages');
    default:
      return undefined;
  }
}

function schedule(message: Message, name: string, value: string, startMs: number): Checked<Partial<Message>> {
  if (!/^\d{1,15}$/.test(value))
    return refused(
      'INVALID_ARGUMENT',
      `${name} must be a non-negative integer of milliseconds, but is ${shorten(value)}`,
    );
  return done(Number(value) === 0 ? {} : { deliverAtMs: message.deliverAtMs ?? startMs + Number(value) });
}

function unsupported(name: string, advice: string): Refusal {
  return refused('UNSUPPORTED', `${name} is not supported; ${advice}`);
}
