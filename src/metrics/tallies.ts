import type { Labels, Sample } from './metrics.ts';

/** The counters of one tracked item, such as a topic, keyed by counter name. The values never decrease. */
type Counts<Field extends string> = Record<Field, number>;

interface Tally<Field extends string> {
  readonly labels: Labels;
  readonly counts: Counts<Field>;
  /** A copy of `counts`, taken at the last metrics scrape. */
  scraped: Readonly<Counts<Field>>;
  /**
   * The values that `counts` had when this item (such as a topic) got its own time series. The series reports `counts` minus
   * these values. Undefined while the item has no series and is aggregated under the label `(others)`.
   */
  base: Readonly<Counts<Field>> | undefined;
  /**
   * The activity score that ranks this item (such as a topic). Each scrape multiplies the score by `cooling`, and then adds the
   * growth of the `busy` counter since the previous scrape.
   */
  heat: number;
  /** Whether `counts` may differ from `scraped`. */
  isDirty: boolean;
}

interface TalliesOptions<Field extends string> {
  readonly labels: readonly string[];
  readonly zero: Readonly<Counts<Field>>;
  /** The name of the counter that measures how busy an item (such as a topic) is. Only the busiest items get their own time series. */
  readonly busy: NoInfer<Field>;
}

/** The label value of the shared time series, which sums up the less busy topics or consumer groups. No real name can equal it. */
export const others = '(others)';
/** At each metrics scrape, the activity score (`heat`) of every tracked item is multiplied by this factor, so old activity fades. */
const cooling = 0.9;
/**
 * Only the busiest items (such as topics) have their own time series. To displace one of them, another item must be this many
 * times as busy. The margin prevents flapping.
 */
const advantage = 2;

function scoreOf({ heat, base }: Tally<string>): number {
  return base === undefined ? heat : heat * advantage;
}

/**
 * Keeps a set of counters for each of many items, such as topics. To keep metrics scrapes small, only the busiest items get their
 * own time series. The rest are aggregated under the label `(others)`. When an item gains or loses its own series, its earlier
 * counts are not transferred, so no reported counter ever decreases.
 */
export class Tallies<Field extends string> {
  readonly #options: TalliesOptions<Field>;
  readonly #all = new Map<string, Tally<Field>>();
  /** The items that have their own time series. */
  readonly #own = new Set<Tally<Field>>();
  readonly #rest: Counts<Field>;

  constructor(options: TalliesOptions<Field>) {
    this.#options = options;
    this.#rest = { ...options.zero };
  }

  /**
   * Returns the counters of one item, such as a topic, for the caller to increment at once.
   * @param values the label values that identify the item
   */
  of(...values: readonly string[]): Counts<Field> {
    const key = values.join('\0');
    let tally = this.#all.get(key);
    if (tally === undefined) {
      const { labels: names, zero } = this.#options;
      const labels = Object.fromEntries(names.map((name, at) => [name, values[at] ?? '']));
      tally = { labels, counts: { ...zero }, scraped: zero, base: undefined, heat: 0, isDirty: true };
      this.#all.set(key, tally);
    }
    tally.isDirty = true;
    return tally.counts;
  }

  /** Like `of`, but returns undefined if the item has no counters yet. */
  find(...values: readonly string[]): Readonly<Counts<Field>> | undefined {
    return this.#all.get(values.join('\0'))?.counts;
  }

  /** Yields the current counters of every item. */
  *[Symbol.iterator](): Generator<Readonly<Counts<Field>>> {
    for (const { counts } of this.#all.values()) yield counts;
  }

  delete(...values: readonly string[]): void {
    const key = values.join('\0');
    const tally = this.#all.get(key);
    if (tally !== undefined) this.#own.delete(tally);
    this.#all.delete(key);
  }

  /** Drops the counters of every item for which `exists` returns false. */
  keep(exists: (labels: Labels) => boolean): void {
    this.#all.forEach((tally, key) => {
      if (exists(tally.labels)) return;
      this.#all.delete(key);
      this.#own.delete(tally);
    });
  }

  /**
   * Selects the busiest items, which get their own time series. The caller must call this method before each metrics scrape.
   * @param ownMax the maximum number of items with their own time series
   */
  settle(ownMax: number): void {
    const { busy } = this.#options;
    for (const tally of this.#all.values())
      tally.heat = tally.heat * cooling + (tally.isDirty ? tally.counts[busy] - tally.scraped[busy] : 0);
    const enough = this.#scoreOf(ownMax);
    this.#own.clear();
    for (const tally of this.#all.values()) {
      const isOwn = this.#own.size < ownMax && scoreOf(tally) >= enough;
      if (isOwn) this.#own.add(tally);
      if (isOwn) tally.base ??= this.#begin(tally);
      else tally.base = undefined;
      if (!tally.isDirty) continue;
      tally.isDirty = false;
      if (tally.base === undefined) this.#addToRest(tally);
      tally.scraped = { ...tally.counts };
    }
  }

  /** Returns the activity score that an item (such as a topic) needs in order to be among the `place` busiest items. */
  #scoreOf(place: number): number {
    if (this.#all.size <= place) return -Infinity;
    const scores = new Float64Array(this.#all.size);
    let at = 0;
    for (const tally of this.#all.values()) scores[at++] = scoreOf(tally);
    return scores.sort()[scores.length - place] ?? Infinity;
  }

  /**
   * Gives an item (such as a topic) its own time series. Returns the baseline to subtract from the item's counters in the new
   * series. Counts that were already reported under `(others)` are thus not reported twice.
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
    return this.#all.size - this.#own.size;
  }

  /** Yields one sample of the counter `field` for each time series. The values are those recorded by the last call to `settle`. */
  *samples(field: Field): Generator<Sample> {
    for (const { labels, scraped, base } of this.#own)
      if (base !== undefined) yield [labels, scraped[field] - base[field]];
    if (this.#rest[field] === 0 && this.leftOut === 0) return;
    yield [Object.fromEntries(this.#options.labels.map((name) => [name, others])), this.#rest[field]];
  }
}
