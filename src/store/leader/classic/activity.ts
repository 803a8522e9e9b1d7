import { classicLimits } from '../../../model/classic/queues.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';

type TopicProgress = readonly (QueueProgress | undefined)[];

/**
 * Tracks which consumer groups have classic consumers running on a topic. Offsets and leases cannot share a queue, so gRPC
 * consumers of such a group wait. This state is not replicated.
 */
export class ClassicActivity {
  readonly #clock: () => number;
  readonly #sinceMs: number;
  /** When a classic consumer last pulled or committed. The key is the array that holds the group's progress on the topic. */
  readonly #lastMs = new WeakMap<TopicProgress, number>();
  /** Like `#lastMs`, but without a new leader's assumption, and kept after a sign-off. */
  readonly #requestMs = new WeakMap<TopicProgress, number>();

  constructor(elapsedMs: () => number) {
    this.#clock = elapsedMs;
    this.#sinceMs = elapsedMs();
  }

  isActive(topic: TopicState, group: string): boolean {
    return this.remainingMs(topic, group) > 0;
  }

  /** Returns how much longer the classic consumers count as running without another request. */
  remainingMs(topic: TopicState, group: string): number {
    const progress = topic.groups.get(group);
    if (progress === undefined) return 0;
    let lastMs = this.#lastMs.get(progress);
    if (lastMs === undefined) {
      // A new leader assumes that classic consumers are running if they were the last to consume.
      const isClassic = progress.some((queue) => queue !== undefined && queue.mode !== 'leases');
      this.#lastMs.set(progress, (lastMs = isClassic ? this.#sinceMs : -Infinity));
    }
    return lastMs === -Infinity ? 0 : Math.max(0, lastMs + classicLimits.activeMs - this.#clock());
  }

  /** Like `isActive`, but without a new leader's assumption that classic consumers are running. */
  isConfirmed(topic: TopicState, group: string): boolean {
    const progress = topic.groups.get(group);
    return (
      progress !== undefined && this.isActive(topic, group) && this.#lastMs.get(progress) !== this.#sinceMs
    );
  }

  touch(topic: TopicState, group: string): void {
    const progress = topic.groups.get(group);
    if (progress === undefined) return;
    const nowMs = this.#clock();
    this.#lastMs.set(progress, nowMs);
    this.#requestMs.set(progress, nowMs);
  }

  lastRequestMs(progress: TopicProgress): number {
    return this.#requestMs.get(progress) ?? -Infinity;
  }

  /** Records that the consumer group's last classic consumer has signed off. */
  end(topic: TopicState, group: string): void {
    const progress = topic.groups.get(group);
    if (progress !== undefined) this.#lastMs.set(progress, -Infinity);
  }
}
