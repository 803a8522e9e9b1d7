import { nameProblem, parseAddress } from '../destinations/address.ts';
import type { Destination } from '../destinations/contracts.ts';
import { booleanHeader, integerHeader, invalid, quote, requiredHeader, type Head } from './frame.ts';
import { limits } from './limits.ts';

type Kind = Destination['kind'];

const routingTypes = new Map<string, Kind>([
  ['ANYCAST', 'queue'],
  ['MULTICAST', 'topic'],
]);

const readDeadLetters = 'read the dead letters from /queue/%DLQ%queue-NAME';
/** RabbitMQ's queue arguments that only an operator can set here, or that have no equivalent, with what to do instead. */
const queueArguments = new Map([
  ['x-max-length', 'run flotilla topic update with --max-backlog-messages'],
  ['x-max-length-bytes', 'run flotilla topic update with --max-backlog'],
  ['x-overflow', 'run flotilla topic update with --backlog-policy'],
  ['x-max-age', 'run flotilla topic update with --retention'],
  ['x-max-priority', 'create a PRIORITY topic'],
  ['x-delivery-limit', 'run flotilla group set with --max-attempts'],
  ['x-dead-letter-exchange', readDeadLetters],
  ['x-dead-letter-routing-key', readDeadLetters],
]);

export function unsupportedHeader(name: string, advice: string): never {
  return invalid(`the header ${name} is not supported; remove it, and ${advice}`);
}

export function toDestination(address: string, defaultKind?: Kind): Destination {
  const routed = address.startsWith('/exchange/')
    ? address
        .replace(/^\/exchange\/amq\.topic\//, '/topic/')
        .replace(/^\/exchange\/(amq\.direct)\//, '/topic/$1.')
    : address;
  const destination = parseAddress(routed, defaultKind);
  const problem = destination.name.startsWith('/') ? nameProblem(destination.name) : undefined;
  return problem === undefined ? destination : invalid(problem);
}

/** Returns the permanent destination of a SEND or SUBSCRIBE frame, with the routing headers of other brokers applied. */
export function destinationOf(head: Head, defaultKind?: Kind): Destination {
  const address = requiredHeader(head, 'destination');
  const header = head.command === 'SEND' ? 'destination-type' : 'subscription-type';
  const type = head.headers.get(header)?.toUpperCase();
  const kind =
    type === undefined
      ? undefined
      : (routingTypes.get(type) ?? invalid(`the header ${header} must be ANYCAST or MULTICAST`));
  const destination = toDestination(address, kind ?? defaultKind);
  if (kind !== undefined && kind !== destination.kind)
    invalid(
      `the header ${header} contradicts the destination ${quote(address)}; remove the header or the prefix`,
    );
  checkQueueArguments(head, destination);
  const autoDeleteMs = autoDeleteOf(head, destination);
  const declared: Destination = kind === 'queue' ? { isDeclared: true, ...destination } : destination;
  return autoDeleteMs === undefined ? declared : { autoDeleteMs, ...declared };
}

function checkQueueArguments({ headers }: Head, destination: Destination): void {
  for (const name of headers.keys()) {
    const advice = queueArguments.get(name);
    if (advice !== undefined) unsupportedHeader(name, advice);
  }
  if (headers.get('x-queue-type') === 'stream')
    unsupportedHeader('x-queue-type:stream', 'use a /topic/ destination');
  if (destination.kind === 'queue' && (headers.get('x-queue-name') ?? destination.name) !== destination.name)
    invalid(
      'the header x-queue-name names another queue than the destination; remove it, or use a /topic/ destination',
    );
}

/** On a topic, RabbitMQ's headers describe the subscription instead of the destination. */
function autoDeleteOf(head: Head, { kind }: Destination): number | undefined {
  // Spring sets this header when it translates a user destination into a name that belongs to one WebSocket session.
  const isPerSession = head.headers.has('simpOrigDestination');
  if (kind === 'topic') return isPerSession ? limits.autoDeleteMs : undefined;
  const expiresMs = integerHeader(head, 'x-expires');
  if (expiresMs !== undefined) return Math.max(expiresMs, limits.autoDeleteMs);
  const isAutoDelete =
    booleanHeader(head, 'exclusive') === true || (booleanHeader(head, 'auto-delete') ?? isPerSession);
  return isAutoDelete ? limits.autoDeleteMs : undefined;
}
