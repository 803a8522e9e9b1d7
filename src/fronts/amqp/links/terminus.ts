// Converts between the source and target of a link and the options of a destination.
import { parseAddress } from '../../destinations/address.ts';
import type {
  ConsumerOptions,
  Destination,
  Settlement,
  SubscriptionName,
} from '../../destinations/contracts.ts';
import { descriptors } from '../codec/descriptors.ts';
import * as encode from '../codec/encode.ts';
import { Described } from '../codec/values.ts';
import { AmqpError } from '../errors.ts';
import { settlementOf } from './outcomes.ts';

const fields = {
  address: 0,
  durable: 1,
  dynamic: 4,
  targetCapabilities: 6,
  mode: 6,
  filter: 7,
  defaultOutcome: 8,
  sourceCapabilities: 10,
} as const;
const durableState = 2;

export function isDynamic(terminus: Described): boolean {
  return terminus.flag(fields.dynamic);
}

/** Returns undefined if no capability specifies the kind. */
export function kindOf(terminus: Described): Destination['kind'] | undefined {
  const capabilities = terminus.symbols(
    terminus.code === descriptors.source ? fields.sourceCapabilities : fields.targetCapabilities,
  );
  if (capabilities.includes('topic') || capabilities.includes('temporary-topic')) return 'topic';
  return capabilities.includes('queue') ? 'queue' : undefined;
}

/** Returns undefined if the terminus has no address. */
export function destinationOf(terminus: Described): Destination | undefined {
  const address = terminus.text(fields.address) ?? '';
  if (address === '') return undefined;
  const destination = parseAddress(address, kindOf(terminus));
  const isDeclared =
    terminus.code !== descriptors.source && terminus.symbols(fields.targetCapabilities).includes('queue');
  return isDeclared ? { isDeclared, ...destination } : destination;
}

export function defaultSettlement(source: Described | undefined): Settlement {
  return settlementOf(source?.described(fields.defaultOutcome)) ?? 'failed';
}

/** Link names must be unique, so clients append `|` and a suffix to the name of a subscription. */
export function subscriptionName(linkName: string, capabilities: readonly string[]): SubscriptionName {
  return { name: linkName.split('|', 1)[0] ?? '', isGlobal: capabilities.includes('global') };
}

export function consumerOptions(
  linkName: string,
  source: Described,
  destination: Destination,
): ConsumerOptions {
  const options = { destination, ...filtersOf(source) };
  if (destination.kind === 'queue') return { isBrowser: source.text(fields.mode) === 'copy', ...options };
  const capabilities = source.symbols(fields.sourceCapabilities);
  const isDurable = (source.uint(fields.durable) ?? 0) > 0;
  const isShared = capabilities.includes('shared');
  if (!isDurable && !isShared) return options;
  return { subscription: { isDurable, isShared, ...subscriptionName(linkName, capabilities) }, ...options };
}

function filtersOf(source: Described): Pick<ConsumerOptions, 'selector' | 'noLocal'> {
  let selector: string | undefined;
  let noLocal = false;
  for (const filter of source.map(fields.filter)?.values() ?? []) {
    if (filter === null) continue;
    const { code, value } = filter instanceof Described ? filter : { code: -1, value: null };
    if (code === descriptors.noLocalFilter) noLocal = true;
    else if (code === descriptors.selectorFilter && typeof value === 'string' && selector === undefined)
      selector = value;
    else
      throw new AmqpError(
        'amqp:not-implemented',
        'the filter is not supported; use one apache.org:selector-filter:string',
      );
  }
  return { selector: selector?.trim() === '' ? undefined : selector, noLocal };
}

/** Encodes the source of a temporary destination that the link created, or else of a durable subscription. */
export function encodeSource(options: ConsumerOptions): Buffer {
  const { destination, subscription } = options;
  const isCreated = subscription === undefined;
  const capabilities = [isCreated ? `temporary-${destination.kind}` : destination.kind];
  if (subscription?.isShared === true) capabilities.push('shared');
  if (subscription?.isGlobal === true) capabilities.push('global');
  return encode.composite(descriptors.source, [
    ...commonFields(destination, isCreated),
    encode.symbol(destination.kind === 'topic' ? 'copy' : 'move'),
    encodeFilters(options),
    encode.none, // default-outcome
    encode.none, // outcomes
    encode.symbols(capabilities),
  ]);
}

function encodeFilters({ selector, noLocal = false }: ConsumerOptions): Buffer {
  const filters: [Buffer, Buffer][] = [];
  if (selector !== undefined)
    filters.push([
      encode.symbol('jms-selector'),
      encode.described(descriptors.selectorFilter, encode.string(selector)),
    ]);
  if (noLocal) filters.push([encode.symbol('no-local'), encode.composite(descriptors.noLocalFilter, [])]);
  return filters.length === 0 ? encode.none : encode.map(filters);
}

export function encodeTemporaryTarget(destination: Destination): Buffer {
  return encode.composite(descriptors.target, [
    ...commonFields(destination, true),
    encode.symbols([`temporary-${destination.kind}`]),
  ]);
}

function commonFields({ name }: Destination, isCreated: boolean): Buffer[] {
  return [
    encode.string(name),
    encode.uint(isCreated ? 0 : durableState),
    encode.symbol(isCreated ? 'link-detach' : 'never'),
    encode.none, // timeout
    encode.boolean(isCreated),
    encode.none, // dynamic-node-properties
  ];
}
