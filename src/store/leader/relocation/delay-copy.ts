import { Reader, Writer } from '../../../bytes/bytes.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { messageView } from '../../../model/message/message-record.ts';
import type { RelocationPlan } from '../../../model/relocation.ts';
import type { DelayProcessor } from '../delays-and-transactions/delays.ts';
import { pendingCopies, readCopy, type RecordPlace } from './pending-copies.ts';

/** Limits the messages that the target must find and remove in one step. */
const blockChanges = 1024;
/** Limits the changes that wait to be sent to 16 million, which take about 500 MB. */
const blocksMax = 16_384;
const idBytes = 16;

/** Consecutive changes. The target must remove `dropped` before it stores `added`, because a producer may have reused an id. */
interface DelayChanges {
  readonly count: number;
  readonly dropped: readonly Buffer[];
  readonly added: AsyncIterable<readonly Buffer[]>;
}

/**
 * Copies the delayed messages of topics that are still in service (S184). It lists the pending messages once, and from that moment
 * records each one that is added, delivered or recalled. These changes are kept in memory, so every attempt starts a new copy.
 */
export class DelayCopy implements Disposable {
  /** The topics whose copies are complete once all changes have been sent. */
  readonly topics: Set<string>;
  readonly #delays: DelayProcessor;
  /** Each change is an id hash, and the position and size of the added record. The size is 0 if the message has ended. */
  readonly #blocks: { readonly writer: Writer; count: number }[] = [];
  /** The topics that have had delayed messages since the start. */
  readonly #used = new Set<string>();
  #watch: Disposable | undefined;
  #problem: string | undefined;

  constructor(delays: DelayProcessor, topics: readonly string[]) {
    this.#delays = delays;
    this.topics = new Set(topics);
  }

  /** The size of the messages that are pending now. */
  get bytes(): number {
    const { delayed } = this.#delays.context.state;
    return [...this.topics].reduce((sum, topic) => sum + delayed.bytesOf(topic), 0);
  }

  /** Yields the records of the messages that are pending at the start. */
  async *start(): AsyncIterable<readonly Buffer[]> {
    const { delayed } = this.#delays.context.state;
    for (const topic of this.topics) if (delayed.countOf(topic) > 0) this.#used.add(topic);
    this.#watch = delayed.watch({
      added: (topic, idHash, position, bytes) => this.#record(topic, idHash, { position, bytes }),
      ended: (topic, idHash) => this.#record(topic, idHash, { position: 0, bytes: 0 }),
      topicRemoved: (topic) => {
        if (this.#used.has(topic)) this.#problem = `topic ${topic} was deleted during the transfer`;
      },
    });
    // The listing is synchronous, so no change falls between it and the start of the watch.
    yield* pendingCopies(this.#delays, this.#delays.pending, this.topics);
  }

  /** Stops copying the topics that are not in the plan, because the target has discarded their copies. */
  follow({ topics }: RelocationPlan): void {
    const planned = new Set(topics.map(({ name }) => name));
    for (const topic of this.topics) if (!planned.has(topic)) this.topics.delete(topic);
  }

  /** Takes the changes up to now. Throws if some are missing. */
  *changes(): Iterable<DelayChanges> {
    if (this.#problem !== undefined) throw new FlotillaError('CHANGE_PENDING', this.#problem);
    for (const { writer, count } of this.#blocks.splice(0)) {
      const dropped: Buffer[] = [];
      const added = new Map<string, RecordPlace>();
      for (const reader = new Reader(writer.finish()); reader.remaining > 0;) {
        const [idHash, position, bytes] = [reader.raw(idBytes), reader.varint(), reader.varint()];
        const key = idHash.toString('latin1');
        if (bytes > 0) added.set(key, { position, bytes });
        else if (!added.delete(key)) dropped.push(idHash);
      }
      yield { count, dropped, added: this.#read(added.values()) };
    }
  }

  [Symbol.dispose](): void {
    this.#watch?.[Symbol.dispose]();
  }

  async *#read(places: Iterable<RecordPlace>): AsyncIterable<readonly Buffer[]> {
    for (const place of places) {
      const record = await readCopy(this.#delays.context, place);
      if (this.topics.has(messageView.topic(record, 0))) yield [record];
    }
  }

  #record(topic: string, idHash: Buffer, { position, bytes }: RecordPlace): void {
    if (!this.topics.has(topic) || this.#problem !== undefined) return;
    this.#used.add(topic);
    let block = this.#blocks.at(-1);
    if (block === undefined || block.count === blockChanges)
      this.#blocks.push((block = { writer: new Writer(), count: 0 }));
    block.writer.raw(idHash).varint(position).varint(bytes);
    block.count += 1;
    if (this.#blocks.length > blocksMax)
      this.#problem = 'delayed messages change faster than they can be copied';
  }
}
