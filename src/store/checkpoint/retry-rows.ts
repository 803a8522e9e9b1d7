import { Reader } from '../../bytes/bytes.ts';
import { sortInSteps, type Steps } from '../../runtime/steps.ts';
import { readRef, writeRef, type QueueRef } from '../commands/leases.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { retryRowBytes } from '../consumers/retry-table.ts';
import type { TopicTable } from '../topics/topic-table.ts';
import type { ImageSection } from './image-writer.ts';
import type { StateWrite } from './state-db.ts';
import { exportBlock } from '../consumers/progress-transfer.ts';

export const retryPrefix = 'R/';
const stepBytes = 1024 * retryRowBytes;

/** One queue's parked leases at a log index. */
interface Captured {
  readonly ref: QueueRef;
  readonly blocks: readonly Buffer[];
}

function capture({ ref, leases }: QueueProgress): Captured {
  return { ref, blocks: leases.parked.capture() };
}

function keyOf({ topic, group, queueId }: QueueRef): string {
  return `${retryPrefix}${topic}/${group}/${queueId}/`;
}

/** Captures the parked leases of all queues for a state image. */
export function retrySection({ retries }: TopicTable): ImageSection {
  const queues = Array.from(retries.queues, capture);
  return function* (image) {
    image.row().varint(queues.length);
    for (const { ref, blocks } of yield* sortInSteps(queues, (queue) => keyOf(queue.ref))) {
      const head = image.row();
      writeRef(head, ref);
      head.varint(blocks.reduce((sum, { length }) => sum + length, 0));
      for (const block of blocks) yield image.raw(block);
    }
  };
}

export function* readRetrySection(reader: Reader, topics: TopicTable): Steps {
  for (let count = reader.varint(); count > 0; count--) {
    const ref = readRef(reader);
    for (let left = reader.varint(); left > 0; left -= stepBytes)
      yield topics.restoreParked(ref, reader.raw(Math.min(left, stepBytes)));
  }
}

/** Stores each block of parked leases in the checkpoint, under its queue and its first offset. */
export class RetryRows {
  /** The blocks that the checkpoint holds for each queue. */
  readonly #stored = new Map<string, readonly Buffer[]>();

  /** @param values the stored values, in the order of their keys */
  async load(topics: TopicTable, values: AsyncIterable<Buffer>): Promise<void> {
    for await (const value of values) {
      const reader = new Reader(value);
      topics.restoreParked(readRef(reader), reader.raw(reader.remaining));
    }
    for (const { ref, blocks } of Array.from(topics.retries.queues, capture))
      this.#stored.set(keyOf(ref), blocks);
    topics.retries.dirty.clear();
  }

  /** Captures the blocks that have changed since the last call, or all of them. */
  capture({ retries }: TopicTable, whole: boolean): Iterable<StateWrite> {
    if (whole) this.#stored.clear();
    const changed = [...(whole ? retries.queues : retries.dirty)];
    retries.dirty.clear();
    // Removed queues come first, because a recreated consumer group uses the same keys.
    const removed = changed
      .filter((progress) => !retries.has(progress))
      .map(({ ref }): Captured => ({ ref, blocks: [] }));
    const changes = [...removed, ...changed.filter((progress) => retries.has(progress)).map(capture)].map(
      (queue) => {
        const key = keyOf(queue.ref);
        const old = this.#stored.get(key) ?? [];
        if (queue.blocks.length > 0) this.#stored.set(key, queue.blocks);
        else this.#stored.delete(key);
        return { queue, old };
      },
    );
    return writesOf(changes);
  }
}

function* writesOf(changes: readonly { queue: Captured; old: readonly Buffer[] }[]): Generator<StateWrite> {
  for (const {
    queue: { ref, blocks },
    old,
  } of changes) {
    const blockKey = (block: Buffer): string => keyOf(ref) + String(block.readDoubleLE(0)).padStart(16, '0');
    const added = new Set(blocks);
    for (const block of old) if (!added.delete(block)) yield { type: 'del', key: blockKey(block) };
    for (const block of added) yield { type: 'put', key: blockKey(block), value: exportBlock(ref, block) };
  }
}
