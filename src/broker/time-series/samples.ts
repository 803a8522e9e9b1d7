import { ringIndex, SeriesTable, type Values } from './series-table.ts';
import {
  brokerMeasures,
  historySteps,
  trafficMeasures,
  type BrokerMeasure,
  type TrafficMeasure,
} from '../../model/history.ts';
import type { TrafficSample } from './traffic-sample.ts';
import type { Clock } from '../../runtime/clock.ts';

/** How many topics, consumer groups and backlogs (a consumer group on one topic) have a history. Together they take 5.1 MiB. */
export const subjectsMax = { topics: 400, groups: 200, backlogs: 500 } as const;

/** A topic has no rate of dead letters, because each consumer group has one dead-letter topic for all its topics. */
export const topicMeasures = ['sent', 'consumed', 'redelivered', 'lag', 'lagSeconds'] as const;
export type TopicMeasure = (typeof topicMeasures)[number];

/** Ranks a topic or consumer group by the messages that it handled in 10 seconds, plus its lag. */
function activityOf({ sent, consumed, redelivered, lag }: Values<TopicMeasure>): number {
  return 10 * (sent + consumed + redelivered) + lag;
}

interface Sample {
  /** One of `sampleSource`. */
  readonly source: number;
  readonly traffic: Pick<TrafficSample, 'total' | 'topics' | 'groups' | 'backlogs'>;
  readonly broker: Values<BrokerMeasure>;
}

/** The samples that one broker took in the last hour. `total` and `broker` have one row each, whose name is empty. */
export class Samples {
  readonly total = new SeriesTable<TrafficMeasure>(trafficMeasures, 1, activityOf);
  readonly topics = new SeriesTable<TopicMeasure>(topicMeasures, subjectsMax.topics, activityOf);
  readonly groups = new SeriesTable<TrafficMeasure>(trafficMeasures, subjectsMax.groups, activityOf);
  readonly backlogs = new SeriesTable<'lag'>(['lag'], subjectsMax.backlogs, ({ lag }) => lag);
  readonly broker = new SeriesTable<BrokerMeasure>(brokerMeasures, 1, () => 1);
  /** The step that each ring position holds. A position that a pause or a clock change skipped keeps an outdated step. */
  readonly #steps = new Float64Array(historySteps).fill(NaN);
  readonly #sources = new Uint8Array(historySteps);

  async record(step: number, { source, traffic, broker }: Sample, clock: Clock): Promise<void> {
    // Readers must not see a sample that is only partly written.
    this.#steps[ringIndex(step)] = NaN;
    this.#sources[ringIndex(step)] = source;
    await this.total.record(step, new Map([['', traffic.total]]), clock);
    await this.topics.record(step, traffic.topics, clock);
    await this.groups.record(step, traffic.groups, clock);
    await this.backlogs.record(step, traffic.backlogs, clock);
    await this.broker.record(step, new Map([['', broker]]), clock);
    this.#steps[ringIndex(step)] = step;
  }

  /** Returns the `sampleSource` of a step, or undefined if the broker took no sample. */
  sourceOf(step: number): number | undefined {
    return this.#steps[ringIndex(step)] === step ? this.#sources[ringIndex(step)] : undefined;
  }
}
