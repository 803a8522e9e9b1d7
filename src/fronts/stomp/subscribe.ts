import { hash } from 'node:crypto';
import type { ConsumerOptions, Destination, NamedSubscription } from '../destinations/contracts.ts';
import { destinationOf, unsupportedHeader } from './destination.ts';
import { booleanHeader, integerHeader, invalid, requiredHeader, type Head } from './frame.ts';
import type { Handshake } from './handshake.ts';
import { limits } from './limits.ts';

const ackModes = ['auto', 'client', 'client-individual'] as const;

/** The contents of a SUBSCRIBE frame. */
export interface SubscribeRequest {
  /** In STOMP 1.0, the id defaults to the address. */
  readonly id: string;
  readonly address: string;
  readonly ack: (typeof ackModes)[number];
  readonly prefetch: number;
  readonly consumer: ConsumerOptions;
  /** Set if a `reply-to` header has opened the subscription. */
  readonly isImplicit?: true;
}

const useGroups = 'set JMSXGroupID on the messages that one consumer must process in order';
const equalConsumers = 'expect all consumers of a queue to share its messages';
/** Other brokers' extensions that would misroute messages if they were ignored: the name, its neutral value, and what to do instead. */
const unsupported: readonly (readonly [string, string | undefined, string])[] = [
  ['activemq.exclusive', 'false', useGroups],
  ['x-single-active-consumer', 'false', useGroups],
  ['activemq.priority', '0', equalConsumers],
  ['x-priority', '0', equalConsumers],
  ['activemq.retroactive', 'false', 'use a durable subscription'],
  ['x-stream-offset', 'next', 'use a durable subscription'],
  ['x-stream-filter', undefined, 'use a selector'],
  ['x-message-ttl', undefined, 'set expiration in each SEND frame'],
];

/**
 * @param temporary the destination that the frame names, if that is temporary
 * @throws FrameError
 */
export function parseSubscribe(head: Head, handshake: Handshake, temporary?: Destination): SubscribeRequest {
  for (const [name, neutral, advice] of unsupported)
    if ((head.headers.get(name)?.toLowerCase() ?? neutral) !== neutral) unsupportedHeader(name, advice);
  const address = requiredHeader(head, 'destination');
  const mode = head.headers.get('ack') ?? 'auto';
  return {
    id: handshake.version === '1.0' ? (head.headers.get('id') ?? address) : requiredHeader(head, 'id'),
    address,
    ack:
      ackModes.find((one) => one === mode) ?? invalid(`the header ack must be one of ${ackModes.join(', ')}`),
    prefetch: prefetchOf(head),
    consumer: consumerOptions(head, durableSubscription(head, handshake), temporary),
  };
}

/** Returns the subscription that RabbitMQ's clients expect when they send a message with a temporary `reply-to`. */
export function replySubscription(address: string, destination: Destination): SubscribeRequest {
  return {
    id: address,
    address,
    ack: 'auto',
    prefetch: limits.defaultPrefetch,
    consumer: { destination },
    isImplicit: true,
  };
}

function prefetchOf(head: Head): number {
  const prefetch =
    integerHeader(head, 'prefetch-count') ??
    integerHeader(head, 'activemq.prefetchSize') ??
    (head.headers.get('consumer-window-size') === '0' ? 1 : limits.defaultPrefetch);
  return prefetch === 0 ? limits.maxPrefetch : Math.min(prefetch, limits.maxPrefetch);
}

function consumerOptions(
  head: Head,
  durable: NamedSubscription | undefined,
  temporary: Destination | undefined,
): ConsumerOptions {
  const destination = temporary ?? destinationOf(head, durable && 'topic');
  const isQueue = destination.kind === 'queue';
  const isBrowser = booleanHeader(head, 'browser') === true;
  if (isQueue && durable !== undefined) invalid('a durable subscription requires a /topic/ destination');
  if (!isQueue && isBrowser) invalid('the header browser requires a /queue/ destination');
  const subscription = durable ?? sharedSubscription(head, destination);
  const isExclusive =
    booleanHeader(head, 'exclusive') === true && (isQueue || subscription?.isShared === true);
  return {
    destination,
    selector: head.headers.get('selector'),
    noLocal: isNoLocal(head),
    subscription,
    isBrowser,
    isExclusive,
  };
}

function isNoLocal(head: Head): boolean {
  return booleanHeader(head, 'no-local') ?? booleanHeader(head, 'activemq.noLocal') ?? false;
}

function isMarkedDurable(head: Head): boolean {
  return (
    booleanHeader(head, 'durable') ??
    (booleanHeader(head, 'auto-delete') === false && booleanHeader(head, 'persistent') === true)
  );
}

/**
 * Returns the equivalent of a RabbitMQ queue that is bound to a topic. Its name includes a hash of the topic, because subscribing to a second
 * topic under one name would otherwise replace the first subscription and delete its backlog.
 */
function sharedSubscription(head: Head, destination: Destination): NamedSubscription | undefined {
  if (destination.kind === 'queue') return undefined;
  const isMarked = isMarkedDurable(head);
  const queue = head.headers.get('x-queue-name') ?? (isMarked ? requiredHeader(head, 'id') : undefined);
  if (queue === undefined) return undefined;
  const isAutoDelete = booleanHeader(head, 'auto-delete') ?? !isMarked;
  const isDurable = !isAutoDelete && booleanHeader(head, 'exclusive') !== true;
  if (isDurable && head.headers.has('x-expires'))
    unsupportedHeader('x-expires', 'run flotilla group set with --idle-expiry');
  return {
    name: `${queue}-${hash('sha256', destination.name).slice(0, 12)}`,
    isGlobal: true,
    isDurable,
    isShared: true,
  };
}

/**
 * Returns the durable subscription that an UNSUBSCRIBE frame deletes, if any.
 * @param active the connection's subscription that the frame ends
 */
export function subscriptionToDelete(
  head: Head,
  handshake: Handshake,
  active: SubscribeRequest | undefined,
): NamedSubscription | undefined {
  const durable = durableSubscription(head, handshake);
  if (durable !== undefined || !isMarkedDurable(head)) return durable;
  const shared =
    active === undefined ? sharedSubscription(head, destinationOf(head)) : active.consumer.subscription;
  return shared?.isDurable === true && shared.isShared ? shared : undefined;
}

/** Returns the durable subscription that a SUBSCRIBE or UNSUBSCRIBE frame names, if any. */
function durableSubscription({ headers }: Head, { clientId }: Handshake): NamedSubscription | undefined {
  const name =
    headers.get('durable-subscription-name') ??
    headers.get('durable-subscriber-name') ??
    headers.get('activemq.subscriptionName');
  if (name === undefined) return undefined;
  if (clientId === undefined) invalid('a durable subscription requires the header client-id in CONNECT');
  return { name, isGlobal: false, isDurable: true, isShared: false };
}
