import { done, refused } from '../../../errors/outcome.ts';
import type { SkipMissingRequest } from '../../../model/sessions/listing.ts';
import type { Reply } from '../../api.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic } from '../refusals.ts';

/**
 * Lets sessions continue behind messages that the archive has lost, once an operator has allowed it. Each session saves its new
 * position as usual, so the permission is not replicated, and ends with the leader's term.
 */
export class MissingMessages {
  readonly #context: LeaderContext;
  readonly #skippedBelow = new WeakMap<TopicState, number>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  allowSkips({ topic: name, below }: SkipMissingRequest, reply: Reply<null>): void {
    const { reads, state, unreadable } = this.#context;
    reads.read(reply, () => {
      const topic = state.topics.get(name);
      if (topic === undefined) return noTopic(name);
      const isMissing = unreadable
        .of({ topic: name, queueId: topic.firstQueue })
        .some(({ from, error }) => from < below && error.code === 'DATA_CORRUPT');
      if (!isMissing || below > topic.maxOffset(topic.firstQueue))
        return refused(
          'INVALID_ARGUMENT',
          `no connected session of topic ${name} waits for missing messages that end by offset ${below}; use the offset that \`flotilla cluster health\` reports`,
        );
      this.#skippedBelow.set(topic, Math.max(below, this.#skippedBelow.get(topic) ?? 0));
      return done(null);
    });
  }

  /** Returns the offset at which sessions continue after a failed read, or undefined if they must wait. */
  skip(topic: TopicState, from: number): number | undefined {
    const { name } = topic.config;
    const range = this.#context.unreadable.at({ topic: name, queueId: topic.firstQueue }, from);
    const below = this.#skippedBelow.get(topic) ?? 0;
    if (range?.error.code !== 'DATA_CORRUPT' || from >= below) return undefined;
    const next = Math.min(range.to, below);
    this.#context.discards.record({ topic: name, reader: '', reason: 'missing', count: next - from });
    return next;
  }
}
