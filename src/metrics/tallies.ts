import type { Labels, Sample } from './metrics.ts';

/** The counters of one tracked item, such as a topic, keyed by counter name. The values never decrease. */
type Counts<Field extends string> = Record<Field, number>;

interface Tally<Field extends string> {
  readonly labels: Labels;
  readonly counts: Counts<Field>;
  /** A copy of the item's counters, taken at the last metrics scrape. */
  scraped: Readonly<Counts<Field>>;
  /**
   * The item's counter values at the time when it was given its own time series. That series reports only the increase since
   * then. Undefined while the item is aggregated under the label `(others)`.
   */
  base: Readonly<Counts<Field>> | undefined;
  /** How busy the item has been recently. Each scrape decays this value and adds the increase of the item's `busy` counter. */
  heat: number;
}

interface TalliesOptions<Field extends string> {
  readonly labels: readonly string[];
  readonly zero: Readonly<Counts<Field>>;
  /** The name of the counter by which items are ranked. The items for which it grows fastest get their own time series. */
  readonly busy: NoInfer<Field>;
}

/** The label value under which items without their own time series are aggregated. It is not a valid topic or consumer group name. */
export const others = '(others)';
/** The decay factor that each metrics scrape applies to an item's activity score (`heat`). */
const cooling = 0.9;
/** To take over another item's time series slot, an item must be this many times as busy. The margin prevents flapping. */
const advantage = 2;

function scoreOf({ heat, base }: Tally<string>): number {
  return base === undefined ? heat : heat * advantage;
}

/**
 * Keeps a set of counters for each of many items, such as topics. To keep metrics scrapes small, only the busiest items get their
 * own time series, and the rest are aggregated under the label `(others)`. When an item moves to a different series, its earlier
 * counts stay in the old series, so no reported counter ever decreases.
 */
export class Tallies<Field extends string> {
  readonly #options: TalliesOptions<Field>;
  readonly #all = new Map<string, Tally<Field>>();
  readonly #rest: Counts<Field>;

  constructor(options: TalliesOptions<Field>) {
    this.#options = options;
    this.#rest = { ...options.zero };
  }

  /**
   * Returns the counters of one item, such as a topic, for the caller to increment.
   * @param values the label values that identify the item
   */
  of(...values: readonly string[]): Counts<Field> {
    const key = values.join('\0');
    let tally = this.#all.get(key);
    if (tally === undefined) {
      const { labels: names, zero } = this.#options;
      const labels = Object.fromEntries(names.map((name, at) => [name, values[at] ?? '']));
      tally = { labels, counts: { ...zero }, scraped: zero, base: undefined, heat: 0 };
      this.#all.set(key, tally);
    }
    return tally.counts;
  }

  /** Drops the counters of every item for which `exists` returns false. */
  keep(exists: (labels: Labels) => boolean): void {
    for (const [key, { labels }] of this.#all) if (!exists(labels)) this.#all.delete(key);
  }

  /**
   * Selects the busiest items, which get their own time series. The caller must call this method before each metrics scrape.
   * @param ownMax the maximum number of items with their own time series
   */
  settle(ownMax: number): void {
    const { busy } = this.#options;
    for (const tally of this.#all.values())
      tally.heat = tally.heat * cooling + tally.counts[busy] - tally.scraped[busy];
    const enough = this.#scoreOf(ownMax);
    let remaining = ownMax;
    for (const tally of this.#all.values()) {
      const isOwn = remaining > 0 && scoreOf(tally) >= enough;
      if (isOwn) remaining -= 1;
      if (isOwn) tally.base ??= this.#begin(tally);
      else tally.base = undefined;
      if (tally.base === undefined) this.#addToRest(tally);
      tally.scraped = { ...tally.counts };
    }
  }

  /** Returns the activity score of the item at rank `place`, which is the lowest score that still gets its own time series. */
  #scoreOf(place: number): number {
    if (this.#all.size <= place) return -Infinity;
    const scores = Float64Array.from(this.#all.values(), scoreOf).sort();
    return scores[scores.length - place] ?? Infinity;
  }

  /**
   * Starts a separate time series for the item, and returns the counter values to subtract from its samples. The counts that the
   * item accumulated earlier stay in the aggregated `(others)` series.
   */
  #begin(tally: Tally<Field>): Readonly<Counts<Field>> {
    const { zero } = this.#options;
    if (tally.scraped === zero) return zero;
    this.#addToRest(tally);
    return { ...tally.counts };
  }

  #addToRest({ counts, scraped }: Tally<Field>): void {
    for (const field in this.#rest) this.#rest[field] += counts[field] - scraped[field];
  }

  /** The number of items that have no time series of their own and are aggregated under the label `(others)`. */
  get leftOut(): number {
    let count = 0;
    for (const { base } of this.#all.values()) if (base === undefined) count += 1;
    return count;
  }

  /** Yields one sample of the counter `field` for each time series. The values are those recorded by the last call to `settle`. */
  *samples(field: Field): Generator<Sample> {
    for (const { labels, scraped, base } of this.#all.values())
      if (base !== undefined) yield [labels, scraped[field] - base[field]];
    if (this.#rest[field] === 0 && this.leftOut === 0) return;
    yield [Object.fromEntries(this.#options.labels.map((name) => [name, others])), this.#rest[field]];
  }
}
