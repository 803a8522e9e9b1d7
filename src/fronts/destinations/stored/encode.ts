import { done, refused, type Checked, type Refusal } from '../../../errors/outcome.ts';
import { limits, Rejected } from '../../../gateway/api.ts';
import { encodeEnvelope, type Envelope } from '../../../model/message/jms-envelope.ts';
import type { MessageContent } from '../../../model/message/record-encoder.ts';
import { hasControlCharacter, PropertyBudget } from '../../../model/message/user-property.ts';
import { accepts, typeAdvice, isOrdered } from '../../../model/topics.ts';
import type { Message } from '../contracts.ts';
import { destinationLimits } from '../limits.ts';
import type { Target } from '../targets.ts';
import { messageGroupOfId, placeholderGroup } from '../../../model/message/jms-group.ts';

/** A message in the form that `RecordEncoder` takes. */
export interface Storable {
  readonly content: MessageContent;
  readonly envelope: Buffer;
}

type Properties = Message['properties'];

const noGroup = {};
const defaultPriority = 4;
/** A longer correlation id or type is only a property, so that the key and tag leave room for the properties. */
const labelCharsMax = 1024;
/** The latest time that a `Date` can hold. */
const timeMsMax = 8.64e15;
const recordOverheadBytes = 256;

/** Estimates the memory that a message needs until it is stored. */
export function sizeOf({ body, amqp, properties }: Message): number {
  let bytes = recordOverheadBytes + body.length + (amqp?.length ?? 0);
  for (const name in properties) bytes += name.length + (properties[name]?.length ?? 0);
  return bytes;
}

/** Converts a message to its stored form. The result is always valid in a pack, so one message cannot get its neighbors refused. */
export function toStorable(
  message: Message,
  target: Target,
  sender: string,
  nowMs: number,
): Checked<Storable> {
  const { body, amqp } = message;
  const deliverAtMs = wholeTime(message.deliverAtMs);
  const delayedUntilMs = delayOf(deliverAtMs, target, nowMs);
  const key = labelOf(message.properties['JMSCorrelationID']);
  const tag = target.tag ?? tagOf(message);
  const { properties, overflow } = splitProperties(withHeaders(message), (key ?? '') + (tag ?? ''));
  const nonStrings = target.storesTypes ? message.nonStrings : undefined;
  const envelope = encodeEnvelope({ sender, deliverAtMs, overflow, amqp, sentTo: target.sentTo, nonStrings });
  const priority = target.type === 'PRIORITY' ? priorityOf(message) : undefined;
  const keys = key === undefined ? undefined : [key];
  const { messageGroup, jmsGroup } = groupOf(message, target, delayedUntilMs);
  const content = {
    body,
    tag,
    keys,
    properties,
    messageGroup,
    jmsGroup,
    priority,
    deliverAtMs: delayedUntilMs,
  };
  return typeProblem(content, target) ?? sizeProblem(body, envelope) ?? done({ content, envelope });
}

function wholeTime(ms: number | undefined): number | undefined {
  return ms !== undefined && ms > 0 ? Math.min(Math.ceil(ms), timeMsMax) : undefined;
}

function delayOf(deliverAtMs: number | undefined, { type }: Target, nowMs: number): number | undefined {
  if (deliverAtMs !== undefined && deliverAtMs > nowMs) return deliverAtMs;
  return type === 'DELAY' ? nowMs : undefined;
}

function labelOf(text = ''): string | undefined {
  return text.trim() === '' || text.length > labelCharsMax || hasControlCharacter(text) ? undefined : text;
}

function tagOf({ properties }: Message): string | undefined {
  const type = labelOf(properties['JMSType']);
  return type?.includes('|') === true ? undefined : type;
}

function priorityOf({ properties }: Message): number {
  const text = properties['JMSPriority'] ?? '';
  return /^\d{1,3}$/.test(text) ? Number(text) : defaultPriority;
}

/** A temporary destination has only one connection that reads it, so its group id is only a property. */
function groupOf(
  { messageGroup: id = '' }: Message,
  { type, tag }: Target,
  delayedUntilMs: number | undefined,
): Pick<MessageContent, 'messageGroup' | 'jmsGroup'> {
  if (id === '' || tag !== undefined) return type === 'FIFO' ? { messageGroup: placeholderGroup() } : noGroup;
  const name = messageGroupOfId(id);
  return isOrdered(type) && delayedUntilMs === undefined ? { messageGroup: name } : { jmsGroup: name };
}

function withHeaders({ properties: given, expiresAtMs, messageGroup }: Message): Properties {
  const properties = messageGroup === undefined ? given : { JMSXGroupID: messageGroup, ...given };
  const timeMs = wholeTime(expiresAtMs);
  return timeMs === undefined ? properties : { ...properties, JMSExpiration: String(timeMs) };
}

/** If not all properties fit, the JMS headers take precedence, because expiry and most selectors depend on them. */
function splitProperties(
  properties: Properties,
  keyAndTag: string,
): { properties: Properties; overflow: Envelope['overflow'] } {
  const trial = new PropertyBudget(keyAndTag);
  if (Object.keys(properties).every((name) => trial.admits(name, properties[name] ?? '')))
    return { properties, overflow: [] };
  const budget = new PropertyBudget(keyAndTag);
  const kept: [string, string][] = [];
  const overflow: [string, string][] = [];
  for (const entry of Object.entries(properties).sort(([a], [b]) => rankOf(a) - rankOf(b)))
    (budget.admits(...entry) ? kept : overflow).push(entry);
  return { properties: Object.fromEntries(kept), overflow };
}

function rankOf(name: string): number {
  if (name === 'JMSExpiration') return 0;
  return name.startsWith('JMS') || name === 'contentType' ? 1 : 2;
}

function typeProblem({ jmsGroup, deliverAtMs }: MessageContent, target: Target): Refusal | undefined {
  const { type } = target;
  if (type === 'TRANSACTION')
    return mismatch(target, 'AMQP and STOMP clients need a topic of another type, such as MIXED');
  if (type === 'PRIORITY' && jmsGroup !== undefined)
    return mismatch(
      target,
      'priorities would reorder a message group, so remove the JMSXGroupID or use a MIXED topic',
    );
  if (deliverAtMs !== undefined && !accepts(type, 'DELAY'))
    return mismatch(target, `for a delivery delay, ${typeAdvice({ name: target.topic, type }, 'DELAY')}`);
  return undefined;
}

function mismatch({ topic, type }: Target, advice: string): Refusal {
  return refused('TOPIC_TYPE_MISMATCH', `topic ${topic} has the type ${type}; ${advice}`);
}

function sizeProblem(body: Buffer, envelope: Buffer): Refusal | undefined {
  const { envelopeBytes } = destinationLimits;
  if (body.length > limits.bodyBytes)
    return new Rejected(
      'bodyTooLarge',
      `the body has ${body.length} bytes; the limit is ${limits.bodyBytes}`,
    );
  if (envelope.length <= envelopeBytes) return undefined;
  return new Rejected(
    'propertiesTooLarge',
    `the headers and properties need ${envelope.length} bytes; the limit is ${envelopeBytes}`,
  );
}
