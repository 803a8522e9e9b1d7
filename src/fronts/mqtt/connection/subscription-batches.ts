import type { Subscriber } from '../delivery/contracts.ts';
import { deliveryLimits } from '../delivery/limits.ts';
import type { Link } from '../wire/link.ts';
import type { Subscribe, Unsubscribe } from '../wire/packets.ts';

/** Consecutive packets of one type, which share one read of retained messages and one commit. */
type SubscriptionBatch =
  | { readonly type: 'subscribe'; readonly packets: Subscribe[] }
  | { readonly type: 'unsubscribe'; readonly packets: Unsubscribe[] };

/**
 * Batches a packet with the SUBSCRIBE and UNSUBSCRIBE packets that are buffered directly behind it. A repeated filter starts a new
 * batch, because each SUBSCRIBE must receive the retained messages again.
 */
export function takeBatches(first: Subscribe | Unsubscribe, link: Link): SubscriptionBatch[] {
  const batches: SubscriptionBatch[] = [];
  const batchFilters = new Set<string>();
  let count = 0;
  let packet: Subscribe | Unsubscribe | undefined = first;
  while (packet !== undefined) {
    const filters = filtersOf(packet);
    const batch = filters.some((filter) => batchFilters.has(filter)) ? undefined : batches.at(-1);
    if (batch?.type === 'subscribe' && packet.type === 'subscribe') batch.packets.push(packet);
    else if (batch?.type === 'unsubscribe' && packet.type === 'unsubscribe') batch.packets.push(packet);
    else {
      batchFilters.clear();
      batches.push(
        packet.type === 'subscribe'
          ? { type: 'subscribe', packets: [packet] }
          : { type: 'unsubscribe', packets: [packet] },
      );
    }
    for (const filter of filters) batchFilters.add(filter);
    count += filters.length;
    packet = count < deliveryLimits.filtersPerChange ? link.takeSubscriptionChange() : undefined;
  }
  return batches;
}

/** Applies the batches in order, and calls `then` after the last response. */
export function applyBatches(
  subscriber: Subscriber,
  [batch, ...rest]: readonly SubscriptionBatch[],
  then: () => void,
): void {
  const next = (): void => applyBatches(subscriber, rest, then);
  if (batch === undefined) then();
  else if (batch.type === 'subscribe') subscriber.subscribe(batch.packets, next);
  else subscriber.unsubscribe(batch.packets, next);
}

function filtersOf(packet: Subscribe | Unsubscribe): readonly string[] {
  return packet.type === 'subscribe' ? packet.subscriptions.map(({ filter }) => filter) : packet.filters;
}
