import { dataFormats } from '../../../model/data-formats.ts';
import { receivesEvents } from '../../../model/mqtt/event-messages.ts';
import { filterProblem, parseShared } from '../../../model/mqtt/names.ts';
import {
  pageCapacity,
  subscriptionsPerSession,
  type StoredSubscription,
} from '../../../model/mqtt/subscriptions.ts';
import { type Problem, reason, type SubscriptionRequest } from '../wire/packets.ts';
import type { Recipient, SubscribersOptions } from './contracts.ts';
import { lowerQos } from './cursor.ts';
import type { DeliveryStore } from './source.ts';
import type { SubscriptionBudget, SubscriptionChanges, SubscriptionTable } from './subscription-table.ts';

/** What limits the number of a session's subscriptions. */
export interface SubscriptionLimits {
  readonly options: SubscribersOptions;
  readonly store: Pick<DeliveryStore, 'formatGap'>;
  readonly budget: SubscriptionBudget;
}

/** A request of a SUBSCRIBE packet that the server accepts, with the QoS that it grants. */
export interface Grant extends SubscriptionRequest {
  readonly sendsRetained: boolean;
}

export function isShared(filter: string): boolean {
  return parseShared(filter) !== undefined;
}

/** Whether the subscription receives messages that the session's cursor does not read. */
export function needsMembership(filter: string): boolean {
  return isShared(filter) || receivesEvents(filter);
}

export function isGrant(decision: Grant | Problem): decision is Grant {
  return 'filter' in decision;
}

/** Accepts or refuses each request of a SUBSCRIBE packet, as if it had arrived in a packet of its own. */
export function decide(
  requests: readonly SubscriptionRequest[],
  existing: SubscriptionTable,
  recipient: Recipient,
  limits: SubscriptionLimits,
): (Grant | Problem)[] {
  const added = new Set<string>();
  return requests.map((request) => {
    const { filter, qos, retainHandling } = request;
    const text = filterProblem(filter);
    if (text !== undefined) return { code: reason.topicFilterInvalid, text };
    if (!recipient.maySubscribe(filter))
      return {
        code: reason.notAuthorized,
        text: `no access rule allows this user to subscribe to "${filter}"`,
        isDenial: !isShared(filter),
      };
    const isNew = existing.get(filter) === undefined && !added.has(filter);
    if (isNew) {
      const excess = limitProblem(existing.size + added.size, recipient, limits);
      if (excess !== undefined) return { code: reason.quotaExceeded, text: excess };
      added.add(filter);
    }
    if (isShared(filter)) return { ...request, qos: lowerQos(qos, 1), sendsRetained: false };
    return { ...request, sendsRetained: retainHandling === 0 || (retainHandling === 1 && isNew) };
  });
}

/** Returns why a session that has `count` subscriptions cannot have another, or undefined if it can. */
function limitProblem(
  count: number,
  { isPersistent }: Recipient,
  { options, store, budget }: SubscriptionLimits,
): string | undefined {
  const max = options.maxSubscriptions ?? subscriptionsPerSession.byDefault;
  if (count >= max)
    return `a session can have at most ${max} subscriptions; use wildcards, or raise mqtt.maxSubscriptions`;
  if (count < pageCapacity(0)) return undefined;
  if (budget.freeBytes <= 0)
    return 'this broker has no memory for more subscriptions; use wildcards, or connect to another broker';
  const gap = isPersistent ? store.formatGap(dataFormats.subscriptionPages) : undefined;
  if (gap === undefined) return undefined;
  return `a persistent session can have at most ${pageCapacity(0)} subscriptions, because ${gap}`;
}

/**
 * Returns the subscriptions that the grants create. A new subscription starts at `end`. One that replaces another keeps its start, so
 * that no message is lost.
 */
export function changesOf(
  existing: SubscriptionTable,
  grants: readonly Grant[],
  end: number,
): SubscriptionChanges {
  const result = new Map<string, StoredSubscription>();
  for (const { filter, qos, noLocal, retainAsPublished, identifier, sendsRetained } of grants) {
    const old = result.get(filter) ?? existing.get(filter);
    const retainedBelow = sendsRetained ? end : (old?.retainedBelow ?? 0);
    result.set(filter, {
      filter,
      qos,
      noLocal,
      retainAsPublished,
      identifier,
      from: old?.from ?? end,
      retainedBelow,
    });
  }
  return result;
}
