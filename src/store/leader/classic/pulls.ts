import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { done, refused, type Outcome } from '../../../errors/outcome.ts';
import { classicLimits, type PullRequest, type PullResult } from '../../../model/classic/queues.ts';
import { FilterCache } from '../../../model/filter/filter-cache.ts';
import { groupOfRetries } from '../../../model/resource-key.ts';
import type { Reply } from '../../api.ts';
import { QueueScan } from '../../queues/queue-scan.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { SessionContext } from '../context.ts';
import { noTopic, notLeader, overloaded } from '../refusals.ts';
import { growthAhead } from '../waiting-receives/growth-ahead.ts';
import type { OffsetProcessor } from './offsets.ts';
import { classicRefusal } from './write-commands.ts';

/** How often parked pulls are checked for timeouts, resets, ordering barriers and deleted topics. New messages wake them at once. */
const sweepMs = 250;

interface Pull {
  readonly request: PullRequest;
  readonly untilMs: number;
  readonly reply: Reply<PullResult>;
}

/** The pulls that wait on one queue, and the queue's end offset when they were last woken. */
interface Parked {
  readonly pulls: Set<Pull>;
  end: number;
}

/** Serves the pulls of classic consumers. A pull reads one queue by offset and changes no state. */
export class PullProcessor {
  readonly #context: SessionContext;
  readonly #offsets: OffsetProcessor;
  readonly #filters = new FilterCache();
  /** The parked pulls by topic name and queue. The key is the name, because a retry topic is pulled before it exists. */
  readonly #parked = new Map<string, Map<number, Parked>>();
  #size = 0;
  #sweepAtMs = 0;

  constructor(context: SessionContext, offsets: OffsetProcessor) {
    this.#context = context;
    this.#offsets = offsets;
  }

  /** The number of parked pulls. */
  get size(): number {
    return this.#size;
  }

  /** Starts a pull, and returns a function that cancels it. The gateway must have validated the filter. */
  pull(request: PullRequest, reply: Reply<PullResult>): (() => void) | void {
    const refusal = classicRefusal(this.#context);
    if (refusal !== undefined) return reply(refusal);
    this.#offsets.notePull(request);
    const pull = { request, untilMs: this.#context.clock() + request.pollMs, reply };
    if (request.pollMs === 0 || !this.#mustWait(request)) return this.#serve(pull);
    if (this.#size >= classicLimits.parkedPulls) {
      this.#context.refusals.count('polls');
      return reply(overloaded);
    }
    this.#park(pull);
    return () => {
      if (this.#unpark(pull)) reply(refused('CLOSED', 'the pull was cancelled'));
    };
  }

  /** Serves the pulls for which the topic has new messages. */
  wake(topic: TopicState): void {
    for (const [queue, parked] of this.#parked.get(topic.config.name) ?? []) {
      const end = topic.maxOffset(topic.firstQueue + queue);
      if (end === parked.end) continue;
      parked.end = end;
      for (const pull of parked.pulls)
        if (!this.#mustWait(pull.request) && this.#unpark(pull)) this.#serve(pull);
    }
  }

  tick(): void {
    const nowMs = this.#context.clock();
    if (nowMs < this.#sweepAtMs) return;
    this.#sweepAtMs = nowMs + sweepMs;
    for (const pull of this.#all())
      if ((pull.untilMs <= nowMs || !this.#mustWait(pull.request)) && this.#unpark(pull)) this.#serve(pull);
  }

  resign(): void {
    for (const pull of this.#all()) if (this.#unpark(pull)) pull.reply(notLeader);
  }

  *#all(): Generator<Pull> {
    for (const queues of this.#parked.values()) for (const { pulls } of queues.values()) yield* pulls;
  }

  #park(pull: Pull): void {
    const { topic, queue } = pull.request;
    const queues = this.#parked.get(topic) ?? new Map<number, Parked>();
    const parked = queues.get(queue) ?? { pulls: new Set<Pull>(), end: -1 };
    this.#parked.set(topic, queues.set(queue, parked));
    parked.pulls.add(pull);
    this.#size += 1;
  }

  #unpark(pull: Pull): boolean {
    const { topic, queue } = pull.request;
    const queues = this.#parked.get(topic);
    const parked = queues?.get(queue);
    if (queues === undefined || parked?.pulls.delete(pull) !== true) return false;
    if (parked.pulls.size === 0) queues.delete(queue);
    if (queues.size === 0) this.#parked.delete(topic);
    this.#size -= 1;
    return true;
  }

  #mustWait(request: PullRequest): boolean {
    const topic = this.#context.state.topics.get(request.topic);
    if (topic === undefined) return groupOfRetries(request.topic) !== undefined;
    return request.offset >= this.#end(topic, request) && this.#obstacle(topic, request) === undefined;
  }

  /** Returns the offset below which the consumer may read. Ordering barriers apply only to consumer groups that store offsets. */
  #end(topic: TopicState, { group, queue }: PullRequest): number {
    const queueId = topic.firstQueue + queue;
    if (topic.config.type !== 'FIFO' || !topic.groups.has(group)) return topic.maxOffset(queueId);
    return this.#context.barriers.openEnd({ topic, group }, queueId, growthAhead(topic, group));
  }

  /** Returns the response for a pull that cannot start at its offset, or undefined if it can. */
  #obstacle(topic: TopicState, request: PullRequest): Outcome<PullResult> | undefined {
    const { name, permission } = topic.config;
    const queueId = topic.firstQueue + request.queue;
    if (!topic.has(queueId))
      return refused('INVALID_ARGUMENT', `topic ${name} has no queue ${request.queue}`);
    if (!permission.startsWith('READ'))
      return refused('TOPIC_FORBIDDEN', `topic ${name} is not readable; its permission is ${permission}`);
    const progress = topic.progress(request.group, queueId);
    const end = topic.maxOffset(queueId);
    // An offset beyond the end is from another cluster or from before a restore. Moving it to the end would skip the backlog.
    const valid = request.offset > end ? (progress?.committed ?? end) : request.offset;
    const wanted = this.#offsets.fencedAt(progress) ?? valid;
    const next = Math.min(Math.max(wanted, minOffset(topic, this.#context.queues, queueId)), end);
    return next === request.offset
      ? undefined
      : done({ ...this.#empty(topic, request), status: 'moved', next });
  }

  #empty(topic: TopicState | undefined, { queue, offset: next }: PullRequest): PullResult {
    const queueId = (topic?.firstQueue ?? 0) + queue;
    const min = topic === undefined ? 0 : minOffset(topic, this.#context.queues, queueId);
    return { status: 'empty', records: [], next, minOffset: min, maxOffset: topic?.maxOffset(queueId) ?? 0 };
  }

  #serve({ request, reply }: Pull): void {
    const { state, reads } = this.#context;
    const topic = state.topics.get(request.topic);
    if (topic === undefined) {
      if (groupOfRetries(request.topic) === undefined) reads.read(reply, () => noTopic(request.topic));
      else reply(done(this.#empty(topic, request)));
    } else if (this.#obstacle(topic, request) !== undefined) {
      // A deposed leader must not move a consumer, because its view of the queue may be outdated.
      reads.read(reply, () => this.#obstacle(topic, request) ?? done(this.#empty(topic, request)));
    } else if (request.offset >= this.#end(topic, request)) reply(done(this.#empty(topic, request)));
    else void this.#read(topic, request).then(reply);
  }

  async #read(topic: TopicState, request: PullRequest): Promise<Outcome<PullResult>> {
    // The consumer group may have been reset to this offset while the pull was parked.
    this.#offsets.unfenceIfFollowed(topic, request);
    try {
      const { matcher } = this.#filters.get(request.filter);
      const result = await new QueueScan(this.#context, topic, request, matcher).run(
        this.#end(topic, request),
      );
      const { records } = result;
      const bytes = records.reduce((sum, { record }) => sum + record.length, 0);
      if (request.group !== '')
        this.#context.traffic.delivered(request.topic, request.group, {
          messages: records.length,
          bytes,
          redelivered: 0,
        });
      return done(result);
    } catch (error) {
      const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
      return refused(code, `cannot read topic ${request.topic}: ${toError(error).message}`);
    }
  }
}
