import type { QueuePicture } from '../model.ts';
import { Memory } from './memory.ts';

/** More would take long for a page that is read every 2 seconds. */
const readsMax = 32;

type Queue = Pick<QueuePicture, 'queueId' | 'minOffset' | 'maxOffset'>;

interface TopicTimes {
  /** By queue and offset. */
  readonly times: ReadonlyMap<string, number | undefined>;
  /** The next reads begin at this queue id, so that queues without an answer do not hold up the others. */
  readonly next: number;
}

const keyOf = ({ queueId, minOffset }: Queue): string => `${queueId} ${minOffset}`;

/** When the oldest messages of queues were stored, as one visitor was told. Each look reads some that are missing. */
export class OldestTimes {
  readonly #topics = new Memory<TopicTimes>();

  /** In the order of the queues, ms since 1970. Undefined: it is empty, not read yet, or nobody tells. */
  async of(
    topic: string,
    queues: readonly Queue[],
    read: (queue: Queue) => Promise<number | undefined>,
  ): Promise<readonly (number | undefined)[]> {
    const { times: told, next = 0 } = this.#topics.of(topic)?.value ?? {};
    const before = (queue: Queue): number | undefined => told?.get(keyOf(queue));
    const filled = queues.filter(({ minOffset, maxOffset }) => minOffset < maxOffset);
    const missing = filled
      .filter((queue) => before(queue) === undefined)
      .toSorted((a, b) => Number(a.queueId < next) - Number(b.queueId < next) || a.queueId - b.queueId)
      .slice(0, readsMax);
    // One is read again: the visitor may have lost the right, or this may be a new topic of the same name.
    const again = filled.filter((queue) => before(queue) !== undefined).slice(0, 1);
    const answers = new Map(
      await Promise.all([...again, ...missing].map(async (queue) => [queue, await read(queue)] as const)),
    );
    const isSame = again.every((queue) => answers.get(queue) === before(queue));
    const times = new Map(
      filled.map((queue) => [keyOf(queue), answers.get(queue) ?? (isSame ? before(queue) : undefined)]),
    );
    this.#topics.note(topic, { times, next: (missing.at(-1)?.queueId ?? -1) + 1 }, performance.now());
    return queues.map((queue) => times.get(keyOf(queue)));
  }
}
