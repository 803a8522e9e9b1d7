import {
  decodeSubscriptions,
  encodeSubscriptions,
  fieldOfPage,
  pageCapacity,
  subscriptionPages,
  type StoredSubscription,
} from '../../../model/mqtt/subscriptions.ts';

/** The new subscription for each topic filter, or undefined to remove it. */
export type SubscriptionChanges = ReadonlyMap<string, StoredSubscription | undefined>;

/** The memory that remains for one broker's subscriptions. The first page of each session does not count. */
export interface SubscriptionBudget {
  freeBytes: number;
}

interface Entry {
  subscription: StoredSubscription;
  readonly page: number;
}

/** One session's subscriptions. Each stays in its page, so a change writes only that page to the log. */
export class SubscriptionTable {
  readonly #budget: SubscriptionBudget;
  /** By topic filter. */
  readonly #entries = new Map<string, Entry>();
  readonly #pages: Entry[][] = [];
  #chargedBytes = 0;
  #qos2Count = 0;

  constructor(fields: readonly Buffer[], budget: SubscriptionBudget) {
    this.#budget = budget;
    for (const [page, field] of subscriptionPages(fields).entries())
      for (const subscription of decodeSubscriptions(field)) this.#add({ subscription, page });
  }

  get size(): number {
    return this.#entries.size;
  }

  get hasQos2(): boolean {
    return this.#qos2Count > 0;
  }

  get(filter: string): StoredSubscription | undefined {
    return this.#entries.get(filter)?.subscription;
  }

  all(): StoredSubscription[] {
    return Array.from(this.#entries.values(), ({ subscription }) => subscription);
  }

  page(page: number): StoredSubscription[] {
    return this.#pages[page]?.map(({ subscription }) => subscription) ?? [];
  }

  /** Returns the pages that have changed. */
  apply(changes: SubscriptionChanges): ReadonlySet<number> {
    const pages = new Set<number>();
    for (const [filter, subscription] of changes) {
      const entry = this.#entries.get(filter);
      const page = entry?.page ?? this.#firstPageWithRoom();
      if (entry !== undefined) this.#replace(entry, subscription);
      else if (subscription !== undefined) this.#add({ subscription, page });
      pages.add(page);
    }
    return pages;
  }

  /** Returns the session fields that store these pages. */
  encode(pages: Iterable<number>): (Buffer | undefined)[] {
    const fields: (Buffer | undefined)[] = [];
    for (const page of pages) fields[fieldOfPage(page)] = encodeSubscriptions(this.page(page));
    return fields;
  }

  /** Returns the table's memory to the budget. */
  close(): void {
    this.#charge(-this.#chargedBytes);
  }

  #firstPageWithRoom(): number {
    let page = 0;
    while ((this.#pages[page]?.length ?? 0) >= pageCapacity(page)) page += 1;
    return page;
  }

  #add(entry: Entry): void {
    this.#entries.set(entry.subscription.filter, entry);
    (this.#pages[entry.page] ??= []).push(entry);
    this.#count(entry, 1);
  }

  #replace(entry: Entry, subscription: StoredSubscription | undefined): void {
    this.#count(entry, -1);
    if (subscription === undefined) {
      const page = this.#pages[entry.page];
      page?.splice(page.indexOf(entry), 1);
      this.#entries.delete(entry.subscription.filter);
    } else {
      entry.subscription = subscription;
      this.#count(entry, 1);
    }
  }

  #count({ subscription: { filter, qos }, page }: Entry, sign: 1 | -1): void {
    if (qos === 2) this.#qos2Count += sign;
    if (page > 0) this.#charge(sign * memoryOf(filter));
  }

  #charge(bytes: number): void {
    this.#chargedBytes += bytes;
    this.#budget.freeBytes -= bytes;
  }
}

/** Estimates a subscription's memory, assuming that each level of its filter needs a node in the trie. */
function memoryOf(filter: string): number {
  return 400 + 2 * filter.length + 250 * filter.split('/').length;
}
