import { userShare } from '../../../config/quotas.ts';
import { MultiMap } from '../../../model/util/multi-map.ts';

/** Longer than a creation takes, even across an election. After that, gateways find the topic itself. */
const keptMs = 10_000;

interface Choice {
  readonly host: string;
  readonly user: string;
  readonly untilMs: number;
}

/** Remembers the broker group that was chosen for each new topic, so that concurrent creations agree although their views differ. */
export class HostChoices {
  readonly #elapsedMs: () => number;
  readonly #max: number;
  /** Both are ordered by expiry. */
  readonly #choices = new Map<string, Choice>();
  readonly #topicsByUser = new MultiMap<string, string>();

  constructor(elapsedMs: () => number, max = 100_000) {
    this.#elapsedMs = elapsedMs;
    this.#max = max;
  }

  /**
   * Returns the recent choice for the topic if it is still a candidate, and otherwise chooses the first candidate. A user that has
   * used up its share replaces its own oldest choice.
   */
  choose(topic: string, candidates: readonly string[], user = ''): string {
    const nowMs = this.#elapsedMs();
    const own = this.#topicsByUser.get(user);
    const [oldest = ''] = own;
    if (own.size >= this.#max * userShare && !own.has(topic)) this.#delete(oldest);
    for (const [name, { untilMs }] of this.#choices) {
      if (untilMs > nowMs && this.#choices.size < this.#max) break;
      this.#delete(name);
    }
    const earlier = this.#choices.get(topic)?.host;
    const host = candidates.find((name) => name === earlier) ?? candidates[0] ?? '';
    this.#delete(topic);
    this.#choices.set(topic, { host, user, untilMs: nowMs + keptMs });
    this.#topicsByUser.add(user, topic);
    return host;
  }

  #delete(topic: string): void {
    this.#topicsByUser.delete(this.#choices.get(topic)?.user ?? '', topic);
    this.#choices.delete(topic);
  }
}
