import type { GroupQueue } from '../../../model/classic/queues.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';

/** How long after a restore or recovery the leader expects consumers with offsets of the lost history. */
export const lostOffsetsMs = 24 * 3_600_000;
/** The maximum number of remembered starts. Forgetting one can only cause redeliveries. */
const startsMax = 100_000;

/**
 * Recognizes the classic consumers that began to consume a queue in a lost history. `beginHistory` cannot fence them, because the
 * log has no offset of theirs. Unlike a new consumer, they commit without having queried their offset (S48).
 */
export class LostOffsets {
  readonly #context: LeaderContext;
  /** The queues on which a consumer has started at this leader. */
  readonly #started = new Set<string>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Returns the highest offset at which such a consumer skips nothing, or undefined if the queue cannot have such a consumer. */
  safeOffset(topic: TopicState, { group, queue }: GroupQueue): number | undefined {
    const { history } = this.#context.state.topics;
    if (history === undefined || this.#context.clock() >= history.beganMs + lostOffsetsMs) return undefined;
    const queueId = topic.firstQueue + queue;
    const progress = topic.progress(group, queueId);
    if (progress === undefined) return topic.historyOffset(queueId);
    return progress.mode === 'leases' ? progress.committed : undefined;
  }

  /** Records that a consumer has queried its offset, or has pulled at `offset`. */
  noteStart(topic: TopicState, queue: GroupQueue, offset = 0): void {
    if (offset > (this.safeOffset(topic, queue) ?? -1)) return;
    if (this.#started.size >= startsMax) this.#started.clear();
    this.#started.add(keyOf(queue));
  }

  /** Returns the offset to which a committing consumer must go back, or undefined if its commit is valid. */
  rewindTo(topic: TopicState, queue: GroupQueue): number | undefined {
    const offset = this.safeOffset(topic, queue);
    return offset === undefined || this.#started.has(keyOf(queue)) ? undefined : offset;
  }
}

function keyOf({ topic, group, queue }: GroupQueue): string {
  return `${topic}/${group}/${queue}`;
}
