import type { Subscription } from '../../../model/groups.ts';

/**
 * A conflict in which clients of one consumer group use different filters for one topic. Each client then skips messages that the
 * other clients want.
 */
export interface SubscriptionConflict {
  readonly topic: string;
  readonly group: string;
  readonly sides: readonly SubscriptionSide[];
}

export type SubscriptionSide = Omit<Subscription, 'topic'>;

/** The maximum number of filters remembered for one consumer group and topic. */
const filtersMax = 8;

/**
 * Tracks the filters that one consumer group's clients use on one topic. All clients should use the same filter, because a
 * message that one filter skips counts as consumed for the whole consumer group. This state is not replicated.
 */
export class Subscriptions {
  /** Maps each filter expression, in canonical form, to the id of the client that used it last. */
  readonly #clients = new Map<string, string>();

  /** Records a client's filter, which replaces that client's earlier filter. Returns true if the new filter starts a conflict. */
  recordActivity({ filter, clientId }: SubscriptionSide, isAlive: (clientId: string) => boolean): boolean {
    const isNew = !this.#clients.has(filter);
    this.#clients.set(filter, clientId);
    if (this.#clients.size === 1) return false;
    for (const [other, owner] of this.#clients) {
      const isOver = owner === clientId || !isAlive(owner) || this.#clients.size > filtersMax;
      if (other !== filter && isOver) this.#clients.delete(other);
    }
    return isNew && this.#clients.size > 1;
  }

  /** Returns each filter that a connected client uses, with that client's id. More than one result means that the filters conflict. */
  sides(isAlive: (clientId: string) => boolean): SubscriptionSide[] {
    return [...this.#clients]
      .filter(([, clientId]) => isAlive(clientId))
      .map(([filter, clientId]) => ({ filter, clientId }));
  }
}
