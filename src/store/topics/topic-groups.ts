import type { QueueProgress } from '../consumers/progress.ts';
import { CopyOnWrite } from '../copy-on-write.ts';

/** One consumer group's progress on a topic's queues, in queue id order. */
export type ProgressByQueue = readonly (QueueProgress | undefined)[];

/**
 * Commands change topics and progress in place. While an entry is being applied, every lookup therefore counts as a change of
 * what it returns, so that no command can forget to announce one.
 */
export class TopicGuard {
  isApplying = false;
  /** The topics' own fields, by topic name. */
  readonly topics = new CopyOnWrite<string>();
  /** Which consumer groups each topic has, by topic name. */
  readonly groups = new CopyOnWrite<string>();
  /** On which queues each consumer group has progress. */
  readonly queues = new CopyOnWrite<ProgressByQueue>();
  readonly progress = new CopyOnWrite<QueueProgress>();
}

const noGroups: ReadonlyMap<string, ProgressByQueue> = new Map();

/** Maps each consumer group of a topic to its progress. */
export class TopicGroups {
  /** Undefined unless the topic belongs to a `TopicTable`. */
  guard: TopicGuard | undefined;
  readonly #topic: string;
  #groups: Map<string, (QueueProgress | undefined)[]> | undefined;

  constructor(topic: string) {
    this.#topic = topic;
  }

  /** The caller must not change the progress that it finds here. */
  get unguarded(): ReadonlyMap<string, ProgressByQueue> {
    return this.#groups ?? noGroups;
  }
  get size(): number {
    return this.unguarded.size;
  }
  has(group: string): boolean {
    return this.unguarded.has(group);
  }
  keys(): IterableIterator<string> {
    return this.unguarded.keys();
  }

  /** @param at the queue's index in the topic */
  at(group: string, at: number): QueueProgress | undefined {
    const progress = this.#groups?.get(group)?.[at];
    if (progress !== undefined && this.guard?.isApplying === true) this.guard.progress.beforeChange(progress);
    return progress;
  }

  /** Returns the same array until the group's progress is deleted. The leader uses it as the key of its state for the group. */
  get(group: string): ProgressByQueue | undefined {
    const byQueue = this.#groups?.get(group);
    if (byQueue !== undefined && this.guard?.isApplying === true)
      for (const progress of byQueue) if (progress !== undefined) this.guard.progress.beforeChange(progress);
    return byQueue;
  }

  values(): IterableIterator<ProgressByQueue> {
    return this.#all().values();
  }

  [Symbol.iterator](): IterableIterator<[string, ProgressByQueue]> {
    return this.#all().entries();
  }

  put(group: string, at: number, progress: QueueProgress): void {
    const known = this.#groups?.get(group);
    const byQueue = known ?? [];
    if (known === undefined) this.set(group, byQueue);
    else this.guard?.queues.beforeChange(known);
    byQueue[at] = progress;
  }

  set(group: string, byQueue: (QueueProgress | undefined)[]): void {
    this.guard?.groups.beforeChange(this.#topic);
    (this.#groups ??= new Map()).set(group, byQueue);
  }

  delete(group: string): void {
    this.guard?.groups.beforeChange(this.#topic);
    this.#groups?.delete(group);
  }

  #all(): ReadonlyMap<string, ProgressByQueue> {
    if (this.guard?.isApplying === true) for (const group of this.keys()) this.get(group);
    return this.unguarded;
  }
}
