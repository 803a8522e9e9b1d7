/** The interval between two samples. Samples are aligned to the wall clock, so that the samples of all brokers line up. */
export const historyStepMs = 10_000;
/** The number of samples that a broker keeps of each series. */
export const historySteps = 360;
export const historyMs: number = historyStepMs * historySteps;

/** The measures that describe messages. Every broker derives them from its replica, so they survive the loss of the leader. */
export const trafficMeasures = [
  'sent',
  'consumed',
  'redelivered',
  'deadLettered',
  'lag',
  'lagSeconds',
] as const;
/** The measures that describe one broker. They are lost when that broker restarts. */
export const brokerMeasures = [
  'sendP50Ms',
  'sendP99Ms',
  'failedSends',
  'syncP99Ms',
  'replicationLag',
] as const;

export type TrafficMeasure = (typeof trafficMeasures)[number];
export type BrokerMeasure = (typeof brokerMeasures)[number];
/**
 * What a series measures.
 * - `sent`, `consumed`, `redelivered`, `deadLettered`: messages per second. A message is consumed when it is acknowledged.
 * - `lag`: the number of unacknowledged messages. `lagSeconds`: the age of the oldest one.
 * - `sendP50Ms`, `sendP99Ms`: the latency of the successful send requests that a broker received.
 * - `failedSends`: send requests per second that a broker refused, or whose outcome is unknown.
 * - `syncP99Ms`: the latency of a broker's disk syncs.
 * - `replicationLag`: the number of log entries by which a leader's slowest follower is behind.
 */
export type HistoryMeasure = TrafficMeasure | BrokerMeasure;

/** Selects a history. Without `topic` and `group`, it is the history of the whole cluster. */
export interface HistoryQuery {
  readonly topic?: string | undefined;
  /** A consumer group. It cannot be combined with `topic`. */
  readonly group?: string | undefined;
  /** How far back the history reaches, from 10 seconds to one hour. @default one hour */
  readonly sinceMs?: number | undefined;
}

/** A change in a broker group, such as an election. */
export interface ClusterEvent {
  readonly atMs: number;
  readonly brokerGroup: string;
  readonly kind: 'election' | 'drain' | 'failure' | 'change';
  readonly text: string;
}

export interface HistorySeries {
  readonly measure: HistoryMeasure;
  /**
   * Empty for a total. Otherwise, the broker that the series describes or, for `lag`, a part of the total: a topic in the history
   * of a consumer group, and a consumer group in any other history.
   */
  readonly name: string;
  /** One value for each of the history's `timesMs`. An unknown value is undefined, never zero. */
  readonly values: readonly (number | undefined)[];
}

/** The recent rates, latency and lag of a cluster, topic or consumer group. */
export interface History {
  /** The end of each 10-second interval, oldest first, in milliseconds since 1970. */
  readonly timesMs: readonly number[];
  /**
   * For each interval, whether all, some or none of the broker groups have a sample. If only some have one, the message rates and
   * the lag are lower bounds.
   */
  readonly coverage: readonly ('all' | 'some' | 'none')[];
  readonly series: readonly HistorySeries[];
  /** Elections, drains, failures and membership changes, oldest first. */
  readonly events: readonly ClusterEvent[];
  /** The brokers whose history could not be read. The other brokers of their broker groups still report rates and lag. */
  readonly missing: readonly { readonly broker: string; readonly reason: string }[];
}

/** How a broker took a sample of its replica. When several brokers have a sample of the same interval, the highest value wins. */
export const sampleSource = { none: 0, follower: 1, leader: 2 } as const;

/** A series as one broker recorded it. An unknown value is NaN. */
export interface RecordedSeries {
  readonly measure: HistoryMeasure;
  readonly name: string;
  readonly values: Float32Array;
}

/** The part of a history that one broker knows. A step is a wall-clock time divided by `historyStepMs`. */
export interface BrokerHistory {
  readonly broker: string;
  readonly brokerGroup: string;
  /** The step of the last value of each series. */
  readonly lastStep: number;
  /** The `sampleSource` of each step. */
  readonly sources: Uint8Array;
  readonly series: readonly RecordedSeries[];
  /** The lag of any part that `series` does not list: 0 for a step in which no such part had lag, and otherwise NaN. */
  readonly unlistedLag: Float32Array;
  readonly events: readonly ClusterEvent[];
  /** The first and last step in which the broker knew of each broker group. */
  readonly brokerGroups: readonly {
    readonly name: string;
    readonly firstStep: number;
    readonly lastStep: number;
  }[];
  /** Whether the broker knows the requested topic or consumer group, or has samples of it. */
  readonly isKnown: boolean;
}

/** Returns the series of a measure. @param name by default, the total */
export function seriesOf({ series }: History, measure: HistoryMeasure, name = ''): HistorySeries | undefined {
  return series.find((one) => one.measure === measure && one.name === name);
}

/** Returns the largest known value, or undefined if no value is known. */
export function peakOf(values: Iterable<number | undefined>): number | undefined {
  let peak: number | undefined;
  for (const value of values) if (value !== undefined && value >= (peak ?? 0)) peak = value;
  return peak;
}

/** Adds two values of a measure. Rates and lag add up, whereas the result for ages and latencies is the larger value. */
export function combined(measure: HistoryMeasure, a: number, b: number): number {
  return measure === 'lagSeconds' || measure.endsWith('Ms') ? Math.max(a, b) : a + b;
}

/** Returns what is wrong with a query, or undefined if it is valid. */
export function historyQueryProblem({ topic, group, sinceMs = historyMs }: HistoryQuery): string | undefined {
  if (topic !== undefined && group !== undefined) return 'specify a topic or a consumer group, but not both';
  return sinceMs >= historyStepMs && sinceMs <= historyMs
    ? undefined
    : 'the period must be between 10s and 1h, because brokers keep one sample every 10 seconds for one hour';
}

/** Returns the total of a measure. For a measure of brokers, it combines the brokers whose value is known. */
export function totalOf(history: History, measure: HistoryMeasure): HistorySeries['values'] | undefined {
  if (trafficMeasures.some((one) => one === measure)) return seriesOf(history, measure)?.values;
  const brokers = history.series.filter((one) => one.measure === measure);
  if (brokers.length === 0) return undefined;
  return history.timesMs.map((_, at) => {
    const known = brokers.flatMap(({ values }) => values[at] ?? []);
    return known.length === 0 ? undefined : known.reduce((a, b) => combined(measure, a, b));
  });
}

interface HistoryRow {
  /** The end of the row's last interval. */
  readonly atMs: number;
  readonly coverage: History['coverage'][number];
  readonly values: HistorySeries['values'];
}

/**
 * Condenses series into at most `rowsMax` table rows, oldest first. A row that spans several samples has the mean of each rate and
 * the peak of any other measure.
 */
export function historyRows(
  { timesMs, coverage }: Pick<History, 'timesMs' | 'coverage'>,
  columns: readonly Pick<HistorySeries, 'measure' | 'values'>[],
  rowsMax: number,
): readonly HistoryRow[] {
  const size = Math.max(1, Math.ceil(timesMs.length / rowsMax));
  const rows: HistoryRow[] = [];
  for (let end = timesMs.length; end > 0; end -= size) {
    const start = Math.max(0, end - size);
    const [first = 'none', ...others] = coverage.slice(start, end);
    const values = columns.map(({ measure, values: all }) => {
      const known = all.slice(start, end).filter((value) => value !== undefined);
      if (known.length === 0 || !rates.has(measure)) return peakOf(known);
      return known.reduce((a, b) => a + b) / known.length;
    });
    rows.push({
      atMs: timesMs[end - 1] ?? 0,
      coverage: others.every((one) => one === first) ? first : 'some',
      values,
    });
  }
  return rows.reverse();
}

const rates: ReadonlySet<HistoryMeasure> = new Set([
  'sent',
  'consumed',
  'redelivered',
  'deadLettered',
  'failedSends',
]);
