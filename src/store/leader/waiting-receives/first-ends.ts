import type { TopicState } from '../../topics.ts';

/** A consumer group that is new to a topic. */
export interface Beginner {
  readonly topic: TopicState;
  readonly group: string;
  /** It has consumed the topic in another broker group before this one got a part of it. */
  readonly isKnownElsewhere?: boolean;
  /** It asked for the topic before that existed. */
  readonly isEarly?: boolean;
  /** It has begun in other broker groups of the topic, maybe while this one had no leader. */
  readonly hasBegunElsewhere?: boolean;
}

/** Consumers find a new leader much sooner. */
const youngMs = 60_000;

/**
 * Where the queues of shared topics ended when this leader began. A consumer group that starts with the latest messages may have
 * begun in the other broker groups while this one had no leader: then it gets all that is stored here since.
 */
export class FirstEnds {
  readonly #sinceMs: number;
  readonly #ends = new Map<TopicState, ReadonlyMap<number, number>>();

  constructor(topics: Iterable<TopicState>, sinceMs: number) {
    this.#sinceMs = sinceMs;
    for (const topic of topics) {
      if (topic.config.placement === undefined) continue;
      const ends = topic.queueIds.map((queueId) => [queueId, topic.maxOffset(queueId)] as const);
      this.#ends.set(topic, new Map(ends));
    }
  }

  /** First offset of a queue for a consumer group that gets only what comes after its beginning. */
  latest({ topic, hasBegunElsewhere = false }: Beginner, queueId: number, nowMs: number): number {
    const isLate = hasBegunElsewhere && nowMs - this.#sinceMs < youngMs;
    return (isLate ? this.#ends.get(topic)?.get(queueId) : undefined) ?? topic.maxOffset(queueId);
  }
}
