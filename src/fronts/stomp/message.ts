import { parseAddress } from '../destinations/address.ts';
import type { Delivery, Destination, Message } from '../destinations/contracts.ts';
import { booleanHeader, integerHeader, invalid, quote, type Frame, type Head } from './frame.ts';

const propertyOfHeader = new Map([
  ['content-type', 'contentType'],
  ['correlation-id', 'JMSCorrelationID'],
  ['reply-to', 'JMSReplyTo'],
  ['type', 'JMSType'],
  ['priority', 'JMSPriority'],
]);
const headerOfProperty = new Map([...propertyOfHeader].map(([header, property]) => [property, header]));

/** The headers that the broker interprets or sets. They are never copied to or from properties, so a producer cannot forge them. */
const brokerHeaders = new Set([
  'destination',
  'content-length',
  'receipt',
  'transaction',
  'message-id',
  'subscription',
  'ack',
  'redelivered',
  'delivery-count',
  'persistent',
  'expires',
  'JMSXGroupID',
  'AMQ_SCHEDULED_DELAY',
  'AMQ_SCHEDULED_TIME',
]);
const maxPriority = 9;

export function toDestination(address: string): Destination {
  const destination = parseAddress(address);
  if (destination.name.startsWith('/'))
    invalid(`the destination ${quote(address)} is not supported; use /queue/NAME or /topic/NAME`);
  return destination;
}

/** Converts a SEND frame. */
export function toMessage({ head, body }: Frame, nowMs: number): Message {
  if ((integerHeader(head, 'priority') ?? 0) > maxPriority)
    invalid(`the header priority must be 0 to ${maxPriority}`);
  const replyTo = head.headers.get('reply-to');
  if (replyTo !== undefined) toDestination(replyTo);
  const delayMs = integerHeader(head, 'AMQ_SCHEDULED_DELAY') ?? 0;
  const expiresAtMs = integerHeader(head, 'expires');
  return {
    body,
    properties: toProperties(head),
    amqp: undefined,
    messageGroup: head.headers.get('JMSXGroupID'),
    deliverAtMs: integerHeader(head, 'AMQ_SCHEDULED_TIME') ?? (delayMs === 0 ? undefined : nowMs + delayMs),
    expiresAtMs: expiresAtMs === 0 ? undefined : expiresAtMs,
  };
}

function toProperties(head: Head): Message['properties'] {
  const properties: [string, string][] = [];
  for (const [name, value] of head.headers) {
    if (brokerHeaders.has(name)) continue;
    if (name.startsWith('AMQ_SCHEDULED_'))
      invalid(`the header ${quote(name)} is not supported; send one delayed message for each delivery`);
    properties.push([propertyOfHeader.get(name) ?? name, value]);
  }
  const isPersistent = booleanHeader(head, 'persistent');
  if (isPersistent !== undefined)
    properties.push(['JMSDeliveryMode', isPersistent ? 'PERSISTENT' : 'NON_PERSISTENT']);
  return Object.fromEntries(properties);
}

/** Returns the headers of a MESSAGE frame that do not depend on the subscription. */
export function toHeaders({ message, id, attempt }: Delivery): Map<string, string | undefined> {
  const headers = new Map<string, string | undefined>()
    .set('message-id', id)
    .set('redelivered', String(attempt > 1))
    .set('delivery-count', String(attempt))
    .set('expires', message.expiresAtMs?.toString())
    .set('JMSXGroupID', message.messageGroup);
  for (const [name, value] of Object.entries(message.properties)) {
    if (!isDeliverable(name.trim())) continue;
    // If another property has the header's name, the JMS property keeps its own name.
    const header = headerOfProperty.get(name) ?? name;
    if (name === 'JMSDeliveryMode') headers.set('persistent', String(value !== 'NON_PERSISTENT'));
    else headers.set(Object.hasOwn(message.properties, header) ? name : header, value);
  }
  return headers;
}

/** `expires` replaces `JMSExpiration`. Otherwise, a dead letter that a client sends again would expire at once. */
function isDeliverable(property: string): boolean {
  return property !== '' && property !== 'JMSExpiration' && !brokerHeaders.has(property);
}
