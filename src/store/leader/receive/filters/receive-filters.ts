import type { Outcome } from '../../../../errors/outcome.ts';
import { FilterCache, type CompiledFilter } from '../../../../model/filter/filter-cache.ts';
import type { FilterExpression } from '../../../../model/filter/message-filter.ts';
import { FilterSyntaxError } from '../../../../model/filter/syntax-error.ts';
import type { Subscription } from '../../../../model/groups.ts';
import type { LeaderContext } from '../../context.ts';
import { hasMemberFilter, type GroupReceives } from '../group-receives.ts';
import type { PollTable } from '../poll-table.ts';
import type { SubscriptionSide } from '../subscriptions.ts';
import type { FilterRegistry, Removal } from './filter-registry.ts';

interface Parts {
  readonly table: PollTable;
  readonly registry: FilterRegistry;
  /** Suspends a consumer group's receives until the returned function is called. */
  readonly suspend: (receives: GroupReceives) => (failure: Outcome<never> | undefined) => void;
}

/** Compiles the filters of requests, applies the replicated filters to the waiting requests, and tracks conflicting filters. */
export class ReceiveFilters {
  readonly #context: LeaderContext;
  readonly #table: PollTable;
  readonly #registry: FilterRegistry;
  readonly #suspend: Parts['suspend'];
  readonly #cache = new FilterCache();
  /** The consumer groups whose clients may use different filters. */
  readonly #conflicts = new Set<GroupReceives>();

  constructor(context: LeaderContext, { table, registry, suspend }: Parts) {
    this.#context = context;
    this.#table = table;
    this.#registry = registry;
    this.#suspend = suspend;
  }

  compile(filter: FilterExpression): CompiledFilter | FilterSyntaxError {
    try {
      return this.#cache.get(filter);
    } catch (error) {
      if (error instanceof FilterSyntaxError) return error;
      throw error;
    }
  }

  /** Called when a consumer group begins, because the registry has ignored the filters of its earlier requests. */
  begin({ filters }: GroupReceives): void {
    filters.hasUnrecorded = true;
  }

  /** Applies the consumer group's replicated filters to its waiting requests. Returns false if the filters must change first. */
  apply(receives: GroupReceives): boolean {
    const { filters } = receives;
    // A filter must not expire while a request waits with it, because that request would skip the others' messages.
    if (filters.hasUnrecorded ? this.#registry.isEnabled : this.#registry.isOutdated(receives))
      this.#recordWaiting(receives);
    filters.isOutdated = this.#registry.isOutdated(receives);
    if (filters.isOutdated) {
      this.#change(receives);
      return false;
    }
    const mixed = this.#registry.mixedOf(receives);
    if (mixed === undefined && filters.mixed === undefined) return true;
    filters.mixed = mixed;
    for (const waiting of [...receives.polls, ...receives.peeks])
      if (hasMemberFilter(waiting.request)) waiting.selector = mixed && waiting.filter;
    return true;
  }

  #change(receives: GroupReceives): void {
    if (receives.isQuiescent) this.#registry.change(receives, this.#suspend(receives));
  }

  /** Removes a consumer group's expired filters, as soon as no receive is in progress. */
  remove(receives: GroupReceives, removal: Removal): void {
    receives.lastUsedMs = this.#context.clock();
    this.#registry.remove(receives, removal);
    this.#change(receives);
  }

  #recordWaiting(receives: GroupReceives): void {
    receives.filters.hasUnrecorded = false;
    for (const waiting of [...receives.polls, ...receives.peeks]) {
      const refusal = this.#registry.record(
        receives,
        waiting.request,
        this.#cache.get(waiting.request.filter),
      );
      if (refusal !== undefined) this.#table.fail(receives, waiting, refusal);
    }
  }

  tick(): void {
    this.#registry.tick();
    for (const receives of this.#registry.removing) this.#change(receives);
  }

  /** Records a client's filter, and reports a conflict if the consumer group's other clients use a different one. */
  recordClient(receives: GroupReceives, side: SubscriptionSide): void {
    const { topic, group } = receives;
    const { subscriptions } = receives.filters;
    const isAlive = this.#isAlive();
    if (!subscriptions.recordActivity(side, isAlive)) return;
    this.#conflicts.add(receives);
    this.#context.host.onConflict({ topic: topic.config.name, group, sides: subscriptions.sides(isAlive) });
  }

  /** Returns the filters of a consumer group's connected clients. */
  subscriptionsOf(group: string): Subscription[] {
    const isAlive = this.#isAlive();
    return this.#table
      .ofGroup(group)
      .flatMap(({ topic, filters }) =>
        filters.subscriptions.sides(isAlive).map((side) => ({ topic: topic.config.name, ...side })),
      );
  }

  /** Yields the subscriptions of each connected client of a consumer group. */
  *subscribersOf(group: string): Iterable<Subscription> {
    for (const { topic, filters } of this.#table.ofGroup(group))
      for (const side of filters.subscriptions.clients(this.#isAlive()))
        yield { topic: topic.config.name, ...side };
  }

  /** The (consumer group, topic) pairs whose clients currently use different filters. */
  get conflicts(): readonly GroupReceives[] {
    const isAlive = this.#isAlive();
    return [...this.#conflicts].filter(
      (receives) => this.#isCurrent(receives) && receives.filters.subscriptions.sides(isAlive).length > 1,
    );
  }

  #isCurrent(receives: GroupReceives): boolean {
    return this.#table.find(receives.topic, receives.group) === receives;
  }

  /** Forgets the conflicts of the consumer groups that no longer receive. */
  pruneConflicts(): void {
    for (const receives of this.#conflicts) if (!this.#isCurrent(receives)) this.#conflicts.delete(receives);
  }

  #isAlive(): (clientId: string) => boolean {
    const { clients, clock } = this.#context;
    const nowMs = clock();
    return (clientId) => clients.isAlive(clientId, nowMs);
  }
}
