import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { Gap } from '../../../model/discards.ts';
import { FilterCache } from '../../../model/filter/filter-cache.ts';
import type { FilterExpression, MessageFilter } from '../../../model/filter/message-filter.ts';
import { FilterSyntaxError } from '../../../model/filter/syntax-error.ts';
import { topicQueuesMax } from '../../../model/placement.ts';
import { epochOf } from '../../../raft/core/membership/recovery.ts';
import type { ReadMessagesRequest, ReadMessagesResult, Reply } from '../../api.ts';
import type { SearchedStore } from '../../search/search.ts';
import { QueueReader } from '../../queues/queue-reader.ts';
import { isPart } from '../../relocation/parts.ts';
import { ScanCache } from '../../queues/scan-cache.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { IndexedRead } from './indexed-read.ts';
import { isSequential, ReadScan, type ReadTarget } from './read-scan.ts';
import { noTopic, notLeader, unreadable } from '../refusals.ts';
import { MultiMap } from '../../../model/util/multi-map.ts';
import type { ByUser } from '../../../model/quotas.ts';
import { Timer } from '../scheduling/timer-wheel.ts';
import { WaitQuota } from '../scheduling/wait-quota.ts';
import { sweepAfterClose } from '../../../runtime/sweep.ts';

/** For this long after the newest log entry, the leader assumes that more writes will follow. */
const writingMs = 1000;

/** A reader's request that is still waiting for its response. */
interface Read extends ReadTarget {
  readonly request: ByUser<ReadMessagesRequest>;
  readonly filter: MessageFilter | undefined;
  readonly gaps: Gap[];
  readonly timer: Timer;
  readonly reply: Reply<ReadMessagesResult>;
  /** The topic's settings at the start. A change ends the wait, so that the reader can look for new queues. */
  readonly config: TopicState['config'];
  isBusy: boolean;
  /** The messages that the latest scan has found so far. `next` is already past them, so a cancelled read must return them. */
  found: readonly Buffer[];
  /**
   * How many times new messages have arrived in the topic during this request. If the count changes during a scan, the scan is
   * repeated.
   */
  wakes: number;
}

/**
 * Serves readers, which read messages by offset without a consumer group and change no state. If there are no messages to read,
 * the request waits for new messages until its poll timeout.
 */
export class MessageReads {
  readonly #context: LeaderContext;
  readonly #searched: SearchedStore;
  readonly #reader: QueueReader;
  readonly #filters = new FilterCache();
  readonly #waiting = new MultiMap<TopicState, Read>();
  readonly #quota: WaitQuota;
  /** The cache of the scan that finished last. The reader's next request usually starts in the entries that it holds. */
  #spareCache: ScanCache | undefined;

  constructor(context: LeaderContext, searched: SearchedStore) {
    this.#searched = searched;
    this.#context = context;
    this.#reader = new QueueReader(context);
    this.#quota = new WaitQuota(context, 'waitingReaders');
  }

  /** Starts a read, and returns a function that cancels it. */
  read(request: ByUser<ReadMessagesRequest>, reply: Reply<ReadMessagesResult>): () => void {
    const topic = this.#context.state.topics.get(request.topic);
    const problem = this.#problem(request, topic);
    const filter = this.#compile(request.filter);
    if (topic === undefined && problem === undefined)
      this.#context.reads.readTopic(request.topic, reply, () => noTopic(request.topic));
    else if (problem !== undefined) reply(problem);
    else if (filter instanceof FilterSyntaxError)
      reply(refused('INVALID_ARGUMENT', `invalid filter: ${filter.message}`));
    else if (topic !== undefined) return this.#begin({ request, topic, filter: filter.matcher, reply });
    return () => undefined;
  }

  /** Resumes the read requests that are waiting on a topic. Called when the topic has new messages or has changed. */
  wake(topic: TopicState): void {
    this.#context.wakeups.fanOut.wake(this.#waiting.get(topic), (read) => {
      read.wakes += 1;
      if (topic.deleted) this.#finish(read, noTopic(topic.config.name));
      else if (!read.isBusy) void this.#serve(read);
    });
  }

  resign(): void {
    sweepAfterClose(this.#context.slicing, this.#waiting.values(), (read) => this.#finish(read, notLeader));
  }

  #timeOut(read: Read): void {
    if (read.isBusy) this.#context.timers.set(read.timer, 0);
    else this.#finish(read, done(this.#resultOf(read, [])));
  }

  /** Replies to a read, unless it has already ended. */
  #finish(read: Read, outcome: Outcome<ReadMessagesResult>): void {
    if (!this.#waiting.delete(read.topic, read)) return;
    this.#context.timers.clear(read.timer);
    this.#quota.add(read.request, -1);
    if (this.#context.closed) read.reply(notLeader);
    else
      read.reply(
        read.topic.deleted ? noTopic(read.topic.config.name) : (this.#moved(read.request) ?? outcome),
      );
  }

  #problem(request: ReadMessagesRequest, topic: TopicState | undefined): Outcome<never> | undefined {
    if (this.#context.closed) return notLeader;
    const unknown = request.positions.find(({ queueId }) => topic?.has(queueId) === false);
    if (unknown !== undefined)
      return refused('INVALID_ARGUMENT', `topic ${topic?.config.name} has no queue ${unknown.queueId}`);
    return this.#moved(request) ?? this.#quota.refusal(request);
  }

  /** Refuses a read of messages that another broker group has inherited, because the reader would take them for deleted (S127). */
  #moved({ topic, positions, unacknowledgedBy }: ReadMessagesRequest): Outcome<never> | undefined {
    const ends = this.#movedEnds(topic);
    if (ends === undefined || unacknowledgedBy !== undefined) return undefined;
    const behind = positions.find(
      ({ queueId, queueOffset }) => queueOffset < (ends[queueId % topicQueuesMax] ?? 0),
    );
    return (
      behind &&
      refused(
        'POSITION_INVALID',
        `the messages of queue ${behind.queueId} of ${topic} have moved to another queue; start a reader from the same positions, which follows them`,
      )
    );
  }

  /** Data format 8 does not record the ends. There, a leaving part that has been frozen and is empty counts as moved. */
  #movedEnds(name: string): readonly number[] | undefined {
    const { state, format, relocation } = this.#context;
    const row = state.relocations.rowOf(name);
    if (row === undefined || row.target === '' || format() >= dataFormats.storedMoves) return row?.movedEnds;
    const topic = state.topics.get(name);
    if (topic === undefined || !isPart(topic) || !relocation.isLeaving) return undefined;
    return topic.queueIds.every((id) => topic.firstOffset(id) === topic.maxOffset(id))
      ? topic.ends
      : undefined;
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
    what.topic.notePoll(pollMs);
    const read: Read = {
      timer: new Timer(() => this.#timeOut(read)),
      config: what.topic.config,
      ...what,
      next: new Map(positions.map(({ queueId, queueOffset }) => [queueId, queueOffset])),
      gaps: [],
      isBusy: false,
      found: [],
      wakes: 0,
    };
    this.#waiting.add(read.topic, read);
    this.#quota.add(read.request, 1);
    this.#context.timers.set(read.timer, this.#context.clock() + pollMs);
    void this.#serve(read);
    return () => this.#finish(read, done(this.#resultOf(read, [...read.found])));
  }

  async #serve(read: Read): Promise<void> {
    read.isBusy = true;
    try {
      for (let seen = -1; seen !== read.wakes && this.#waiting.get(read.topic).has(read);) {
        seen = read.wakes;
        const scan = await this.#scan(read);
        const isOver = scan.records.length > 0 || scan.isSpent || read.request.pollMs === 0;
        if (isOver || read.gaps.length > 0 || read.config !== read.topic.config)
          this.#finish(read, done(this.#resultOf(read, scan.records)));
      }
    } catch (error) {
      this.#finish(read, unreadable(read.topic.config.name, error));
    }
    read.isBusy = false;
  }

  /**
   * Collects the messages for one response. During writes, a sequential scan uses a `ScanCache`, so that it does not cause the
   * garbage collections that would delay them. Otherwise it uses the log's cache, in which readers share their disk reads.
   */
  async #scan(read: Read): Promise<Pick<ReadScan, 'records' | 'isSpent'>> {
    const indexed = read.request.unacknowledgedBy === undefined ? IndexedRead.of(read) : undefined;
    if (indexed !== undefined && (await indexed.run(this.#searched)))
      return { records: indexed.records, isSpent: true };
    const { log, queues, state, time } = this.#context;
    let cache: ScanCache | undefined;
    if (isSequential(read) && time.storeMs() - state.lastTimestampMs < writingMs) {
      cache = this.#spareCache ?? new ScanCache(log);
      this.#spareCache = undefined;
    }
    const reader = cache === undefined ? this.#reader : new QueueReader({ log: cache, queues });
    const { user, topic, unacknowledgedBy: group = '' } = read.request;
    const filter = this.#context.filterScheduler.bind(read.filter, { user, topic, group });
    const scan = new ReadScan({ queues, reader, unreadable: this.#context.unreadable }, { ...read, filter });
    read.found = scan.records;
    await scan.run();
    this.#spareCache = cache ?? this.#spareCache;
    return scan;
  }

  #resultOf({ next, topic, gaps }: Read, records: readonly Buffer[]): ReadMessagesResult {
    const positions = [...next].map(([queueId, queueOffset]) => ({ queueId, queueOffset }));
    // Older releases recovered a log without `beginHistory`, so only the epoch identifies such a history.
    const history = this.#context.state.topics.history?.id ?? epochOf(this.#context.term) + 1;
    const result = {
      records,
      positions,
      queues: topic.config.queues,
      histories: positions.map(() => history),
    };
    return gaps.length > 0 && this.#context.format() >= dataFormats.readGaps
      ? { gaps: [...gaps], ...result }
      : result;
  }
}
