import { done, type Outcome } from '../../../errors/outcome.ts';
import { isUnreadable } from '../../../model/backup/archive.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { Reply } from '../../api.ts';
import { noMessageGroup, type Lease } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import { fixedWork } from '../command-work.ts';
import type { LeaderContext } from '../context.ts';
import type { DeadLetterProcessor } from '../dead-letters/dead-letters.ts';
import { deadHandle, wakeReceives } from '../leases/acks.ts';
import { isAsSeen } from '../leases/seen-progress.ts';

/** The most leases that a page examines. */
const pageSteps = 1024;
/** Skipping this many offsets without a lease counts as examining one lease. */
const stepOffsets = 4096;
/** Each of a page's dead letters is held in memory until it is stored. */
const pageDeadLetters = 32;
const operatorError = 'an operator dead-lettered the message while it waited for a retry';

export interface Queue {
  readonly topic: TopicState;
  readonly progress: QueueProgress;
}

/** What happens to a lease: it gets this earlier deadline, its message becomes a dead letter, or nothing. */
export type Verdict = number | 'exhausted' | 'crashed' | 'operator' | undefined;

interface DeadRetry {
  readonly offset: number;
  readonly lease: Lease;
  readonly reason: Extract<Verdict, string>;
}

/** The changes to some consecutive leases of a queue. */
export interface Page {
  /** The entries of a `hastenRetries` command. */
  readonly hastened: number[];
  readonly dead: DeadRetry[];
  /** The offset at which the next page starts, or undefined after the last page. */
  next: number | undefined;
  steps: number;
}

export function sizeOf({ hastened, dead }: Page): number {
  return hastened.length / 3 + dead.length;
}

/** Changes waiting retries in pages, so that neither a turn of the event loop nor a log entry grows with their number (S178). */
export class RetryPages {
  readonly #context: LeaderContext;
  readonly #deadLetters: DeadLetterProcessor;

  constructor(context: LeaderContext, deadLetters: DeadLetterProcessor) {
    this.#context = context;
    this.#deadLetters = deadLetters;
  }

  /** Returns the queue unless its topic or its progress has been deleted. */
  queueOf(progress: QueueProgress | undefined): Queue | undefined {
    const topic = progress && this.#context.state.topics.get(progress.ref.topic);
    if (topic === undefined || progress === undefined) return undefined;
    const isSeen = isAsSeen(this.#context, { ...progress.ref, topic, progress, fromNext: progress.next });
    return isSeen ? { topic, progress } : undefined;
  }

  /** Returns a refusal while the topic is moving, because the other broker group would miss a change. */
  refusal({ progress }: Queue): Outcome<never> | undefined {
    return this.#context.relocation.refusal({ route: { to: 'topic', topic: String } }, progress.ref.topic);
  }

  plan(
    { topic, progress }: Queue,
    { from, to }: { readonly from: number; readonly to: number },
    judge: (lease: Lease, offset: number) => Verdict,
  ): Page {
    const { queues, limits } = this.#context;
    const { leases, ref } = progress;
    const page: Page = { hastened: [], dead: [], next: undefined, steps: 0 };
    const [end, sizeMax] = [Math.min(to, progress.next), Math.ceil(limits.maxEntryBytes / 128)];
    let offset = Math.max(from, leases.first, minOffset(topic, queues, ref.queueId));
    for (; offset < end && page.steps < pageSteps && sizeOf(page) < sizeMax; page.steps++) {
      const lease = leases.get(offset);
      if (lease !== undefined && !add(page, offset, lease, judge(lease, offset))) break;
      offset = lease === undefined ? leases.runEnd(offset, Math.min(end, offset + stepOffsets)) : offset + 1;
    }
    if (offset < end) page.next = offset;
    return page;
  }

  /** Replies in a later turn, with the number of messages that were changed and the number that could not be read. */
  apply(queue: Queue, page: Page, reply: Reply<{ messages: number; unreadable: number }>): void {
    const counts = { messages: 0, unreadable: 0 };
    let failure: Outcome<never> | undefined;
    let open = page.dead.length + 1;
    const settle = (outcome: Outcome<null>, count: number): void => {
      if (outcome.kind === 'done') counts.messages += count;
      else if (isUnreadable(outcome)) counts.unreadable += count;
      else if (outcome !== deadHandle) failure = outcome;
      if (--open === 0) this.#context.slicing.soon(() => reply(failure ?? done(counts)));
    };
    const mayProceed = (): boolean => this.refusal(queue) === undefined;
    for (const { offset, lease, reason } of page.dead) {
      const message = { ...queue, offset, generation: lease.generation, mayProceed };
      const error = reason === 'operator' ? operatorError : undefined;
      this.#deadLetters.move(message, { attempts: lease.attempt, reason, error }, (moved) =>
        settle(moved, 1),
      );
    }
    this.#hasten(queue, page.hastened, (logged) => settle(logged, page.hastened.length / 3));
  }

  #hasten({ progress }: Queue, entries: readonly number[], reply: Reply<null>): void {
    if (entries.length === 0) return reply(done(null));
    const work = fixedWork([{ kind: 'hastenRetries', ...progress.ref, entries }], (outcome) => {
      wakeReceives(this.#context, progress);
      reply(outcome);
    });
    this.#context.workQueue.submit({ since: dataFormats.hastenedRetries, ...work });
  }
}

/** Returns false if the page has no room. A page's dead letters are stored in any order, so each has a different message group. */
function add({ hastened, dead }: Page, offset: number, lease: Lease, verdict: Verdict): boolean {
  const { generation, messageGroup, leasedAtMs } = lease;
  // The lease keeps a delay, by which `retryKindOf` recognizes it.
  if (typeof verdict === 'number')
    hastened.push(offset, generation, Math.max(Math.floor(verdict), leasedAtMs + 1));
  if (typeof verdict !== 'string') return true;
  const follows =
    messageGroup !== noMessageGroup && dead.some((other) => other.lease.messageGroup === messageGroup);
  if (follows || dead.length === pageDeadLetters) return false;
  dead.push({ offset, lease, reason: verdict });
  return true;
}
