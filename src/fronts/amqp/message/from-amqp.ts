import { formatAddress, parseAddress } from '../../destinations/address.ts';
import type { Destination, Message } from '../../destinations/contracts.ts';
import { applyExtensions } from '../../destinations/send/extensions.ts';
import { Uuid, type Value } from '../codec/values.ts';
import { AmqpError, errorOf } from '../errors.ts';
import { envelopeOf } from './envelope.ts';
import type { Sections } from './sections.ts';

const defaultPriority = 4;
const highestPriority = 9;

/** Converts a client's message to the form that all protocols share. */
export function fromAmqp(sections: Sections, nowMs: number): Message {
  const { header, properties } = sections;
  const delayMs = timeAnnotation(sections, 'x-opt-delivery-delay');
  const deliverAtMs = timeAnnotation(sections, 'x-opt-delivery-time') ?? after(nowMs, delayMs);
  const message: Message = {
    body: sections.bytes.subarray(sections.bodyStart, sections.bodyEnd),
    properties: textProperties(sections),
    nonStrings: nonStringsOf(sections),
    amqp: envelopeOf(sections),
    messageGroup: properties.groupId,
    deliverAtMs,
    expiresAtMs: after(0, properties.expiresAtMs) ?? after(nowMs, header.ttlMs),
  };
  const extended = applyExtensions(message, sections.applicationProperties, nowMs, extensionText);
  if ('code' in extended) throw errorOf(extended);
  return extended;
}

function extensionText(value: Value | undefined, name: string): string {
  const text = Buffer.isBuffer(value) ? value.toString('latin1') : textOf(value ?? '');
  if (text !== undefined) return text;
  throw new AmqpError(
    'amqp:invalid-field',
    `the property ${name} must be a string, a number, a UUID or binary`,
  );
}

/** Returns the destination of a message that was sent on a link without a target address. */
export function relayDestination({ properties, annotations }: Sections): Destination {
  if (properties.to === undefined)
    throw new AmqpError(
      'amqp:invalid-field',
      'the link has no target address, so each message must have a "to" address',
      'to',
    );
  const type = annotations.get('x-opt-jms-dest');
  const destination = parseAddress(properties.to, kindOf(type));
  return type === 0 ? { isDeclared: true, ...destination } : destination;
}

/** Clients send 0 for a time that is not set. */
function after(startMs: number, durationMs: number | undefined): number | undefined {
  return durationMs === undefined || durationMs <= 0
    ? undefined
    : Math.min(startMs + durationMs, Number.MAX_SAFE_INTEGER);
}

function timeAnnotation({ annotations }: Sections, name: string): number | undefined {
  const value = annotations.get(name) ?? 0;
  if (typeof value === 'number' && Number.isSafeInteger(value)) return after(0, value);
  throw new AmqpError('amqp:invalid-field', `the annotation ${name} must be a whole number of milliseconds`);
}

/** The JMS mapping numbers a queue 0, a topic 1, a temporary queue 2 and a temporary topic 3. */
function kindOf(type: Value | undefined): Destination['kind'] | undefined {
  if (type === undefined) return undefined;
  return type === 1 || type === 3 ? 'topic' : 'queue';
}

function nonStringsOf({ applicationProperties }: Sections): string[] {
  const names: string[] = [];
  for (const [name, value] of applicationProperties)
    if (typeof name === 'string' && typeof value !== 'string' && typeof value !== 'object') names.push(name);
  return names;
}

function textProperties({
  header,
  annotations,
  properties,
  applicationProperties,
}: Sections): Record<string, string> {
  const texts: Record<string, string> = {};
  const set = (name: string, value: Value | undefined): void => {
    const text = textOf(value);
    if (text !== undefined) texts[name] = text;
  };
  set('JMSDeliveryMode', header.isDurable ? 'PERSISTENT' : 'NON_PERSISTENT');
  set('JMSPriority', Math.min(header.priority ?? defaultPriority, highestPriority));
  set('JMSMessageID', properties.messageId);
  set('JMSCorrelationID', properties.correlationId);
  set('JMSType', properties.subject);
  set('JMSTimestamp', properties.createdAtMs);
  set('contentType', properties.contentType);
  set('JMSXGroupID', properties.groupId);
  if (properties.groupId !== undefined) set('JMSXGroupSeq', properties.groupSequence);
  if (properties.replyTo !== undefined)
    set(
      'JMSReplyTo',
      formatAddress(parseAddress(properties.replyTo, kindOf(annotations.get('x-opt-jms-reply-to')))),
    );
  for (const [name, value] of applicationProperties)
    if (typeof name === 'string' && !Object.hasOwn(texts, name)) set(name, value);
  return texts;
}

/** Null, binary, decimal and compound values have no text form, so only AMQP consumers see them. */
function textOf(value: Value | undefined): string | undefined {
  if (value === undefined) return undefined;
  if (typeof value !== 'object') return String(value);
  return value instanceof Uuid ? value.text : undefined;
}
