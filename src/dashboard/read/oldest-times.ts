import type { QueuePicture } from '../model.ts';
import { Memory } from './memory.ts';

/**
 * The maximum number of queues whose oldest message is read from the brokers in one page update, not counting cached queues. The
 * topic page refreshes every 2 seconds, so this limit protects the brokers from a high read load.
 */
const readsMax = 32;

type Queue = Pick<QueuePicture, 'queueId' | 'minOffset' | 'maxOffset'>;

interface TopicTimes {
  /** The time at which each queue's oldest message was stored. Each key consists of the queue id and the oldest message's offset. */
  readonly times: ReadonlyMap<string, number | undefined>;
  /**
   * The id of the queue that the next page update reads first. Updates rotate through the queues, so that unresponsive queues do
   * not starve the others.
   */
  readonly next: number;
}

const keyOf = ({ queueId, minOffset }: Queue): string => `${queueId} ${minOffset}`;

/**
 * Caches the time at which each queue's oldest message was stored. Each visitor has a separate cache. A page update fetches at
 * most `readsMax` timestamps that are not cached yet.
 */
export class OldestTimes {
  readonly #topics = new Memory<TopicTimes>();

  /**
   * Returns the time at which each queue's oldest message was stored, as Unix time in milliseconds and in the order of `queues`.
   * A time is undefined if the queue is empty, is unavailable, or has not been read yet.
   */
  async of(
    topic: string,
    queues: readonly Queue[],
    read: (queue: Queue) => Promise<number | undefined>,
  ): Promise<readonly (number | undefined)[]> {
    const { times: cached, next = 0 } = this.#topics.of(topic)?.value ?? {};
    const before = (queue: Queue): number | undefined => cached?.get(keyOf(queue));
    const filled = queues.filter(({ minOffset, maxOffset }) => minOffset < maxOffset);
    const missing = filled
      .filter((queue) => before(queue) === undefined)
      .toSorted((a, b) => Number(a.queueId < next) - Number(b.queueId < next) || a.queueId - b.queueId)
      .slice(0, readsMax);
    // Fetch one cached timestamp again to check that the cache is still valid. The visitor may have lost access to the topic, or
    // the topic may have been recreated.
    const again = filled.filter((queue) => before(queue) !== undefined).slice(0, 1);
    const results = new Map(
      await Promise.all([...again, ...missing].map(async (queue) => [queue, await read(queue)] as const)),
    );
    const isSame = again.every((queue) => results.get(queue) === before(queue));
    const times = new Map(
      filled.map((queue) => [keyOf(queue), results.get(queue) ?? (isSame ? before(queue) : undefined)]),
    );
    this.#topics.note(topic, { times, next: (missing.at(-1)?.queueId ?? -1) + 1 }, performance.now());
    return queues.map((queue) => times.get(keyOf(queue)));
  }
}
