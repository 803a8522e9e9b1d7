import { Counts } from '../../quota.ts';
import type { TopicState } from '../../topics/topics.ts';

/** Counts shared subscriptions by the user that created them. */
export class ShareOwners {
  readonly counts = new Counts();
  readonly #groups = new Map<string, { readonly topic: TopicState; readonly user: string }>();

  /** A group that is already counted keeps its user. */
  add(topic: TopicState, group: string, creator: string): void {
    const known = this.#groups.get(group);
    if (known === undefined) this.counts.add(creator, 1);
    this.#groups.set(group, { topic, user: known?.user ?? creator });
  }

  /** Forgets the deleted groups. A joined group counts even before its creation is applied. */
  prune(joined: ReadonlyMap<string, unknown>): void {
    for (const [group, { topic, user }] of this.#groups) {
      if (joined.has(group) || (!topic.deleted && topic.groups.has(group))) continue;
      this.#groups.delete(group);
      this.counts.add(user, -1);
    }
  }
}
