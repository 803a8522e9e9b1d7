import { asFlotillaError } from '../../../errors/flotilla-error.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import {
  deadLetterLimits,
  type DeadLetterPage,
  type DeadLetterPageRequest,
} from '../../../model/dead-letters.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import type { Reply } from '../../api.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { noTopic } from '../refusals.ts';

/** The offsets [from, until) of a dead-letter queue. */
export interface OffsetRange {
  readonly from: number;
  /** The first offset that has never been leased to the consumer group. */
  readonly fresh: number;
  readonly until: number;
}

/** Yields the offsets of the dead letters that are not yet acknowledged: first those with a lease, then those never delivered. */
export function* pendingOffsets(progress: QueueProgress | undefined, range: OffsetRange): Generator<number> {
  yield* progress?.leases.offsets(range.from, range.until) ?? [];
  for (let offset = range.fresh; offset < range.until; offset++)
    if (progress?.finishedAhead?.has(offset) !== true) yield offset;
}

function* pendingOffsetsReversed(progress: QueueProgress | undefined, range: OffsetRange): Generator<number> {
  for (let offset = range.until - 1; offset >= range.fresh; offset--)
    if (progress?.finishedAhead?.has(offset) !== true) yield offset;
  // Growing ranges spare the first page from listing all the leases.
  for (let to = Math.min(range.fresh, range.until), size = 1024; to > range.from; to -= size, size *= 2)
    yield* [...(progress?.leases.offsets(Math.max(range.from, to - size), to) ?? [])].toReversed();
}

/** Reads the dead letters that were neither redriven nor acknowledged. Reading them takes no leases. */
export class PendingDeadLetters {
  readonly #context: LeaderContext;
  readonly #reader: QueueReader;

  constructor(context: LeaderContext) {
    this.#context = context;
    this.#reader = new QueueReader(context);
  }

  /** Replies with one page of a queue's pending dead letters. */
  read(request: DeadLetterPageRequest, reply: Reply<DeadLetterPage>): void {
    const { reads, state } = this.#context;
    const begin = (found: Outcome<TopicState>): void => {
      if (found.kind !== 'done') return reply(found);
      void this.#pageOutcome(found.value, request).then(reply);
    };
    reads.read(begin, () => {
      const { topic: name, queueId } = request;
      const topic = state.topics.get(name);
      if (topic === undefined) return noTopic(name);
      return groupOfDeadLetters(name) !== undefined && topic.has(queueId)
        ? done(topic)
        : refused('INVALID_ARGUMENT', `queue ${queueId} of topic ${name} is not a dead-letter queue`);
    });
  }

  /** Returns the dead letter at an offset, or undefined if retention has deleted it. */
  async record(topic: TopicState, queueId: number, offset: number): Promise<Buffer | undefined> {
    const units = await this.#context.queues.read(topic.config.name, queueId, offset, 1);
    return units.count === 0 ? undefined : this.#reader.record(topic, queueId, units, 0);
  }

  async #pageOutcome(topic: TopicState, request: DeadLetterPageRequest): Promise<Outcome<DeadLetterPage>> {
    try {
      return done(await this.#page(topic, request));
    } catch (error) {
      const { code, message } = asFlotillaError(error);
      return refused(code, message);
    }
  }

  async #page(topic: TopicState, request: DeadLetterPageRequest): Promise<DeadLetterPage> {
    const { queueId, isNewestFirst } = request;
    const progress = topic.progress(groupOfDeadLetters(request.topic) ?? '', queueId);
    const from = Math.max(request.from, minOffset(topic, this.#context.queues, queueId));
    const until = Math.min(request.until, topic.maxOffset(queueId));
    const range = { from, fresh: Math.max(from, progress?.next ?? 0), until };
    const max = Math.min(Math.max(1, request.max), deadLetterLimits.pageDeadLetters);
    const records: Buffer[] = [];
    let bytes = 0;
    for (const offset of (isNewestFirst ? pendingOffsetsReversed : pendingOffsets)(progress, range)) {
      if (records.length === max) return { records, hasMore: true };
      const record = await this.record(topic, queueId, offset);
      if (record === undefined) continue;
      bytes += record.length;
      if (records.length > 0 && bytes > deadLetterLimits.pageBytes) return { records, hasMore: true };
      // Copy the record, because it may share memory with the log's cache.
      records.push(Buffer.from(record));
    }
    return { records, hasMore: false };
  }
}
