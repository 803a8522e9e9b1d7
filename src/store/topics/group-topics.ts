import type { TopicState } from './topics.ts';

/** The topics that each consumer group consumes, and how much of `limits.consumerGroups` it takes on each. */
export class GroupTopics {
  /** Most groups have one topic, which is stored without a map to save memory. */
  readonly #groups = new Map<
    string,
    Map<TopicState, number> | { readonly topic: TopicState; readonly rows: number }
  >();
  #rows = 0;

  get rows(): number {
    return this.#rows;
  }

  groups(): IterableIterator<string> {
    return this.#groups.keys();
  }

  has(group: string): boolean {
    return this.#groups.has(group);
  }

  topicsOf(group: string): readonly TopicState[] {
    return [...this.#mapOf(group).keys()];
  }

  set(group: string, topic: TopicState, rows: number): void {
    const known = this.#groups.get(group);
    if (known instanceof Map || (known !== undefined && known.topic !== topic)) {
      const topics = this.#mapOf(group);
      this.#rows += rows - (topics.get(topic) ?? 0);
      this.#groups.set(group, topics.set(topic, rows));
    } else if (known?.rows !== rows) {
      this.#rows += rows - (known?.rows ?? 0);
      this.#groups.set(group, { topic, rows });
    }
  }

  delete(group: string, topic: TopicState): void {
    const topics = this.#mapOf(group);
    this.#rows -= topics.get(topic) ?? 0;
    topics.delete(topic);
    if (topics.size === 0) this.#groups.delete(group);
  }

  #mapOf(group: string): Map<TopicState, number> {
    const known = this.#groups.get(group);
    return known instanceof Map ? known : new Map(known && [[known.topic, known.rows]]);
  }
}
