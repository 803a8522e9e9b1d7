import { maySeeGroup, maySeeTopic, type Rights } from '../../gateway/access/rights.ts';
import { ringIndex } from './series-table.ts';
import {
  brokerMeasures,
  combined,
  historySteps,
  peakOf,
  sampleSource,
  trafficMeasures,
  type BrokerHistory,
  type HistoryMeasure,
  type HistoryQuery,
  type RecordedSeries,
  type TrafficMeasure,
} from '../../model/history.ts';
import { isPerBrokerGroup } from '../../model/resource-key.ts';
import { topicMeasures, type Samples } from './samples.ts';
import { splitBacklogKey } from './traffic-sample.ts';

/** The maximum number of consumer groups or topics whose lag a response lists separately. */
const partsMax = 10;

interface Request extends Pick<HistoryQuery, 'topic' | 'group'> {
  readonly steps: readonly number[];
  readonly rights: Rights;
}

/** Series that are still indexed by `ringIndex`. */
interface Rings {
  readonly totals: readonly (readonly [TrafficMeasure, Float32Array])[];
  readonly parts: readonly (readonly [name: string, lag: Float32Array])[];
  readonly unlistedLag: Float32Array;
}

/** Copies the series that a request selects. The result reveals nothing about a topic or consumer group that the caller may not see. */
export function report(
  samples: Samples,
  request: Request,
): Pick<BrokerHistory, 'sources' | 'series' | 'unlistedLag'> {
  const { steps, rights } = request;
  const sources = Uint8Array.from(steps, (step) => samples.sourceOf(step) ?? sampleSource.none);
  const indexes = steps.map(ringIndex);
  const copy = (
    ring: Float32Array,
    isValid = (_step: number, at: number): boolean => Boolean(sources[at]),
  ): Float32Array => {
    const values = new Float32Array(steps.length);
    steps.forEach((step, at) => (values[at] = isValid(step, at) ? (ring[indexes[at] ?? 0] ?? NaN) : NaN));
    return values;
  };
  const rings = ringsOf(samples, request);
  const parts = rings.parts
    .map(([name, ring]) => ({ name, values: copy(ring) }))
    .map((part) => ({ ...part, peak: peakOf(part.values) ?? 0 }))
    .sort((a, b) => b.peak - a.peak);
  const unlistedLag = copy(rings.unlistedLag);
  const listed = parts.filter(({ peak }) => peak > 0).slice(0, partsMax);
  for (const { values } of parts.slice(listed.length))
    for (let at = 0; at < values.length; at++) if (values[at] !== 0) unlistedLag[at] = NaN;
  const wasRunning = (step: number): boolean => samples.sourceOf(step) !== undefined;
  const total = (measure: HistoryMeasure, values: Float32Array): RecordedSeries => ({
    measure,
    name: '',
    values,
  });
  const series = [
    ...rings.totals.map(([measure, ring]) => total(measure, copy(ring))),
    ...listed.map(({ name, values }): RecordedSeries => ({ measure: 'lag', name, values })),
    ...(rights.administrator ? brokerMeasures : []).map((measure) =>
      total(measure, copy(samples.broker.ring('', measure), wasRunning)),
    ),
  ];
  return { sources, series, unlistedLag };
}

function ringsOf(samples: Samples, { topic, group, rights }: Request): Rings {
  if (topic === undefined && group === undefined) return clusterRings(samples, rights);
  const backlogs = Array.from(samples.backlogs.names(), (key) => ({ key, ...splitBacklogKey(key) }));
  const lagOf = (key: string | undefined): Float32Array => samples.backlogs.ring(key, 'lag');
  if (group !== undefined)
    return {
      totals: trafficMeasures.map((measure) => [measure, samples.groups.ring(group, measure)]),
      parts: backlogs.filter((one) => one.group === group).map((one) => [one.topic, lagOf(one.key)]),
      unlistedLag: lagOf(undefined),
    };
  // A topic's other totals include consumer groups that the user may not be allowed to see.
  const measures = rights.administrator ? topicMeasures : (['sent'] as const);
  return {
    totals: measures.map((measure) => [measure, samples.topics.ring(topic, measure)]),
    parts: backlogs
      .filter((one) => one.topic === topic && maySeeGroup(rights, one.group))
      .map((one) => [one.group, lagOf(one.key)]),
    unlistedLag: lagOf(undefined),
  };
}

function clusterRings({ total, topics, groups }: Samples, rights: Rights): Rings {
  const visibleGroups = [...groups.names()].filter((name) => maySeeGroup(rights, name));
  const visibleTopics = [...topics.names()].filter(
    (name) => maySeeTopic(rights, name) && !isPerBrokerGroup(name),
  );
  // The sum includes the unlisted values, so that it is unknown wherever a table left out a subject.
  const visibleSum = (measure: TrafficMeasure): Float32Array =>
    sumOf(
      measure,
      measure === 'sent'
        ? [undefined, ...visibleTopics].map((name) => topics.ring(name, measure))
        : [undefined, ...visibleGroups].map((name) => groups.ring(name, measure)),
    );
  return {
    totals: trafficMeasures.map((measure) => [
      measure,
      rights.administrator ? total.ring('', measure) : visibleSum(measure),
    ]),
    parts: visibleGroups.map((name) => [name, groups.ring(name, 'lag')]),
    unlistedLag: groups.ring(undefined, 'lag'),
  };
}

function sumOf(measure: TrafficMeasure, rings: readonly Float32Array[]): Float32Array {
  const sum = new Float32Array(historySteps);
  for (const ring of rings)
    for (let at = 0; at < historySteps; at++) sum[at] = combined(measure, sum[at] ?? NaN, ring[at] ?? NaN);
  return sum;
}
