import type { Failure, Refusal } from '../../../errors/outcome.ts';
import { isOverQuota, isTransient } from '../../../errors/retry-policy.ts';
import { limits } from '../../../gateway/api.ts';
import type { StepRequest } from '../../../model/sessions/requests.ts';
import { memoryBudget } from '../../../net/memory/budget.ts';
import { delay, nextTurn } from '../../../runtime/clock.ts';
import { LatencyWindow } from '../../../runtime/latency-window.ts';
import { Batch, withoutProgress, type Step } from './batch.ts';
import type { FrontContext } from './context.ts';
import { publishProblem } from './problems.ts';
import type { Holder } from '../../holder.ts';
import { Throttle } from './throttle.ts';
import { isClose, workBytes, type Submitter, type Work } from './work.ts';

/** A step takes no further work once it has reached either of these limits. */
const stepBytes = 2 * 1024 * 1024;
const stepWorks = limits.messagesPerRequest;
/** Steps must be slow for this long before the queue attributes the latency to the disk, and not to other brokers' steps. */
const baseHoldMs = 10_000;
const closeRetryMs = 500;
/** How long messages are held after a step has exceeded the topic's quota. */
const throttleRetryMs = 100;
/** Held messages are refused if the quota has admitted no message for this long. */
const throttleMsMax = 8000;

interface Mark {
  readonly offset: number;
  /** How much of the queue must be stored no later than the mark. */
  after: number;
}

/**
 * Stores the publishes, saves and marks of one holder in the order of their arrival. One step is in flight at a time, and the next
 * one takes the work that has arrived meanwhile. While messages wait for the topic's quota, other work overtakes them.
 */
export class StepQueue {
  readonly #context: FrontContext;
  readonly #holder: Pick<Holder<unknown>, 'id' | 'retry'>;
  readonly #onFailure: (failure: Failure) => void;
  /** The work in flight, followed by the waiting work. */
  #works: Work[] = [];
  #submitters: Submitter[] = [];
  readonly #throttle: Throttle;
  /** The size of all work, including the work that the throttle holds. */
  #bytes = 0;
  #chargedBytes = 0;
  /** Limits the queue and each step to what the leader stores quickly, so that busy publishers do not delay the others. */
  readonly #window = new LatencyWindow(undefined, baseHoldMs);
  #mark: Mark | undefined;
  #running: Promise<void> | undefined;
  #hasFailed = false;

  /** @param onFailure must close all connections. The queue then stores only their closes. */
  constructor(
    context: FrontContext,
    holder: Pick<Holder<unknown>, 'id' | 'retry'>,
    onFailure: (failure: Failure) => void,
  ) {
    this.#throttle = new Throttle(context.store.clock);
    this.#context = context;
    this.#holder = holder;
    this.#onFailure = onFailure;
  }

  /** Whether connections must pause as soon as they have any work in the queue. */
  get isFull(): boolean {
    return this.#bytes > this.#window.bytes;
  }

  get hasMark(): boolean {
    return this.#mark !== undefined;
  }

  submit(submitter: Submitter, work: Work): void {
    this.#count(workBytes(work));
    if (this.#throttle.isActive) {
      if (this.#throttle.hold(submitter, work)) return;
      if (isClose(work)) this.#release(submitter);
    }
    this.#enqueue(submitter, work);
  }

  mark(offset: number): void {
    this.#mark = { offset, after: this.#works.length };
    this.#running ??= this.#run();
  }

  /** Resolves when the queue is empty, or the front has stopped. */
  async flush(): Promise<void> {
    await this.#running;
  }

  /** Changes the queue's size. A queue that has failed or stopped discards its messages, so it releases its memory budget. */
  #count(bytes: number): void {
    this.#bytes += bytes;
    const charged = this.#hasFailed || this.#context.signal.aborted ? 0 : this.#bytes;
    memoryBudget.add('sends', charged - this.#chargedBytes);
    this.#chargedBytes = charged;
  }

  #enqueue(submitter: Submitter, work: Work): void {
    this.#submitters.push(submitter);
    this.#works.push(work);
    this.#running ??= this.#run();
  }

  #release(submitter: Submitter): void {
    for (const work of this.#throttle.release(submitter)) this.#enqueue(submitter, work);
  }

  #releaseAll(): void {
    for (const submitter of this.#throttle.submitters) this.#release(submitter);
  }

  async #run(): Promise<void> {
    const { signal, gateway } = this.#context;
    do {
      // Gather the packets of all sockets that are readable in this turn of the event loop.
      await nextTurn(this.#context.store.clock);
      if (this.#hasFailed) this.#keepCloses();
      const failure = await this.#storeNext(stepWorks).catch((error: unknown): Failure => {
        gateway.onInternalError(error);
        return { kind: 'refused', code: 'INTERNAL', message: 'a step failed unexpectedly' };
      });
      if (failure !== undefined) await this.#fail(failure);
    } while ((this.#works.length > 0 || this.hasMark) && !signal.aborted);
    this.#running = undefined;
    this.#count(0);
  }

  async #storeNext(worksMax: number): Promise<Failure | undefined> {
    const { count, bytes } = measureStep(
      this.#works,
      Math.min(this.#mark?.after ?? Infinity, worksMax),
      Math.min(stepBytes, this.#window.bytes),
    );
    const batch = new Batch(
      this.#context.encoder,
      this.#submitters.slice(0, count),
      this.#works.slice(0, count),
    );
    const due = this.#mark?.after === count ? this.#mark : undefined;
    const { clock } = this.#context.store;
    const startMs = clock.monotonicMs();
    const failure = await this.#store(batch, due, bytes);
    if (failure === undefined) {
      this.#window.record(bytes, count, clock.monotonicMs() - startMs);
      this.#submitters.splice(0, count);
      this.#works.splice(0, count);
      this.#count(-bytes);
      if (due === this.#mark) this.#mark = undefined;
      else if (this.#mark !== undefined) this.#mark.after -= count;
      batch.complete();
    } else if (mustSplit(batch, failure)) return this.#storeNext(Math.ceil(count / 2));
    else if (failure.kind === 'refused' && isOverQuota(failure)) this.#holdMessages(failure);
    else return failure;
    return undefined;
  }

  /** Sends steps until the leader has stored all of the batch that it accepts. */
  async #store(batch: Batch, due: Mark | undefined, bytes: number): Promise<Failure | undefined> {
    const { store, signal } = this.#context;
    for (;;) {
      const step = batch.build();
      const request = {
        ...step,
        holder: this.#holder.id,
        mark: due === this.#mark ? due?.offset : undefined,
      };
      if (isEmpty(request)) return undefined;
      const outcome = await this.#holder.retry((call) => store.step(request, call), bytes, signal);
      if (outcome.kind === 'done') {
        if (step.sends.length > 0) this.#throttle.endWait();
        if (!batch.exclude(step, outcome.value)) return undefined;
        // The mark may depend on a change that was left out.
        if (outcome.value.oversizedChanges.length > 0) this.#mark = undefined;
      } else if (outcome.kind === 'refused' && refusesMessages(batch, step, outcome)) {
        this.#throttle.endWait();
        batch.refuseMessages(publishProblem(outcome));
      } else return outcome;
    }
  }

  /**
   * Moves the messages from the queue to the throttle, or refuses them if they have waited too long. The messages of a closed
   * connection are always refused, because a takeover, a will and the next mark depend on its close.
   */
  #holdMessages(refusal: Refusal): void {
    const isOverdue = this.#throttle.waitedMs() >= throttleMsMax;
    const problem = publishProblem(refusal);
    // Work that is still held is newer than the work in the queue, and must stay behind it.
    this.#releaseAll();
    const [submitters, works, after] = [this.#submitters, this.#works, this.#mark?.after ?? 0];
    const closed = new Set(submitters.filter((_, index) => isClose(works[index])));
    [this.#submitters, this.#works] = [[], []];
    works.forEach((work, index) => {
      const submitter = submitters[index];
      if (submitter === undefined) return;
      if (isOverdue || closed.has(submitter))
        this.#enqueue(submitter, work.type === 'publish' ? { type: 'refused', packet: work, problem } : work);
      else if (!this.#throttle.hold(submitter, work)) this.#enqueue(submitter, work);
      else if (this.#mark !== undefined && index < after) this.#mark.after -= 1;
    });
    if (!this.#throttle.isActive) this.#throttle.endWait();
    void delay(this.#context.store.clock, throttleRetryMs, this.#context.signal).then(() =>
      this.#releaseAll(),
    );
  }

  /**
   * Closes are retried for as long as the leader is unreachable, so that it does not publish the will of a client that sent
   * DISCONNECT. If the leader refuses them, it disconnects the sessions itself when the holder expires.
   */
  async #fail(failure: Failure): Promise<void> {
    this.#mark = undefined;
    if (!this.#hasFailed) {
      this.#hasFailed = true;
      this.#count(0);
      this.#onFailure(failure);
    } else if (isTransient(failure))
      await delay(this.#context.store.clock, closeRetryMs, this.#context.signal);
    else [this.#submitters, this.#works] = [[], []];
  }

  /** The progress in a close is dropped too, because it may build on a save that was lost. */
  #keepCloses(): void {
    this.#submitters = this.#submitters.filter((_, index) => isClose(this.#works[index]));
    this.#works = this.#works.filter(isClose).map(withoutProgress);
  }
}

function isEmpty({ sends, changes, mark }: Pick<StepRequest, 'sends' | 'changes' | 'mark'>): boolean {
  return sends.length === 0 && changes.length === 0 && mark === undefined;
}

/** Returns how much of the queue fits in one step. */
function measureStep(
  works: readonly Work[],
  countMax: number,
  bytesMax: number,
): { count: number; bytes: number } {
  let [count, bytes] = [0, 0];
  for (const work of works) {
    if (count === countMax || bytes >= bytesMax) break;
    count += 1;
    bytes += workBytes(work);
  }
  return { count, bytes };
}

/** Whether the leader has refused the step's messages permanently, so that neither waiting nor splitting the step would help. */
function refusesMessages(batch: Batch, step: Step, failure: Refusal): boolean {
  return (
    step.sends.length > 0 && !isTransient(failure) && !isOverQuota(failure) && !mustSplit(batch, failure)
  );
}

/** A step that does not fit in a log entry is split, so that one large message does not get the others refused. */
function mustSplit(batch: Batch, failure: Failure): boolean {
  return failure.kind === 'refused' && failure.code === 'LIMIT_EXCEEDED' && batch.size > 1;
}
