import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import { holderText, type DiskBudget, type DiskUsage, type TopicHolding } from '../../../model/disk-usage.ts';
import { Pacer } from '../../../runtime/pacer.ts';
import type { Isolation } from '../../../store/leader/backlogs/isolation.ts';
import type { Leader } from '../../../store/leader/leader.ts';
import type { Store } from '../../../store/store.ts';
import type { TopicState } from '../../../store/topics/topics.ts';
import { Forecast } from './forecast.ts';
import { hasUnmeasured, measureOlder } from './older-sizes.ts';
import {
  anyError,
  Tasks,
  throttledWarning,
  type FailureHandler,
  type TaskDeps,
} from '../../../runtime/tasks.ts';
import type { Holding } from '../../../store/leader/backlogs/holdings.ts';

const tickMs = 1000;
/** The pause between two surveys grows with the number of topics and consumer groups, so that their cost per second stays small. */
const pausePerTopicMs = 3;
const pausePerGroupMs = 0.2;
const listedMax = 20;
/** With more topics than this, a report uses the results of the last survey instead of measuring topics itself. */
const measuredMax = 256;

interface UsageDeps extends TaskDeps {
  readonly replica: {
    readonly log: Pick<CommitLog, 'bytesBetween'>;
    readonly store: Store;
    readonly queueFiles: QueueFiles;
    readonly leader: Leader | undefined;
  };
  budget(): DiskBudget;
}

/** Keeps the leader's view of who holds what up to date, and reports it to operators. */
export class UsageMonitor implements AsyncDisposable {
  readonly #deps: UsageDeps;
  readonly #tasks: Tasks;
  readonly #forecast = new Forecast();
  readonly #warn: TaskDeps['logger']['warn'];
  readonly #onTopicFailure: FailureHandler;
  /** The latest measurement of older messages. They run one at a time. */
  #measuring = Promise.resolve();
  #surveyed = { index: -1, atMs: -Infinity };

  constructor(deps: UsageDeps) {
    this.#deps = deps;
    this.#tasks = new Tasks(deps);
    this.#warn = throttledWarning(deps);
    const policy = { name: 'the disk usage survey', retries: anyError };
    this.#onTopicFailure = this.#tasks.failureHandler(policy);
    this.#tasks.every(tickMs, { ...policy, run: () => this.#tick() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks[Symbol.asyncDispose]();
    await this.#measuring;
  }

  /** Returns the topics that hold something, largest first, or undefined if this broker is not the leader. */
  heldTopics(): readonly TopicHolding[] | undefined {
    const isolation = this.#isolation;
    if (isolation === undefined) return undefined;
    const held: TopicHolding[] = [];
    isolation.holdings.topics.forEach((surveyed, topic) => {
      const holding = this.#describe(isolation, topic, surveyed);
      if (holding !== undefined) held.push(holding);
    });
    return held.sort((a, b) => b.bytes - a.bytes);
  }

  /** Like `heldTopics`, for one topic. */
  heldBy(name: string): TopicHolding | undefined {
    const [isolation, topic] = [this.#isolation, this.#deps.replica.store.state.topics.get(name)];
    if (isolation === undefined || topic === undefined) return undefined;
    const surveyed = isolation.holdings.topics.get(topic);
    return surveyed && this.#describe(isolation, topic, surveyed);
  }

  #describe(isolation: Isolation, topic: TopicState, surveyed: Holding): TopicHolding | undefined {
    const { holdings } = isolation;
    const measures = holdings.topics.size <= measuredMax && !topic.deleted;
    const { bytes, unreadBytes, holder } = measures ? holdings.recent(topic, 2 * this.#pauseMs) : surveyed;
    if (holder === undefined || topic.deleted) return undefined;
    const isRefused = isolation.isCulprit(topic, measures ? 0 : Infinity);
    const { kind, name } = holder;
    return { topic: topic.config.name, kind, name, bytes: bytes > 0 ? bytes : unreadBytes, isRefused };
  }

  report(topicsMax: number = listedMax): DiskUsage {
    const { clock, replica } = this.#deps;
    const { roomBytes, cleanupBytes } = this.#deps.budget();
    const topics = this.heldTopics();
    const heldBytes = this.#isolation?.holdings.bytes ?? 0;
    return {
      roomBytes,
      cleanupBytes,
      heldBytes,
      logBytes: replica.log.bytesBetween(0, Infinity),
      queueFileBytes: replica.queueFiles.totalBytes,
      fullInMs: topics && this.#forecast.fullInMs(clock.monotonicMs(), cleanupBytes - heldBytes),
      topics: topics?.slice(0, topicsMax) ?? [],
      discards: replica.store.discards.notable(listedMax),
    };
  }

  get #isolation(): Isolation | undefined {
    return this.#deps.replica.leader?.sends.isolation;
  }

  get #pauseMs(): number {
    const { live, groupRows } = this.#deps.replica.store.state.topics;
    return Math.max(live.size * pausePerTopicMs, groupRows * pausePerGroupMs);
  }

  #tick(): Promise<void> | void {
    const isolation = this.#isolation;
    if (isolation === undefined) return this.#forecast.clear();
    if (this.#deps.clock.monotonicMs() - this.#surveyed.atMs < this.#pauseMs) return;
    return this.#survey(isolation);
  }

  async #survey(isolation: Isolation): Promise<void> {
    const { clock, replica } = this.#deps;
    const { holdings } = isolation;
    const { state } = replica.store;
    const topics =
      state.appliedIndex === this.#surveyed.index
        ? []
        : [...state.topics.all()].filter(({ isInternal }) => !isInternal);
    const pacer = new Pacer(clock, this.#tasks.signal);
    this.#surveyed = { index: state.appliedIndex, atMs: clock.monotonicMs() };
    for (const topic of topics) {
      const measuring = this.measureOlder(topic);
      if (measuring !== undefined) await measuring;
      if (pacer.isDue) await pacer.pause();
      if (this.#isolation !== isolation) return;
      if (!topic.deleted) holdings.measure(topic);
    }
    holdings.forgetDeleted();
    const freeBytes = this.#deps.budget().cleanupBytes - holdings.bytes;
    this.#forecast.add(clock.monotonicMs(), freeBytes);
    if (freeBytes <= 0) this.#warnOfRefusals();
  }

  /** Implements `LeaderHost.measureOlder`. */
  measureOlder(topic: TopicState): Promise<void> | undefined {
    if (topic.deleted || !hasUnmeasured(this.#deps.replica, topic)) return undefined;
    // The failure handler has already reported any error.
    this.#measuring = this.#measuring.then(() => this.#measureOlder(topic)).catch(() => undefined);
    return this.#measuring;
  }

  async #measureOlder(topic: TopicState): Promise<void> {
    if (topic.deleted || this.#tasks.signal.aborted) return;
    const pacer = new Pacer(this.#deps.clock, this.#tasks.signal);
    try {
      for await (const _ of measureOlder(this.#deps.replica, topic)) await pacer.pause();
    } catch (err) {
      this.#onTopicFailure(err, { topic: topic.config.name });
    }
  }

  #warnOfRefusals(): void {
    const held = this.heldTopics()?.find(({ isRefused }) => isRefused);
    if (held === undefined) return;
    this.#warn(
      { topic: held.topic, holder: holderText(held), bytes: held.bytes },
      'backlogs are filling the disk; sends to the topics that hold the most are refused',
    );
  }
}
