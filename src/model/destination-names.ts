// Maps the names of JMS destinations to topic names, which consist of ASCII letters, digits, `%`, `|`, `_` and `-`. The mapping
// determines where messages are stored, so it must never change (docs/reference/protocols.md).
import { hash } from 'node:crypto';
import { queueGroup, queueOfDeadLetters } from './jms.ts';
import { deadLetterKey, isPerBrokerGroup, splitKey } from './resource-key.ts';

export type DestinationKind = 'queue' | 'topic';

/** A queue's name must leave room for the prefixes of its consumer group and its dead-letter topic. */
const charsMax = { queue: 114, topic: 127 } as const;
const folderBytesMax = 255;
/** How much of a long name is kept: at most this many characters, and this many bytes of the percent-encoded folder name. */
const kept = { chars: 96, folderBytes: 220 } as const;
const digestChars = 16;
/** Clients write the prefix before the queue's whole name, whereas a topic name has it after the namespace. */
const deadLetterAddress = /^%DLQ%queue-(.+)/;

/** Replaces each dot with `|`, and each other invalid character with `_xHEX_`. A prefix maps to a prefix, which access rules need. */
export function escapeName(name: string): string {
  return name
    .replaceAll('.', '|')
    .replaceAll(/[^\w%|-]/gu, (char) => `_x${(char.codePointAt(0) ?? 0).toString(16).toUpperCase()}_`);
}

/** Returns the start of an escaped name that remains if the name is shortened. */
export function keptPart(escaped: string): string {
  let part = escaped.slice(0, kept.chars);
  while (encodeURIComponent(part).length > kept.folderBytes) part = part.slice(0, -1);
  return part;
}

/** Returns the topic that stores a destination's messages. If the name is too long, a hash replaces its end. */
export function topicOfDestination(kind: DestinationKind, name: string): string {
  const topic = escapeName(name);
  const queue = deadLetterAddress.exec(topic)?.[1] ?? queueOfDeadLetters(topic);
  if (queue !== undefined) return deadLetterKey(queueGroup(topicOfDestination('queue', queue)));
  return isPerBrokerGroup(topic) || fits(kind, topic)
    ? topic
    : `${keptPart(topic)}-${hash('sha256', topic).slice(0, digestChars)}`;
}

function fits(kind: DestinationKind, topic: string): boolean {
  const { namespace, name } = splitKey(topic);
  const longest = kind === 'queue' ? deadLetterKey(queueGroup(topic)) : topic;
  return (
    name !== '' &&
    (kind === 'topic' || splitKey(queueGroup(topic)).name !== '') &&
    name.length <= charsMax[kind] &&
    namespace.length <= charsMax.topic &&
    encodeURIComponent(longest).length <= folderBytesMax
  );
}

/** Returns a name by which clients can address a topic. It is the original name, unless that was shortened. */
export function destinationName(topic: string): string {
  return topic.replaceAll('|', '.').replaceAll(/_x([\dA-F]{2,5})_/g, (escape, hex: string) => {
    const char = String.fromCodePoint(Number.parseInt(hex, 16));
    return escapeName(char) === escape && !/[\p{C}*$]/u.test(char) ? char : escape;
  });
}
