import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import {
  addCounts,
  noRetries,
  type ExtendedLease,
  type GroupRetry,
  type RetryCounts,
  type RetryRange,
  type RetryStep,
} from '../../../model/retries.ts';
import type { Reply } from '../../api.ts';
import { retryKindOf } from '../../consumers/lease.ts';
import type { LeaderContext } from '../context.ts';
import { noFormat, notLeader } from '../refusals.ts';
import { sizeOf, type Page, type Queue, type RetryPages } from './retry-pages.ts';

/** A request replies after this time or this many pages, and leaves the rest to the next request. */
const stepMs = 1000;
const stepPages = 1024;

interface Run {
  readonly request: GroupRetry;
  readonly reply: Reply<RetryStep>;
  readonly untilMs: number;
  readonly remaining: RetryRange[];
  counts: RetryCounts;
  pages: number;
}

/** Serves an operator's requests to make waiting retries due, or to dead-letter them. */
export class RetryRequests {
  readonly #context: LeaderContext;
  readonly #pages: RetryPages;

  constructor(context: LeaderContext, pages: RetryPages) {
    this.#context = context;
    this.#pages = pages;
  }

  retry(request: GroupRetry, reply: Reply<RetryStep>): void {
    const { state, reads, format, groupName, elapsedMs } = this.#context;
    if (format() < dataFormats.hastenedRetries)
      return reply(noFormat(groupName, dataFormats.hastenedRetries));
    if (isPerBrokerGroup(request.topic))
      return reply(
        refused('INVALID_ARGUMENT', 'the retries of a retry or dead-letter topic cannot be changed'),
      );
    const start = (confirmed: Outcome<null>): void => {
      if (confirmed.kind !== 'done') return reply(confirmed);
      const remaining = request.positions.map((range) => ({
        ...range,
        generation: range.generation || state.generation,
      }));
      const untilMs = elapsedMs() + stepMs;
      return this.#continue({ request, reply, untilMs, remaining, counts: noRetries, pages: 0 });
    };
    return reads.read(start, () => done(null));
  }

  #continue(run: Run): void {
    const { state, closed, elapsedMs, slicing } = this.#context;
    const { request, remaining, counts } = run;
    if (closed) return fail(run, notLeader);
    const range = run.pages++ < stepPages && elapsedMs() < run.untilMs ? remaining.shift() : undefined;
    if (range === undefined) return run.reply(done({ ...counts, remaining }));
    const queue = this.#pages.queueOf(
      state.topics.get(request.topic)?.progress(request.group, range.queueId),
    );
    if (queue === undefined) return slicing.soon(() => this.#continue(run));
    const refusal = this.#pages.refusal(queue);
    if (refusal !== undefined) return fail(run, refusal);
    const page = this.#plan(run, queue, range);
    if (page.next !== undefined) remaining.unshift({ ...range, from: page.next });
    const proceed = (changed: Partial<RetryCounts>): void => {
      run.counts = addCounts(run.counts, { ...noRetries, ...changed });
      this.#continue(run);
    };
    if (request.dryRun) return slicing.soon(() => proceed({ messages: sizeOf(page) }));
    return this.#pages.apply(queue, page, (outcome) =>
      outcome.kind === 'done' ? proceed(outcome.value) : fail(run, outcome),
    );
  }

  #plan(run: Run, queue: Queue, range: RetryRange): Page {
    const { deadLetter, includeExtended } = run.request;
    const nowMs = this.#context.clock();
    const extendedLeases: ExtendedLease[] = [];
    const page = this.#pages.plan(queue, range, (lease, offset) => {
      const kind = lease.generation > range.generation ? undefined : retryKindOf(lease);
      const remainingMs = Math.ceil(lease.deadlineMs - nowMs);
      if (kind === undefined || (remainingMs <= 0 && !deadLetter)) return undefined;
      if (kind === 'nacked' || includeExtended || remainingMs <= 0) return deadLetter ? 'operator' : nowMs;
      extendedLeases.push({ queueId: range.queueId, offset, attempt: lease.attempt, remainingMs });
      return undefined;
    });
    run.counts = addCounts(run.counts, { ...noRetries, extended: extendedLeases.length, extendedLeases });
    return page;
  }
}

/** A refusal would claim that the request has changed nothing. */
function fail({ request, reply, counts }: Run, failure: Outcome<never>): void {
  const isPartial = failure.kind === 'refused' && counts.messages > 0 && !request.dryRun;
  reply(isPartial ? unknown(`only some of the retries were changed: ${failure.message}`) : failure);
}
