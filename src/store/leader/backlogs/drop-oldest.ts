import type { QueueOffset } from '../../commands/floor.ts';
import type { QueueUnits } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import type { TrimProcessor } from '../retention/trims.ts';
import { reuseMs } from './holdings.ts';
import {
  excessOf,
  hasBacklogLimit,
  readerBacklogs,
  type Amount,
  type ReaderBacklog,
} from './reader-backlogs.ts';
import { Sweep } from '../../../runtime/sweep.ts';
import type { TopicConfig } from '../../../model/topics.ts';

const messagesPerTrim = 8192;
/** All topics are checked this often, because a reset or a new limit creates an excess without a send. */
const sweepMs = 1000;

/** Deletes the oldest messages of the topics that exceed their backlog limit under the policy `drop-oldest`. */
export class DropOldest {
  readonly #context: LeaderContext;
  readonly #sweep: Sweep;
  readonly #trims: TrimProcessor;
  readonly #due = new Set<TopicState>();
  readonly #running = new Set<TopicState>();
  #sweptMs = -Infinity;

  constructor(context: LeaderContext, trims: TrimProcessor) {
    this.#context = context;
    this.#sweep = new Sweep(context.slicing);
    this.#trims = trims;
  }

  wake(topic: TopicState): void {
    if (dropsOldest(topic) && reuseMs(this.#context, topic) === 0) this.#due.add(topic);
  }

  tick(): void {
    const nowMs = this.#context.elapsedMs();
    if (nowMs - this.#sweptMs >= sweepMs) {
      this.#sweptMs = nowMs;
      for (const topic of this.#context.state.topics.where(hasDropPolicy)) this.#due.add(topic);
    }
    if (this.#due.size === 0 || this.#sweep.isRunning) return;
    this.#sweep.start([...this.#due], (topic) => {
      if (this.#running.has(topic)) return;
      this.#due.delete(topic);
      this.#running.add(topic);
      // The read path reports a damaged index, and the next sweep tries again.
      const finish = (): boolean => this.#running.delete(topic);
      this.#drop(topic).then(finish, finish);
    });
  }

  async #drop(topic: TopicState): Promise<void> {
    const { config } = topic;
    const isCurrent = (): boolean => topic.config === config && dropsOldest(topic) && !this.#context.closed;
    while (isCurrent()) {
      const backlog = this.#excessive(topic);
      if (backlog === undefined) return;
      const units = await this.#readOldest(topic, backlog);
      // Measure again, because the reader may have acknowledged messages during the reads.
      const current = isCurrent() ? this.#excessive(topic) : undefined;
      const firstOffsets = current === undefined ? [] : offsetsAfterExcess(topic, current, units);
      if (firstOffsets.length === 0) return;
      await new Promise((resolve) => this.#trims.force(topic, firstOffsets, 'backlog-limit', resolve));
      if (firstOffsets.some(({ queueId, offset }) => topic.firstOffset(queueId) < offset)) return;
    }
  }

  /** Returns a backlog that exceeds the limit. The newest message stays even if it exceeds the limit by itself. */
  #excessive(topic: TopicState): ReaderBacklog | undefined {
    return readerBacklogs(this.#context, topic).find(
      (one) => one.messages > 1 && isPositive(excessOf(topic.config, one)),
    );
  }

  async #readOldest(topic: TopicState, { starts }: ReaderBacklog): Promise<ReadonlyMap<number, QueueUnits>> {
    const units = new Map<number, QueueUnits>();
    for (const [queueId, offset] of starts) {
      const wanted = Math.min(Math.ceil(messagesPerTrim / starts.size), topic.maxOffset(queueId) - offset);
      units.set(queueId, await this.#context.queues.read(topic.config.name, queueId, offset, wanted));
    }
    return units;
  }
}

/** Merges the queues in log order until the skipped messages cover the excess, or until it needs an index entry that was not read. */
function offsetsAfterExcess(
  topic: TopicState,
  backlog: ReaderBacklog,
  read: ReadonlyMap<number, QueueUnits>,
): readonly QueueOffset[] {
  const positionOf = (queueId: number, offset: number): number => {
    if (offset >= topic.maxOffset(queueId)) return Infinity;
    const units = read.get(queueId);
    const isRead = units !== undefined && offset >= units.from && offset < units.from + units.count;
    return isRead ? units.recordOffset(offset - units.from) : -Infinity;
  };
  const excess = excessOf(topic.config, backlog);
  const cursors = [...backlog.starts].map(([queueId, offset]) => ({
    queueId,
    offset,
    position: positionOf(queueId, offset),
  }));
  for (let left = backlog.messages; left > 1 && isPositive(excess);) {
    const oldest = cursors.reduce((a, b) => (b.position < a.position ? b : a));
    const { queueId, offset, position } = oldest;
    if (!Number.isFinite(position)) break;
    if (isWaiting(topic, backlog, oldest)) {
      left -= 1;
      excess.messages -= 1;
      if (excess.bytes > 0)
        excess.bytes -= topic.bytes.from(queueId, offset) - topic.bytes.from(queueId, offset + 1);
    }
    oldest.offset += 1;
    oldest.position = positionOf(queueId, offset + 1);
  }
  return cursors
    .filter(({ queueId, offset }) => offset !== backlog.starts.get(queueId))
    .map(({ queueId, offset }) => ({ queueId, offset }));
}

function dropsOldest({ config, deleted }: TopicState): boolean {
  return hasDropPolicy(config) && !deleted;
}

function hasDropPolicy(config: TopicConfig): boolean {
  return config.backlogPolicy === 'drop-oldest' && hasBacklogLimit(config);
}

function isPositive({ messages, bytes }: Amount): boolean {
  return messages > 0 || bytes > 0;
}

function isWaiting(
  topic: TopicState,
  { kind, name }: ReaderBacklog,
  { queueId, offset }: QueueOffset,
): boolean {
  const progress = kind === 'session' ? undefined : topic.progress(name, queueId);
  return progress === undefined || offset >= progress.next || !progress.isFinished(offset);
}
