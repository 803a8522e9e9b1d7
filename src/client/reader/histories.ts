import { FlotillaError } from '../../errors/flotilla-error.ts';
import { partOfQueue } from '../../model/placement.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Position } from '../messages/message.ts';
import type { ReadPage } from '../wire/consume/read-messages.ts';
import type { MessageSource, QueueRange } from './source.ts';

/**
 * Detects that a reader's offsets have become invalid because a broker group was restored or recovered. Each broker group's log
 * has a version, called its history number, which changes in a restore or recovery.
 */
export class Histories {
  readonly #topic: string;
  /**
   * The log version (history number) of each broker group that hosts the topic. The key is the broker group's index in the
   * topic's placement.
   */
  readonly #known = new Map<number, number>();

  constructor(topic: string, positions: readonly Position[]) {
    this.#topic = topic;
    for (const { queueId, history } of positions)
      if (history !== undefined) this.#known.set(partOfQueue(queueId), history);
  }

  /** Builds a `Position` from a queue id and offset. Adds the log version (`history`) of the queue's broker group if it is known. */
  stamp(queueId: number, offset: number): Position {
    const history = this.#known.get(partOfQueue(queueId));
    return history === undefined ? { queueId, offset } : { queueId, offset, history };
  }

  /**
   * Checks that no restore or recovery has invalidated the reader's start positions, by sending one read request to each of the
   * topic's broker groups. A reader that starts at the end of the topic might otherwise never send a request that reveals the
   * problem.
   */
  async probe(source: MessageSource, ranges: readonly QueueRange[], options: CallOptions): Promise<void> {
    const parts = new Map(
      ranges.map(({ queueId, maxOffset }) => [partOfQueue(queueId), { queueId, queueOffset: maxOffset }]),
    );
    const nothing = { tags: '', sql: '', maxMessages: 1, maxBytes: 1, waitMs: 0 };
    for (const end of parts.values())
      this.verify(await source.read({ ...nothing, positions: [end] }, options));
  }

  /**
   * Checks that the log versions (history numbers) in a read response match those seen before, and records any new ones.
   * @throws FlotillaError POSITION_INVALID if a history number has changed
   */
  verify({ positions, histories = [] }: ReadPage): void {
    for (const [at, { queueId }] of positions.entries()) {
      const history = histories[at] ?? 0;
      if (history === 0) continue;
      const known = this.#known.get(partOfQueue(queueId)) ?? history;
      if (known !== history)
        throw new FlotillaError(
          'POSITION_INVALID',
          `queue ${queueId} of ${this.#topic} was restored or recovered after the reader's position was saved, so that offset may now refer to a different message`,
        );
      this.#known.set(partOfQueue(queueId), history);
    }
  }
}
