import { updateOffset } from '../../classic-client/requests/consume.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { classicTopicKey } from '../../gateway/classic/names.ts';
import type { MessageQueue } from '../../proto/remoting/fastjson.ts';
import { progressGroup, type Inventory } from './inventory.ts';
import { inParallel, sum } from './lists.ts';
import type { Meter } from './meter.ts';
import type { Migration } from './migration.ts';
import { readBatches } from './read-queue.ts';
import { queueName, type Range, type SourceCluster } from './source.ts';
import { groupsOf, type MovingQueue, type MovingTopic } from './survey.ts';

/** A RocketMQ queue, and the next offset to forward from it. */
interface Feed extends MovingQueue {
  readonly cursor: { next: number };
}

/**
 * Returns a consumer group's retry or dead-letter queues, each with the first offset that has been neither consumed nor
 * forwarded. RocketMQ does not record which dead letters were resent, so all of them count.
 */
export async function failedQueues(
  source: SourceCluster,
  { topics }: Inventory,
  group: string,
  prefix: '%RETRY%' | '%DLQ%',
): Promise<(MessageQueue & Range & { readonly start: number })[]> {
  const queues = await source.withRanges(topics.get(prefix + group)?.queues ?? []);
  return inParallel(queues, async (queue) => {
    const consumed = prefix === '%RETRY%' ? await source.offsetOf(group, queue) : undefined;
    const forwarded = await source.offsetOf(progressGroup, queue);
    return { ...queue, start: Math.min(queue.max, Math.max(queue.min, consumed ?? 0, forwarded ?? 0)) };
  });
}

/**
 * Appends messages to open topics: the retries and dead letters of their consumer groups, and whatever reaches RocketMQ's queues
 * after the switch. RocketMQ stores the progress. If a crash repeats a batch, Flotilla's deduplication discards it.
 */
export class Forwarder {
  readonly #migration: Migration;
  readonly #meter: Meter;
  /** The queues to forward, with one list for each RocketMQ topic. */
  readonly #feeds: (readonly Feed[])[] = [];

  constructor(migration: Migration, meter: Meter) {
    this.#migration = migration;
    this.#meter = meter;
  }

  async prepare(inventory: Inventory, topics: readonly MovingTopic[]): Promise<void> {
    const { source } = this.#migration;
    await inParallel(topics, async ({ name, queues }) => {
      this.#feeds.push(await inParallel(queues, (queue) => this.#feedOf(queue)));
      this.#meter.add(name, 0);
    });
    await inParallel(groupsOf(topics), async (group) => {
      for (const prefix of ['%RETRY%', '%DLQ%'] as const) {
        const queues = await failedQueues(source, inventory, group, prefix);
        this.#feeds.push(
          queues.map((queue) => Object.assign(queue, { targetId: 0, cursor: { next: queue.start } })),
        );
      }
    });
  }

  async #feedOf(queue: MovingQueue): Promise<Feed> {
    const next = await this.#migration.source.offsetOf(progressGroup, queue);
    if (next !== undefined) return { ...queue, cursor: { next } };
    throw new FlotillaError(
      'CHECK_FAILED',
      `RocketMQ has lost the offset of consumer group ${progressGroup} on ${queueName(queue)}`,
      {
        next: `run \`mqadmin resetOffsetByTime -g ${progressGroup} -t ${queue.topic} -s TIME\` in RocketMQ with the time of the switch, and repeat this step`,
      },
    );
  }

  /** Forwards everything that RocketMQ has now. */
  async catchUp(): Promise<void> {
    const ranges = await inParallel(this.#feeds, (feeds) => this.#migration.source.withRanges(feeds));
    const jobs = ranges.flat().filter(({ cursor, max }) => cursor.next < max);
    this.#meter.expect(sum(jobs, ({ cursor, max }) => max - cursor.next));
    await inParallel(jobs, (job) => this.#forward(job));
  }

  async #forward(feed: Feed & Range): Promise<void> {
    const { source, store } = this.#migration;
    const target = { topic: classicTopicKey(feed.topic), queueId: feed.targetId };
    const read = { from: feed.cursor.next, to: feed.max, isExact: false };
    for await (const { messages, next } of readBatches(this.#migration, feed, read)) {
      await store({ ...target, mode: 'append', messages });
      await source.call(feed.brokerName, updateOffset(progressGroup, feed, next));
      feed.cursor.next = next;
      this.#meter.add(feed.topic, messages.length);
    }
  }
}
