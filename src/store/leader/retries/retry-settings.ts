import { dataFormats } from '../../../model/data-formats.ts';
import { retryDelayMs } from '../../../model/groups.ts';
import { retryKindOf, type Lease } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { maxAttemptsOf } from '../leases/attempt-limit.ts';
import { usedAttempts } from '../leases/suspicion.ts';
import { sizeOf, type Queue, type RetryPages, type Verdict } from './retry-pages.ts';

/** How many leases and queues one turn of the event loop examines before it yields. */
const turnSteps = 1024;
const pauseMs = 1000;

interface Review {
  /** The offset at which the review continues. */
  readonly from: number;
  /** Whether any of the queue's messages has not been changed as planned. */
  readonly hasFailed: boolean;
}

const fromStart: Review = { from: 0, hasFailed: false };

/**
 * Applies a lower attempt limit and a shorter retry policy to the retries that are already waiting. The progress of this work is not
 * replicated, so a new leader reviews every queue that has leases. The queues take turns, one page at a time.
 */
export class RetrySettings {
  readonly #context: LeaderContext;
  readonly #pages: RetryPages;
  readonly #reviews = new Map<QueueProgress, Review>();
  /** The queues whose review starts again at `#resumeAtMs`. */
  readonly #failed = new Set<QueueProgress>();
  #resumeAtMs = 0;
  #isRunning = false;

  constructor(context: LeaderContext, pages: RetryPages) {
    this.#context = context;
    this.#pages = pages;
    for (const progress of context.state.topics.leased) this.review(progress);
  }

  review(progress: QueueProgress | undefined): void {
    if (progress !== undefined && progress.leases.size > 0) this.#reviews.set(progress, fromStart);
  }

  groupChanged(group: string): void {
    for (const topic of this.#context.state.topics.topicsOf(group))
      for (const progress of topic.groups.get(group) ?? []) this.review(progress);
  }

  adopt(topic: TopicState): void {
    for (const progress of [...topic.groups.values()].flat()) this.review(progress);
  }

  tick(): void {
    const { elapsedMs, format } = this.#context;
    if (this.#failed.size > 0 && elapsedMs() >= this.#resumeAtMs) {
      for (const progress of this.#failed) if (!this.#reviews.has(progress)) this.review(progress);
      this.#failed.clear();
    }
    if (!this.#isRunning && this.#reviews.size > 0 && format() >= dataFormats.hastenedRetries) this.#run();
  }

  #run(): void {
    this.#isRunning = !this.#context.closed;
    if (!this.#isRunning) return;
    let steps = 0;
    for (const [progress, review] of this.#reviews) {
      if (steps >= turnSteps) return this.#context.slicing.soon(() => this.#run());
      this.#reviews.delete(progress);
      const queue = this.#servedQueue(progress);
      steps += 1;
      if (queue === undefined) continue;
      const page = this.#pages.plan(queue, { from: review.from, to: Infinity }, this.#judge(queue));
      const advance = (hasFailed: boolean): void => this.#advance(progress, page.next, hasFailed);
      steps += page.steps;
      if (sizeOf(page) === 0) advance(review.hasFailed);
      else
        return this.#pages.apply(queue, page, (outcome) => {
          if (outcome.kind === 'done') advance(review.hasFailed || outcome.value.messages < sizeOf(page));
          else this.#postpone(progress);
          this.#run();
        });
    }
    this.#isRunning = false;
  }

  #servedQueue(progress: QueueProgress): Queue | undefined {
    const queue = this.#pages.queueOf(progress);
    if (queue === undefined || this.#pages.refusal(queue) === undefined) return queue;
    this.#postpone(progress);
    return undefined;
  }

  #advance(progress: QueueProgress, from: number | undefined, hasFailed: boolean): void {
    // The settings have changed again, so the review starts over.
    if (this.#reviews.has(progress)) return;
    if (from !== undefined) this.#reviews.set(progress, { from, hasFailed });
    else if (hasFailed) this.#postpone(progress);
  }

  #postpone(progress: QueueProgress): void {
    if (this.#failed.size === 0) this.#resumeAtMs = this.#context.elapsedMs() + pauseMs;
    this.#failed.add(progress);
  }

  #judge({ topic, progress: { ref } }: Queue): (lease: Lease) => Verdict {
    const { state, clock } = this.#context;
    const { retry } = state.groups.settings(ref.group);
    const [nowMs, maxAttempts] = [clock(), maxAttemptsOf(state, topic, ref.group)];
    return (lease) => {
      if (lease.deadlineMs <= nowMs || retryKindOf(lease) !== 'nacked') return undefined;
      const attempts = usedAttempts(lease);
      if (attempts >= maxAttempts) return lease.crashes?.isCurrent === true ? 'crashed' : 'exhausted';
      const dueMs = lease.leasedAtMs + retryDelayMs(retry, Math.max(1, attempts));
      return lease.isByPolicy === true && dueMs < lease.deadlineMs ? dueMs : undefined;
    };
  }
}
