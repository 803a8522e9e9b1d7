import type { Subscription } from '../../../model/groups.ts';

/** Clients of one consumer group that use different filters for one topic. */
export interface SubscriptionConflict {
  readonly topic: string;
  readonly group: string;
  readonly sides: readonly SubscriptionSide[];
}

export type SubscriptionSide = Omit<Subscription, 'topic'>;

/** The maximum number of filters reported for one consumer group and topic. */
const filtersMax = 8;
/** The maximum number of clients remembered for one consumer group and topic. */
const clientsMax = 1000;

/** Tracks the filters of one consumer group's connected clients on one topic, for reports. This state is not replicated. */
export class Subscriptions {
  /** Maps each client's id to its filter expression in canonical form, with the most recently active client last. */
  readonly #filters = new Map<string, string>();

  /** Records a client's filter, which replaces that client's earlier filter. Returns true if the new filter starts a conflict. */
  recordActivity({ filter, clientId }: SubscriptionSide, isAlive: (clientId: string) => boolean): boolean {
    const filters = this.#filters;
    const isKnown = filters.get(clientId) === filter;
    filters.delete(clientId);
    if (!isKnown)
      for (const other of filters.keys())
        if (filters.size >= clientsMax || !isAlive(other)) filters.delete(other);
    const isConflict = !isKnown && filters.size > 0 && ![...filters.values()].includes(filter);
    filters.set(clientId, filter);
    return isConflict;
  }

  /** Returns each filter that a connected client uses, with the client that used it last. More than one result means that the filters conflict. */
  sides(isAlive: (clientId: string) => boolean): SubscriptionSide[] {
    const clients = new Map<string, string>();
    for (const [clientId, filter] of this.#filters) if (isAlive(clientId)) clients.set(filter, clientId);
    return [...clients].slice(-filtersMax).map(([filter, clientId]) => ({ filter, clientId }));
  }
}
