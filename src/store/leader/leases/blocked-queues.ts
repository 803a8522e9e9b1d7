import { refusedAtLimit, type Refusal } from '../../../errors/outcome.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { ReplicatedState } from '../../state.ts';
import type { TopicState } from '../../topics/topics.ts';

export const blockingKeys = ['limits.blockedPerQueue', 'limits.selectorWindow'] as const;
export type BlockingKey = (typeof blockingKeys)[number];

const nouns: Record<BlockingKey, string> = {
  'limits.blockedPerQueue': 'FIFO messages behind unacknowledged ones',
  'limits.selectorWindow': 'messages that wait for other consumers',
};

/** A busy message group reaches a limit in normal operation, so a queue counts as blocked only if it stands still this long. */
const standstillMs = 5000;
/** How long a queue is reported after a receive last found it at the limit. This exceeds the longest poll. */
const reportedMs = 60_000;
const queuesMax = 1024;
const textsMax = 16;

interface Block {
  readonly key: BlockingKey;
  readonly progress: QueueProgress;
  readonly next: number;
  readonly waiting: number;
  readonly sinceMs: number;
  seenMs: number;
  hasFailedConsumer: boolean;
}

/** Tracks the queues in which too many undelivered messages keep a consumer group from reaching the later ones. */
export class BlockedQueues {
  readonly #state: ReplicatedState;
  readonly #clock: () => number;
  readonly #blocks = new WeakMap<QueueProgress, Block>();
  /** The queues that the metric and the health check examine, oldest first. */
  readonly #recent = new Set<QueueProgress>();

  constructor(state: ReplicatedState, clock: () => number) {
    this.#state = state;
    this.#clock = clock;
  }

  /** Records that a receive has stopped at a limit, and whether its consumer waits or fails as a result. */
  record(key: BlockingKey, progress: QueueProgress | undefined, consumer: 'waits' | 'fails'): void {
    if (progress === undefined) return;
    const nowMs = this.#clock();
    const { next, waiting } = progress;
    const block = this.#current(progress) ?? {
      key,
      progress,
      next,
      waiting,
      sinceMs: nowMs,
      seenMs: nowMs,
      hasFailedConsumer: false,
    };
    block.seenMs = nowMs;
    block.hasFailedConsumer ||= consumer === 'fails';
    this.#blocks.set(progress, block);
    if (this.#recent.add(progress).size <= queuesMax) return;
    const [oldest = progress] = this.#recent;
    this.#recent.delete(oldest);
  }

  /** Returns a retryable refusal that names the limit, if the consumer group is waiting for a blocked queue of the topic. */
  refusal(topic: TopicState, group: string): Refusal | undefined {
    if (this.#recent.size === 0) return undefined;
    for (const progress of topic.groups.get(group) ?? []) {
      const block = progress && this.#lasting(progress);
      if (block?.hasFailedConsumer === false) return refusedAtLimit(block.key, 'OVERLOADED', noticeOf(block));
    }
    return undefined;
  }

  /** Returns the limit for which a queue's consumers are waiting, if any. */
  keyOf(progress: QueueProgress): BlockingKey | undefined {
    const block = this.#lasting(progress);
    return block?.hasFailedConsumer === false ? block.key : undefined;
  }

  count(key: BlockingKey): number {
    return this.#all().filter((block) => block.key === key).length;
  }

  problems(): string[] {
    return distinct(this.#all().flatMap((block) => (block.hasFailedConsumer ? useOf(block) : [])));
  }

  notices(): string[] {
    return distinct(this.#all().flatMap((block) => (block.hasFailedConsumer ? [] : noticeOf(block))));
  }

  #all(): Block[] {
    for (const progress of this.#recent) {
      const { topic, group, queueId } = progress.ref;
      const isDeleted = this.#state.topics.get(topic)?.progress(group, queueId) !== progress;
      if (isDeleted || this.#current(progress) === undefined) this.#recent.delete(progress);
    }
    return [...this.#recent].flatMap((progress) => this.#lasting(progress) ?? []);
  }

  #lasting(progress: QueueProgress): Block | undefined {
    const block = this.#current(progress);
    if (block === undefined) return undefined;
    return block.hasFailedConsumer || this.#clock() - block.sinceMs >= standstillMs ? block : undefined;
  }

  #current(progress: QueueProgress): Block | undefined {
    const block = this.#blocks.get(progress);
    if (block === undefined || this.#clock() - block.seenMs >= reportedMs) return undefined;
    return progress.next === block.next && progress.waiting >= block.waiting ? block : undefined;
  }
}

function useOf({ key, progress: { ref } }: Block): string {
  return `consumer group ${ref.group} uses 100 % of ${key} (${nouns[key]}) in topic ${ref.topic}`;
}

function noticeOf(block: Block): string {
  return `new messages wait, because ${useOf(block)}; fix the slow consumer, use more message groups, or raise that key or limits.blockedMessages`;
}

function distinct(texts: readonly string[]): string[] {
  return [...new Set(texts)].slice(0, textsMax);
}
