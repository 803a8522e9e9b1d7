import type { GroupTopic } from '../../../model/groups.ts';
import type { ReplicatedState } from '../../state.ts';

const reportedMax = 16;
const reportedMs = 60_000;

/**
 * Tells the health check which consumer groups are paused by `limits.leasesPerQueue`. A fast consumer may reach that limit just by
 * prefetching, so a group is reported only after a refusal.
 */
export class LeaseLimitReport {
  readonly #state: ReplicatedState;
  readonly #limit: number;
  readonly #clock: () => number;
  /** The latest refusal of each consumer group and topic, oldest first. */
  #refusals: (GroupTopic & { readonly atMs: number })[] = [];

  constructor(state: ReplicatedState, limit: number, clock: () => number) {
    this.#state = state;
    this.#limit = limit;
    this.#clock = clock;
  }

  recordRefusal(topic: string, group: string): void {
    const others = this.#refusals.filter((other) => other.topic !== topic || other.group !== group);
    this.#refusals = [...others, { topic, group, atMs: this.#clock() }].slice(-reportedMax);
  }

  problems(): string[] {
    return this.#refusals
      .filter((refusal) => this.#clock() - refusal.atMs < reportedMs && this.#isAtLimit(refusal))
      .map(
        ({ topic, group }) =>
          `consumer group ${group} uses 100 % of limits.leasesPerQueue (unacknowledged messages) in topic ${topic}`,
      );
  }

  #isAtLimit({ topic, group }: GroupTopic): boolean {
    const queues = this.#state.topics.get(topic)?.groups.get(group) ?? [];
    return queues.some((progress) => progress !== undefined && progress.outstanding >= this.#limit);
  }
}
