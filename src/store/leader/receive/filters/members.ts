import { compileFilter, type CompiledFilter } from '../../../../model/filter/filter-cache.ts';
import { groupFilterLimits } from '../../../../model/filter/group-filters.ts';
import { isSameFilter, type FilterExpression } from '../../../../model/filter/message-filter.ts';
import type { ExpiredFilterRow, GroupFilters } from '../../../codecs/group-filters.ts';
import { andThen, type Eventually, type FilterShare } from '../../../../model/filter/filter-scheduler.ts';

export interface MemberFilter extends CompiledFilter {
  readonly source: FilterExpression;
}

export function memberFilter(source: FilterExpression): MemberFilter {
  return { source, ...compileFilter(source) };
}

/** A consumer group's replicated filters on one topic. */
export interface StoredFilters {
  readonly filters: readonly MemberFilter[];
  readonly expired: readonly MemberFilter[];
}

export const noFilter: MemberFilter = memberFilter({ kind: 'tag', expression: '*' });

/** How many clients are remembered per filter. One connected client is enough to keep the filter. */
const clientsMax = 64;

interface Use {
  readonly filter: MemberFilter;
  readonly clients: Set<string>;
  absentMs: number;
}

/** The filters that a consumer group should have on one topic, as the leader derives them from its clients' requests. */
export class Members {
  /** Whether the filters may differ from the replicated ones. */
  hasChanged = false;
  readonly #uses = new Map<string, Use>();
  readonly #isAlive: (clientId: string) => boolean;

  constructor(known: readonly MemberFilter[], isAlive: (clientId: string) => boolean) {
    this.#isAlive = isAlive;
    for (const filter of known) this.#uses.set(filter.canonical, { filter, clients: new Set(), absentMs: 0 });
  }

  get size(): number {
    return this.#uses.size;
  }

  get filters(): MemberFilter[] {
    return Array.from(this.#uses.values(), ({ filter }) => filter);
  }

  /** Records a request, whose filter replaces the client's earlier one. Returns false if the group has no room for the filter. */
  record(clientId: string, source: FilterExpression, compiled: CompiledFilter): boolean {
    let use = this.#uses.get(compiled.canonical);
    if (use?.clients.has(clientId) !== true) {
      for (const { clients } of this.#uses.values()) clients.delete(clientId);
      use ??= this.#add({ source, ...compiled });
      if (use === undefined) return false;
      const [oldest = ''] = use.clients;
      if (use.clients.add(clientId).size > clientsMax) use.clients.delete(oldest);
    }
    use.absentMs = 0;
    return true;
  }

  /** Removes the filters that have had no client for `expiryMs`. Time does not count while the whole group is stopped. */
  age(elapsedMs: number, expiryMs: number): void {
    const absent = this.#absent();
    if (absent.length === this.size) return;
    for (const use of absent) if ((use.absentMs += elapsedMs) >= expiryMs) this.#remove(use);
  }

  /** Gives an expired filter another period, if the group has room for it. */
  renew(filter: MemberFilter): void {
    if (!this.#uses.has(filter.canonical) && fits([...this.filters, filter])) this.#add(filter);
  }

  #add(filter: MemberFilter): Use | undefined {
    while (!fits([...this.filters, filter])) {
      const [oldest] = this.#absent().toSorted((a, b) => b.absentMs - a.absentMs);
      if (oldest === undefined) return undefined;
      this.#remove(oldest);
    }
    const use = { filter, clients: new Set<string>(), absentMs: 0 };
    this.#uses.set(filter.canonical, use);
    this.hasChanged = true;
    return use;
  }

  #remove({ filter }: Use): void {
    this.#uses.delete(filter.canonical);
    this.hasChanged = true;
  }

  #absent(): Use[] {
    return [...this.#uses.values()].filter(({ clients }) => ![...clients].some(this.#isAlive));
  }
}

export function fits(filters: readonly MemberFilter[]): boolean {
  const chars = filters.reduce((sum, { source }) => sum + source.expression.length, 0);
  return filters.length <= groupFilterLimits.filters && chars <= groupFilterLimits.totalChars;
}

/** Returns a function that finds the first of `filters` that matches a record, unless one of `unless` matches it too. */
export function firstMatchOf(
  share: FilterShare,
  filters: readonly MemberFilter[],
  unless: readonly MemberFilter[] = [],
): (record: Buffer) => Eventually<MemberFilter | undefined> {
  const matchers = [...unless, ...filters].map(({ matcher }) => matcher);
  return (record) =>
    andThen(share.findIndex(matchers, record), (at) =>
      at < unless.length ? undefined : filters[at - unless.length],
    );
}

/** Returns the stored row of an expired filter, with its current counts. */
export function rowOf(stored: GroupFilters | undefined, { source }: MemberFilter): ExpiredFilterRow {
  const row = stored?.expired.find((each) => isSameFilter(each.source, source));
  return row ?? { source, deadLetters: 0, skipped: 0 };
}

/** Returns the filters that are not among `others`. */
export function without(filters: readonly MemberFilter[], others: readonly MemberFilter[]): MemberFilter[] {
  const known = new Set(others.map(({ canonical }) => canonical));
  return filters.filter(({ canonical }) => !known.has(canonical));
}
