import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { done, refused, type Outcome } from '../../errors/outcome.ts';
import { FilterCache } from '../../model/filter/filter-cache.ts';
import type { FilterExpression, MessageFilter } from '../../model/filter/message-filter.ts';
import { FilterSyntaxError } from '../../model/filter/syntax-error.ts';
import { epochOf } from '../../raft/core/membership/recovery.ts';
import type { ReadMessagesRequest, ReadMessagesResult, Reply } from '../api.ts';
import { QueueReader, type StoredRun } from '../queue-reader.ts';
import { minOffset, type QueueUnits } from '../sources.ts';
import type { TopicState } from '../topics.ts';
import type { SessionContext } from './context.ts';
import { Allowance } from './waiting-receives/allowance.ts';
import { noTopic, notLeader, overloaded } from './refusals.ts';

/** The maximum number of ConsumeQueue entries fetched at once. */
const stepMax = 1024;

/** A reader's request that is still waiting for its response. */
interface Read {
  readonly request: ReadMessagesRequest;
  readonly topic: TopicState;
  /** Undefined if the reader wants every message. */
  readonly filter: MessageFilter | undefined;
  readonly untilMs: number;
  /** Maps each queue id to the next offset to read. The queues are read in the order of this map. */
  readonly next: Map<number, number>;
  readonly reply: Reply<ReadMessagesResult>;
  isBusy: boolean;
  /**
   * How many times new messages have arrived in the topic during this request. If the count changes during a scan, the scan is
   * repeated.
   */
  wakes: number;
}

/** The records that one scan of the queues has found so far. `allowance` tracks how much more the scan may read and return. */
interface Found {
  readonly records: Buffer[];
  readonly allowance: Allowance;
}

/**
 * Serves readers, which read messages by offset without a consumer group and change no state. If there are no messages to read,
 * the request waits for new messages until its poll timeout.
 */
export class MessageReads {
  readonly #context: SessionContext;
  readonly #reader: QueueReader;
  readonly #filters = new FilterCache();
  readonly #waiting = new Map<TopicState, Set<Read>>();
  #count = 0;

  constructor(context: SessionContext) {
    this.#context = context;
    this.#reader = new QueueReader(context);
  }

  /** Starts a read, and returns a function that cancels it. */
  read(request: ReadMessagesRequest, reply: Reply<ReadMessagesResult>): () => void {
    const topic = this.#context.state.topics.get(request.topic);
    const problem = this.#problem(request, topic);
    const filter = this.#compile(request.filter);
    if (topic === undefined && problem === undefined)
      this.#context.reads.read(reply, () => noTopic(request.topic));
    else if (problem !== undefined) reply(problem);
    else if (filter instanceof FilterSyntaxError)
      reply(refused('INVALID_ARGUMENT', `invalid filter: ${filter.message}`));
    else if (topic !== undefined) return this.#begin({ request, topic, filter: filter.matcher, reply });
    return () => undefined;
  }

  /** Resumes the read requests that are waiting on a topic. Called when new messages of the topic have been applied. */
  wake(topic: TopicState): void {
    for (const read of this.#waiting.get(topic) ?? []) {
      read.wakes += 1;
      if (!read.isBusy) void this.#serve(read);
    }
  }

  /** Ends the reads that have timed out or whose topic was deleted. */
  tick(): void {
    const nowMs = this.#context.clock();
    for (const [topic, reads] of this.#waiting)
      for (const read of reads) {
        if (topic.deleted) this.#end(read, noTopic(topic.config.name));
        else if (read.untilMs <= nowMs && !read.isBusy) this.#end(read, done(this.#resultOf(read, [])));
      }
  }

  resign(): void {
    for (const reads of this.#waiting.values()) for (const read of reads) this.#end(read, notLeader);
  }

  #problem({ positions }: ReadMessagesRequest, topic: TopicState | undefined): Outcome<never> | undefined {
    if (this.#context.closed) return notLeader;
    const unknown = positions.find(({ queueId }) => topic?.has(queueId) === false);
    if (unknown !== undefined)
      return refused('INVALID_ARGUMENT', `topic ${topic?.config.name} has no queue ${unknown.queueId}`);
    if (this.#count < this.#context.limits.maxParkedPolls) return undefined;
    this.#context.refusals.count('polls');
    return overloaded;
  }

  #compile(filter: FilterExpression): ReturnType<FilterCache['get']> | FilterSyntaxError {
    try {
      return this.#filters.get(filter);
    } catch (error) {
      if (error instanceof FilterSyntaxError) return error;
      throw error;
    }
  }

  #begin(what: Pick<Read, 'request' | 'topic' | 'filter' | 'reply'>): () => void {
    const { positions, pollMs } = what.request;
    const read: Read = {
      ...what,
      untilMs: this.#context.clock() + pollMs,
      next: new Map(positions.map(({ queueId, queueOffset }) => [queueId, queueOffset])),
      isBusy: false,
      wakes: 0,
    };
    const reads = this.#waiting.get(what.topic) ?? new Set();
    this.#waiting.set(what.topic, reads.add(read));
    this.#count += 1;
    void this.#serve(read);
    return () => this.#end(read, done(this.#resultOf(read, [])));
  }

  async #serve(read: Read): Promise<void> {
    read.isBusy = true;
    try {
      for (let seen = -1; seen !== read.wakes && this.#isOpen(read);) {
        seen = read.wakes;
        const { records, allowance } = await this.#scan(read);
        const isOver = records.length > 0 || allowance.isSpent || read.request.pollMs === 0;
        if (isOver) this.#end(read, done(this.#resultOf(read, records)));
      }
    } catch (error) {
      const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
      this.#end(
        read,
        refused(code, `cannot read topic ${read.topic.config.name}: ${toError(error).message}`),
      );
    }
    read.isBusy = false;
  }

  /**
   * Scans the requested queues for messages. The scan ends when it has found messages, reached the end of every queue or used up
   * its `Allowance`.
   */
  async #scan(read: Read): Promise<Found> {
    const { maxMessages, maxBytes } = read.request;
    const found = { records: [], allowance: new Allowance({ batchSize: maxMessages, runBytes: maxBytes }) };
    for (let hasMoved = true; hasMoved && found.records.length === 0 && !found.allowance.isSpent;) {
      hasMoved = false;
      for (const [queueId, offset] of read.next) {
        await this.#takeFrom(read, queueId, found);
        hasMoved ||= read.next.get(queueId) !== offset;
      }
    }
    return found;
  }

  async #takeFrom(read: Read, queueId: number, found: Found): Promise<void> {
    const { topic, next } = read;
    const { queues } = this.#context;
    let at = Math.max(next.get(queueId) ?? 0, minOffset(topic, queues, queueId));
    while (at < topic.maxOffset(queueId) && !found.allowance.isSpent) {
      const most = Math.min(stepMax, topic.maxOffset(queueId) - at);
      const units = await queues.read(topic.config.name, queueId, at, most);
      const end = await this.#takeUnits(read, { queueId, units }, found);
      if (end === at) break;
      at = end;
    }
    next.set(queueId, Math.max(at, next.get(queueId) ?? 0));
  }

  /** Collects the matching messages from the given ConsumeQueue entries. Returns the offset after the last entry processed. */
  async #takeUnits(
    { topic, filter }: Read,
    { queueId, units }: { readonly queueId: number; readonly units: QueueUnits },
    { records, allowance }: Found,
  ): Promise<number> {
    let i = 0;
    while (i < units.count && !allowance.isSpent) {
      let count = 1;
      if (filter?.mayMatch(units.tagHash(i)) !== false) {
        allowance.read(units.recordOffset(i), units.recordBytes(i));
        const most = Math.min(allowance.messages, units.count - i);
        const run = await (filter === undefined
          ? this.#reader.run(topic, queueId, units, { i, most })
          : this.#single(topic, queueId, units, i));
        if (run !== undefined && filter?.matches(run.record) !== false) {
          if (!allowance.fits(run.record.length)) break;
          records.push(run.record);
          allowance.take(run.record.length, run.count);
          ({ count } = run);
        }
      }
      allowance.units -= count;
      i += count;
    }
    return units.from + i;
  }

  async #single(
    topic: TopicState,
    queueId: number,
    units: QueueUnits,
    i: number,
  ): Promise<StoredRun | undefined> {
    const record = await this.#reader.record(topic, queueId, units, i);
    return record === undefined ? undefined : { record, count: 1 };
  }

  #isOpen(read: Read): boolean {
    return this.#waiting.get(read.topic)?.has(read) === true;
  }

  #end(read: Read, outcome: Outcome<ReadMessagesResult>): void {
    const reads = this.#waiting.get(read.topic);
    if (reads?.delete(read) !== true) return;
    if (reads.size === 0) this.#waiting.delete(read.topic);
    this.#count -= 1;
    read.reply(outcome);
  }

  #resultOf({ next, topic }: Read, records: readonly Buffer[]): ReadMessagesResult {
    const positions = [...next].map(([queueId, queueOffset]) => ({ queueId, queueOffset }));
    const history = epochOf(this.#context.term) + 1;
    return { records, positions, queues: topic.config.queues, histories: positions.map(() => history) };
  }
}
