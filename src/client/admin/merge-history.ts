import {
  brokerMeasures,
  combined,
  historyStepMs,
  peakOf,
  sampleSource,
  trafficMeasures,
  type BrokerHistory,
  type ClusterEvent,
  type History,
  type HistoryMeasure,
  type HistorySeries,
} from '../../model/history.ts';

/** Two brokers that report the same event within this time have seen one event. */
const sameEventMs = 15_000;

interface Period {
  readonly lastStep: number;
  readonly sinceMs: number;
  /** The broker groups that do not store the requested topic, and therefore do not count as missing. */
  readonly unrelated: ReadonlySet<string>;
}

/** For each broker group that has a sample of a step, the brokers that have one, best source first. */
type Reporters = readonly (readonly BrokerHistory[])[];

/**
 * Returns the newest step that the brokers have sampled. The median ignores a broker whose clock is wrong. If a broker is about to
 * sample that step, the result is the step before, so that the history does not end with an incomplete sample.
 */
export function lastStepOf(parts: readonly BrokerHistory[]): number {
  const steps = parts.map(({ lastStep }) => lastStep).sort((a, b) => a - b);
  const median = steps[Math.floor(steps.length / 2)] ?? Math.floor(Date.now() / historyStepMs);
  return steps.includes(median - 1) ? median - 1 : median;
}

/**
 * Combines the histories of brokers. The brokers of a broker group record the same messages, so each step uses one of them, and
 * prefers the one that was leader. The values of different broker groups add up.
 */
export function mergeHistory(parts: readonly BrokerHistory[], period: Period): Omit<History, 'missing'> {
  const { lastStep, sinceMs, unrelated } = period;
  const length = Math.ceil(sinceMs / historyStepMs);
  const steps = Array.from({ length }, (_, at) => lastStep - length + 1 + at);
  const groups = [...new Set(parts.map(({ brokerGroup }) => brokerGroup))].map((name) =>
    parts.filter(({ brokerGroup }) => brokerGroup === name),
  );
  const samples = steps.map((step) => ({ step, reporters: reportersOf(groups, step) }));
  const expected = parts
    .flatMap(({ brokerGroups }) => brokerGroups)
    .filter(({ name }) => !unrelated.has(name));
  const coverage = samples.map(({ step, reporters }) => {
    if (reporters.length === 0) return 'none';
    const reported = new Set(reporters.map(([first]) => first?.brokerGroup));
    const lacks = expected.some(
      (one) => one.firstStep <= step && step <= one.lastStep && !reported.has(one.name),
    );
    return lacks ? 'some' : 'all';
  });
  const traffic = trafficKeys(parts).map(({ measure, name }): HistorySeries => {
    const recorded = new Map(parts.map((part) => [part, valuesOf(part, measure, name)]));
    return { measure, name, values: samples.map((sample) => sumOf(measure, recorded, sample)) };
  });
  return {
    timesMs: steps.map((step) => step * historyStepMs),
    coverage,
    series: [...largestFirst(traffic), ...parts.flatMap((part) => brokerSeries(part, steps))],
    events: mergeEvents(parts).filter(({ atMs }) => atMs >= (lastStep - length) * historyStepMs),
  };
}

function valueAt({ lastStep }: BrokerHistory, values: ArrayLike<number> | undefined, step: number): number {
  return values?.[values.length - 1 - (lastStep - step)] ?? NaN;
}

function reportersOf(groups: Reporters, step: number): Reporters {
  const sourceOf = (part: BrokerHistory): number => valueAt(part, part.sources, step);
  return groups
    .map((brokers) =>
      brokers.filter((part) => sourceOf(part) > sampleSource.none).sort((a, b) => sourceOf(b) - sourceOf(a)),
    )
    .filter((brokers) => brokers.length > 0);
}

function trafficKeys(parts: readonly BrokerHistory[]): readonly Omit<HistorySeries, 'values'>[] {
  const all = parts.flatMap(({ series }) => series);
  return trafficMeasures.flatMap((measure) => {
    const names = new Set(all.filter((one) => one.measure === measure).map(({ name }) => name));
    return Array.from(names, (name) => ({ measure, name }));
  });
}

function valuesOf(part: BrokerHistory, measure: HistoryMeasure, name: string): Float32Array | undefined {
  const listed = part.series.find((one) => one.measure === measure && one.name === name);
  return listed?.values ?? (name === '' ? undefined : part.unlistedLag);
}

function sumOf(
  measure: HistoryMeasure,
  recorded: ReadonlyMap<BrokerHistory, Float32Array | undefined>,
  { step, reporters }: { readonly step: number; readonly reporters: Reporters },
): number | undefined {
  let sum = reporters.length === 0 ? NaN : 0;
  for (const brokers of reporters) {
    const values = brokers.map((part) => valueAt(part, recorded.get(part), step));
    sum = combined(measure, sum, values.find((value) => !Number.isNaN(value)) ?? NaN);
  }
  return known(sum);
}

/** Converts NaN to undefined, and drops the decimals that a 32-bit float cannot vouch for. */
function known(value: number): number | undefined {
  return Number.isNaN(value) ? undefined : Math.round(value * 1000) / 1000;
}

/** Puts the totals first, followed by the parts of the lag in descending order of their peaks. */
function largestFirst(series: readonly HistorySeries[]): readonly HistorySeries[] {
  const parts = series.filter(({ name }) => name !== '');
  parts.sort((a, b) => (peakOf(b.values) ?? 0) - (peakOf(a.values) ?? 0));
  return [...series.filter(({ name }) => name === ''), ...parts];
}

function brokerSeries(part: BrokerHistory, steps: readonly number[]): readonly HistorySeries[] {
  return part.series
    .filter(({ measure }) => brokerMeasures.some((one) => one === measure))
    .map(({ measure, values }) => ({
      measure,
      name: part.broker,
      values: steps.map((step) => known(valueAt(part, values, step))),
    }));
}

/** Lists each event once, at the time at which a broker first saw it. An election is unique, because its text names the term. */
function mergeEvents(parts: readonly BrokerHistory[]): readonly ClusterEvent[] {
  const reports = parts.flatMap(({ broker, events }) => events.map((event) => ({ broker, event })));
  const latest = new Map<string, { readonly atMs: number; readonly brokers: Set<string> }>();
  const events: ClusterEvent[] = [];
  for (const { broker, event } of reports.sort((a, b) => a.event.atMs - b.event.atMs)) {
    const key = `${event.brokerGroup} ${event.text}`;
    const before = latest.get(key);
    const isSame =
      before !== undefined &&
      (event.kind === 'election' || (event.atMs - before.atMs < sameEventMs && !before.brokers.has(broker)));
    if (isSame) before.brokers.add(broker);
    else {
      latest.set(key, { atMs: event.atMs, brokers: new Set([broker]) });
      events.push(event);
    }
  }
  return events;
}
