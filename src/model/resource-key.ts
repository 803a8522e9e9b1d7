import { Reader, Writer } from '../bytes/bytes.ts';
import { skipField } from '../bytes/protobuf.ts';
import { resourceTag } from './message/fields.ts';

/**
 * The namespace and name of a topic or consumer group. The string form, `name` or `namespace%name`, is called a resource key. A
 * namespace cannot contain `%`, and a resource key that begins with `%` has no namespace.
 */
export interface Resource {
  /** The namespace of the topic or consumer group, or '' if it has none. */
  readonly namespace: string;
  readonly name: string;
}

/** Returns the full name of a topic or consumer group: `namespace%name`, or just `name` if it has no namespace. */
export function resourceKey({ namespace, name }: Resource): string {
  return namespace === '' ? name : `${namespace}%${name}`;
}

/** Splits the full name of a topic or consumer group at the first `%`. A name that begins with `%` has no namespace. */
export function splitKey(key: string): Resource {
  const percent = key.indexOf('%');
  if (percent <= 0) return { namespace: '', name: key };
  return { namespace: key.slice(0, percent), name: key.slice(percent + 1) };
}

/** Prefixes a topic or consumer group name with the client's namespace, unless the name already includes a namespace. */
export function keyIn(namespace: string, name: string): string {
  return namespace === '' || splitKey(name).namespace !== '' ? name : resourceKey({ namespace, name });
}

/** Encodes a protobuf `Resource`. */
export function resourceField({ namespace, name }: Resource): Buffer {
  const writer = new Writer({ capacity: 256 });
  if (namespace !== '') writer.varint(resourceTag.resourceNamespace).string(namespace);
  return writer.varint(resourceTag.name).string(name).finish();
}

/** Decodes a protobuf `Resource` to the full name of a topic or consumer group (`name` or `namespace%name`). @throws DecodeError */
export function readResource(bytes: Buffer): string {
  const reader = new Reader(bytes);
  let namespace = '';
  let name = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === resourceTag.resourceNamespace) namespace = reader.string();
    else if (tag === resourceTag.name) name = reader.string();
    else skipField(reader, tag);
  }
  return resourceKey({ namespace, name });
}

const deadLetterPrefix = '%DLQ%';

/** Returns a consumer group's dead-letter topic: `%DLQ%<group>`, in the consumer group's namespace. */
export function deadLetterTopicOf(group: string): Resource {
  const { namespace, name } = splitKey(group);
  return { namespace, name: `${deadLetterPrefix}${name}` };
}

export function deadLetterKey(group: string): string {
  return resourceKey(deadLetterTopicOf(group));
}

/** Returns the consumer group that owns a dead-letter topic, or undefined for any other topic. */
export function groupOfDeadLetters(topic: string): string | undefined {
  return groupAfter(deadLetterPrefix, topic);
}

/**
 * Whether a consumer group's unacknowledged messages on a topic count as lag. They do not on the group's own dead-letter topic,
 * where its progress only records which dead letters were redriven.
 */
export function countsAsLag(topic: string, group: string): boolean {
  return groupOfDeadLetters(topic) !== group;
}

const retryPrefix = '%RETRY%';

/** Returns the topic in which messages wait that a classic consumer failed to process: `%RETRY%<group>`, in the group's namespace. */
export function retryKey(group: string): string {
  const { namespace, name } = splitKey(group);
  return resourceKey({ namespace, name: `${retryPrefix}${name}` });
}

/** Returns the consumer group that owns a retry topic, or undefined for any other topic. */
export function groupOfRetries(topic: string): string | undefined {
  return groupAfter(retryPrefix, topic);
}

function groupAfter(prefix: string, topic: string): string | undefined {
  if (topic.startsWith(prefix)) return topic.slice(prefix.length);
  const { namespace, name } = splitKey(topic);
  if (namespace === '' || !name.startsWith(prefix)) return undefined;
  return resourceKey({ namespace, name: name.slice(prefix.length) });
}

const expiredPrefix = '%EXPIRED%';

/** Returns the topic that collects messages from expired transactions on `topic`. It is `%EXPIRED%<topic>`, in the same namespace. */
export function expiredTopicOf(topic: string): Resource {
  const { namespace, name } = splitKey(topic);
  return { namespace, name: `${expiredPrefix}${name}` };
}

export function isExpiredTopic(topic: string): boolean {
  return splitKey(topic).name.startsWith(expiredPrefix);
}

/** Whether each broker group creates its own topic of this name on demand. Such a topic has no placement and never moves. */
export function isPerBrokerGroup(topic: string): boolean {
  return (groupOfDeadLetters(topic) ?? groupOfRetries(topic)) !== undefined || isExpiredTopic(topic);
}
