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
    const isConflict = !isKnown && !this.#isInUse(filter, isAlive) && filters.size > 0;
    filters.set(clientId, filter);
    return isConflict;
  }

  /** Searches for a connected client with the filter, and evicts the disconnected and surplus clients that it passes. */
  #isInUse(filter: string, isAlive: (clientId: string) => boolean): boolean {
    const filters = this.#filters;
    for (const [clientId, used] of filters) {
      if (filters.size >= clientsMax || !isAlive(clientId)) filters.delete(clientId);
      else if (used === filter) return true;
    }
    return false;
  }

  *clients(isAlive: (clientId: string) => boolean): Iterable<SubscriptionSide> {
    for (const [clientId, filter] of this.#filters) if (isAlive(clientId)) yield { filter, clientId };
  }

  /** Returns each filter that a connected client uses, with the client that used it last. More than one result means that the filters conflict. */
  sides(isAlive: (clientId: string) => boolean): SubscriptionSide[] {
    const clients = new Map<string, string>();
    for (const [clientId, filter] of this.#filters) if (isAlive(clientId)) clients.set(filter, clientId);
    return [...clients].slice(-filtersMax).map(([filter, clientId]) => ({ filter, clientId }));
  }
}
