import { catalog, type MetricName } from './catalog.ts';
import { DurationHistogram } from './duration-histogram.ts';
import { labelText, type AnySample, type Labels, type Metrics } from './metrics.ts';

type Combine = (a: number, b: number) => number;
type Value = AnySample[1];
/** The samples of several metrics, keyed by name and then by the text of the labels. */
type Table = Map<MetricName, Map<string, AnySample>>;

/** A sample in a form that can be copied to another process. A histogram is represented by its cells. */
export type Series = readonly [MetricName, Labels, number | Float64Array];

const sum: Combine = (a, b) => a + b;

/**
 * How the gauges of a broker's processes combine. The core alone reports the gauges that are not listed, such as limits. A gauge
 * that is compared with a limit of each process takes the maximum.
 */
const gaugeRules: Partial<Record<MetricName, Combine>> = {
  process_resident_memory_bytes: sum,
  nodejs_external_memory_bytes: sum,
  flotilla_memory_used_bytes: sum,
  flotilla_queue_requests: sum,
  flotilla_queue_bytes: sum,
  flotilla_clients: sum,
  flotilla_parked_polls: sum,
  flotilla_telemetry_streams: sum,
  flotilla_mqtt_connections: sum,
  flotilla_protocol_connections: sum,
  flotilla_protocol_paused_subscribers: sum,
  nodejs_heap_used_bytes: Math.max,
  process_open_fds: Math.max,
  nodejs_eventloop_lag_seconds: Math.max,
  flotilla_gateway_worker_utilization_ratio: Math.max,
};
/** The rate of this counter is the utilization of the core's main thread, so the workers do not add to it. */
const coreCounter: MetricName = 'nodejs_eventloop_busy_seconds_total';
/** The series of this counter expire, so a scrape has only those that the core still lists. */
const expiringCounter: MetricName = 'flotilla_old_secret_authentications_total';

export function sampleOf([, labels, value]: Series): AnySample {
  return [labels, typeof value === 'number' ? value : new DurationHistogram(value)];
}

/** Reads a worker's metrics for its core. */
export class MetricsExporter {
  readonly #metrics: Metrics;
  #reported = new Map<string, Value>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  /** Returns how much each counter and histogram has grown since the previous call. Unchanged series are omitted. */
  takeIncrements(): Series[] {
    const before = this.#reported;
    this.#reported = new Map();
    const increments: Series[] = [];
    for (const name of this.#metrics.names) {
      if (catalog[name].kind === 'gauge' || name === coreCounter) continue;
      for (const [labels, value] of this.#metrics.read(name)) {
        const key = name + labelText(labels);
        const increment = incrementOf(value, before.get(key));
        this.#reported.set(key, typeof value === 'number' ? value : value.copy());
        if (increment !== undefined) increments.push([name, labels, increment]);
      }
    }
    return increments;
  }

  gauges(): Series[] {
    return [...this.#metrics.names]
      .filter((name) => name in gaugeRules)
      .flatMap((name) =>
        Array.from(this.#metrics.read(name), ([labels, value]): Series => [name, labels, Number(value)]),
      );
  }
}

function incrementOf(value: Value, before: Value | undefined): Series[2] | undefined {
  if (typeof value === 'number') {
    const increment = value - (typeof before === 'number' ? before : 0);
    return increment > 0 ? increment : undefined;
  }
  const added = before instanceof DurationHistogram ? value.since(before) : value;
  return added.count > 0 ? added.toCells() : undefined;
}

/**
 * Adds the metrics of a broker's workers to those of its core. The core keeps the totals of the workers' counters and histograms,
 * so they do not decrease when a worker exits.
 */
export class MergedMetrics {
  readonly #totals: Table = new Map();
  readonly #gauges = new Map<object, Table>();

  add(increment: Series): void {
    insert(this.#totals, increment);
  }

  /** Replaces the gauges of a worker. */
  setGauges(worker: object, gauges: readonly Series[]): void {
    const table: Table = new Map();
    for (const series of gauges) insert(table, series);
    this.#gauges.set(worker, table);
  }

  deleteGauges(worker: object): void {
    this.#gauges.delete(worker);
  }

  merge(name: MetricName, own: Iterable<AnySample>): Iterable<AnySample> {
    const others = [this.#totals, ...this.#gauges.values()].flatMap((table) => [...(table.get(name) ?? [])]);
    if (others.length === 0) return own;
    const merged = new Map(Array.from(own, (sample) => [labelText(sample[0]), sample] as const));
    for (const [key, sample] of others)
      if (name !== expiringCounter || merged.has(key))
        merged.set(key, combined(name, merged.get(key), sample));
    return merged.values();
  }
}

function insert(table: Table, series: Series): void {
  const [name, labels] = series;
  const samples = table.get(name) ?? new Map<string, AnySample>();
  const key = labelText(labels);
  table.set(name, samples.set(key, combined(name, samples.get(key), sampleOf(series))));
}

function combined(name: MetricName, first: AnySample | undefined, second: AnySample): AnySample {
  if (first === undefined) return second;
  const [[labels, a], [, b]] = [first, second];
  if (typeof a === 'number' || typeof b === 'number')
    return [labels, (gaugeRules[name] ?? sum)(Number(a), Number(b))];
  const total = a.copy();
  total.merge(b);
  return [labels, total];
}
