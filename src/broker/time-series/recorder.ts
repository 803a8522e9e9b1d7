import type { Rights } from '../../gateway/access/rights.ts';
import { ClusterEvents, type ViewSource } from '../../model/cluster-events.ts';
import {
  historyMs,
  historyStepMs,
  historySteps,
  sampleSource,
  type BrokerHistory,
  type HistoryQuery,
} from '../../model/history.ts';
import type { Store } from '../../store/store.ts';
import { BacklogAges } from './backlog-ages.ts';
import { BrokerSampler, type BrokerSources } from './broker-sampler.ts';
import { report } from './report.ts';
import { Samples } from './samples.ts';
import { TrafficSample, backlogKey } from './traffic-sample.ts';
import { anyError, Tasks, type TaskDeps } from '../../runtime/tasks.ts';
import { forEachInTurns } from '../../runtime/map-in-turns.ts';

export interface RecorderDeps extends ViewSource, BrokerSources, TaskDeps {
  readonly broker: string;
  readonly store: Pick<Store, 'groupName' | 'log' | 'queues' | 'state'>;
  /** Returns the broker's role, or `none` if its replica may be behind the broker group. */
  readonly source: () => keyof typeof sampleSource;
}

/**
 * Records the last hour of rates, latency and lag. Every broker samples its own replica, so a follower has the history when the
 * leader fails, and the history is available without a leader. Applying the log only increments counters. All other work happens
 * once in 10 seconds.
 */
export class HistoryRecorder implements Disposable {
  readonly #deps: RecorderDeps;
  readonly #samples = new Samples();
  readonly #ages = new BacklogAges();
  readonly #broker: BrokerSampler;
  readonly #events: ClusterEvents;
  readonly #startedMs: number;
  readonly #brokerGroups = new Map<string, BrokerHistory['brokerGroups'][number]>();
  #lastStep: number;
  #sampledAtMs: number;
  /** The replicated state at the previous sample, or undefined if the replica was not up to date then. */
  #currentState: Store['state'] | undefined;
  readonly #tasks: Tasks;

  constructor(deps: RecorderDeps) {
    const { clock } = deps;
    this.#deps = deps;
    this.#broker = new BrokerSampler(deps);
    this.#events = new ClusterEvents({ ...deps, now: () => clock.wallMs() });
    this.#startedMs = clock.wallMs();
    this.#lastStep = Math.floor(this.#startedMs / historyStepMs);
    this.#sampledAtMs = clock.monotonicMs();
    this.#tasks = new Tasks(deps);
    const name = 'the sampling for the charts';
    const onFailure = this.#tasks.failureHandler({ name, retries: anyError });
    const run = async (): Promise<number> => {
      await this.#sample().catch(onFailure);
      return this.#pauseMs();
    };
    this.#tasks.loop({ name, firstMs: this.#pauseMs(), run });
  }

  /** Returns this broker's part of a history. The caller must first authorize access to the topic or consumer group. */
  read({ topic, group, sinceMs = historyMs }: HistoryQuery, rights: Rights): BrokerHistory {
    const { broker, store } = this.#deps;
    const [lastStep, length] = [this.#lastStep, Math.ceil(sinceMs / historyStepMs)];
    const steps = Array.from({ length }, (_, at) => lastStep - length + 1 + at);
    const brokerGroup = store.groupName;
    const start = { atMs: this.#startedMs, brokerGroup, kind: 'change', text: `${broker} started` } as const;
    return {
      broker,
      brokerGroup,
      lastStep,
      ...report(this.#samples, { topic, group, steps, rights }),
      events: [start, ...this.#events.all].filter(({ atMs }) => atMs >= (lastStep - length) * historyStepMs),
      brokerGroups: [...this.#brokerGroups.values()],
      isKnown: this.#knows({ topic, group }),
    };
  }

  [Symbol.dispose](): void {
    this.#tasks.stop();
    this.#events[Symbol.dispose]();
  }

  #knows({ topic, group }: HistoryQuery): boolean {
    const { topics, groups } = this.#deps.store.state;
    if (topic !== undefined) return topics.live.has(topic) || this.#samples.topics.has(topic);
    if (group === undefined || groups.configured.has(group) || this.#samples.groups.has(group)) return true;
    return topics.topicsOf(group).length > 0;
  }

  #pauseMs(): number {
    const { clock } = this.#deps;
    const waitMs = historyStepMs - (clock.wallMs() % historyStepMs);
    // A timer can fire just before its step begins. An interval that short would yield a meaningless rate.
    const isTooSoon = clock.monotonicMs() + waitMs - this.#sampledAtMs < historyStepMs / 10;
    return isTooSoon ? waitMs + historyStepMs : waitMs;
  }

  async #sample(): Promise<void> {
    const { clock, store } = this.#deps;
    const step = Math.round(clock.wallMs() / historyStepMs);
    const elapsedMs = clock.monotonicMs() - this.#sampledAtMs;
    this.#sampledAtMs += elapsedMs;
    const source = this.#sourceAfter(elapsedMs);
    const broker = this.#broker.take(elapsedMs / 1000);
    const { groups, backlogs } = this.#samples;
    const traffic = new TrafficSample(
      store.queues,
      elapsedMs / 1000,
      (topic, group) => groups.has(group) || backlogs.has(backlogKey(topic, group)),
    );
    await forEachInTurns(
      store.state.topics.all(),
      (topic) => 16 + topic.groups.size * (4 + topic.queueIds.length),
      (topic) => {
        if (!this.#tasks.signal.aborted && !topic.isInternal) traffic.take(topic);
      },
      clock,
    );
    if (this.#tasks.signal.aborted) return;
    if (source !== sampleSource.none) await this.#ages.addTo(traffic, store, clock);
    // Record an invalid sample as empty, so that its rates do not decide which topics keep their history.
    const recorded = source === sampleSource.none ? new TrafficSample(store.queues, 1) : traffic;
    await this.#samples.record(step, { source, traffic: recorded, broker }, clock);
    this.#lastStep = step;
    this.#noteBrokerGroups(step);
  }

  /**
   * A sample is valid only if the replica was up to date at both ends of the interval. Otherwise, a broker that catches up after a
   * restart, a pause or a partition would record old messages as a burst of traffic.
   */
  #sourceAfter(elapsedMs: number): number {
    const { store, source } = this.#deps;
    const now = elapsedMs > 2 * historyStepMs ? 'none' : source();
    const wasCurrent = this.#currentState === store.state;
    this.#currentState = now === 'none' ? undefined : store.state;
    return wasCurrent ? sampleSource[now] : sampleSource.none;
  }

  #noteBrokerGroups(step: number): void {
    for (const { name } of this.#deps.view().groups) {
      const firstStep = Math.min(step, this.#brokerGroups.get(name)?.firstStep ?? step);
      this.#brokerGroups.set(name, { name, firstStep, lastStep: step });
    }
    for (const { name, lastStep } of this.#brokerGroups.values())
      if (lastStep <= step - historySteps) this.#brokerGroups.delete(name);
  }
}
