import { shorten } from '../../gateway/api.ts';
import { hasControlCharacter } from '../../model/message/user-property.ts';
import type { Destination } from './contracts.ts';
import { destinationLimits } from './limits.ts';

/** The start of a temporary destination's name. */
export const temporaryPrefix = '$temp.';

const prefixes = [
  ['/queue/', 'queue'],
  ['/topic/', 'topic'],
  ['queue://', 'queue'],
  ['topic://', 'topic'],
  ['/amq/queue/', 'queue'],
] as const;

/** The syntax to which other brokers give a meaning. Treating it as an ordinary name would misroute messages. */
const unsupported = [
  [/\*|(?:^|[./])[#>](?:$|[./])/, 'wildcard addresses', 'use one topic and a selector'],
  [/::/, 'fully qualified queue names', 'use a queue, or a shared subscription to the topic'],
  [/,(?! )/, 'composite destinations', 'use one producer or consumer for each destination'],
  [/\?[\w.]+=/, 'destination options', 'remove the part from the question mark on'],
  [
    /^\/(?:exchanges?|queues|temp-queue|temp-topic)\/|^temp-(?:queue|topic):\/\//,
    'prefixes',
    'use /queue/NAME or /topic/NAME',
  ],
  [/^(?:[$/]management|\$cbs)$/, 'management addresses', 'use the flotilla command'],
] as const;

/**
 * Parses a name with or without a prefix. The name is validated when the destination is used.
 * @param kind the kind that the client has specified apart from the address, which a prefix overrides
 */
export function parseAddress(address: string, kind?: Destination['kind']): Destination {
  for (const [prefix, named] of prefixes)
    if (address.startsWith(prefix)) return { kind: named, name: address.slice(prefix.length) };
  return kind === undefined ? { kind: 'queue', name: address, isBare: true } : { kind, name: address };
}

/** Returns why a permanent destination cannot have this name, or undefined if it can. */
export function nameProblem(name: string): string | undefined {
  const { destinationChars } = destinationLimits;
  if (name.trim() === '' || name.length > destinationChars || hasControlCharacter(name))
    return `the destination name ${shorten(name)} is invalid; use 1 to ${destinationChars} characters, without control characters`;
  for (const [pattern, what, advice] of unsupported)
    if (pattern.test(name)) return `${what} such as ${shorten(name)} are not supported; ${advice}`;
  return undefined;
}

/** Returns the topic whose messages ActiveMQ would copy to this queue, if any. */
export function virtualTopicOf({ kind, name }: Destination): string | undefined {
  return kind === 'queue' ? /^Consumer\.[^.]+\.(VirtualTopic\..+)/.exec(name)?.[1] : undefined;
}

export function formatAddress({ kind, name }: Destination): string {
  return `/${kind}/${name}`;
}

export function isTemporary({ name }: Destination): boolean {
  return name.startsWith(temporaryPrefix);
}
